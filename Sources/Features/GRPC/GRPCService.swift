package import HTTPAPI
import System

/// Serves the Zeebe gateway protocol. Each call is translated into a request to its REST route.
package struct GRPCService: Service {
    private let listener: any Service

    /// - Parameters:
    ///   - jobsPerStream: how many unfinished jobs a stream may hold.
    ///   - onListening: called with the port that it is bound to.
    package init(
        beside api: any APIServer,
        port: Int,
        jobsPerStream: Int,
        onListening: @escaping @Sendable (Int) async -> Void
    ) {
        let grpc = GRPCProtocol(methods: ServedMethod.table(jobsPerStream: jobsPerStream))
        self.listener = api.listener(for: grpc, port: port, onListening: onListening)
    }

    package func run() async throws { try await self.listener.run() }
}
