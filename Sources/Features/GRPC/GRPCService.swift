import GRPCCore
package import HTTPAPI
import Lifecycle

/// Serves the Zeebe gateway protocol. Each call is translated into a request to its REST route.
package struct GRPCService: Service {
    private let server: GRPCServer<HTTP2Transport>

    /// - Parameters:
    ///   - jobsPerStream: how many unfinished jobs a stream may hold.
    ///   - onListening: called with the port that it is bound to.
    package init(
        beside api: any APIServer,
        port: Int,
        jobsPerStream: Int,
        onListening: @escaping @Sendable (Int) async -> Void
    ) {
        self.server = GRPCServer(
            transport: HTTP2Transport { api.listener(for: $0, port: port, onListening: onListening) },
            services: [GatewayService(jobsPerStream: jobsPerStream), HealthService()]
        )
    }

    package func run() async throws { try await self.server.serve() }
}
