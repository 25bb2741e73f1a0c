package import HTTPAPI
import ServiceLifecycle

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
        let dispatcher = Dispatcher(services: [
            GatewayService.name: GatewayService(jobsPerStream: jobsPerStream).methods,
            HealthService.name: HealthService().methods,
        ])
        self.listener = api.listener(for: dispatcher, port: port, onListening: onListening)
    }

    package func run() async throws { try await self.listener.run() }
}
