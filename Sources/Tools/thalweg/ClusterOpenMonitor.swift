import Gateway
import Logging
import Node
import ServiceLifecycle
import Synchronization

/// Shuts a single server down gracefully when `cluster open` asks for it, so that it can restart as a cluster node.
final class ClusterOpenMonitor: Service {
    private let node: ThalwegNode
    private let data: String
    private let stop: StopRequest
    private let logger: Logger
    private let state = Mutex<RestartInPlace?>(nil)

    init(node: ThalwegNode, data: String, stop: StopRequest, logger: Logger) {
        self.node = node
        self.data = data
        self.stop = stop
        self.logger = logger
    }

    /// Nil unless the server has shut down for that reason, and no stop was requested meanwhile.
    var restart: RestartInPlace? { stop.isRequested ? nil : state.withLock { $0 } }

    func run() async throws {
        try? await cancelWhenGracefulShutdown {
            while true {
                try await Task.sleep(for: .milliseconds(250))
                await self.inspect()
            }
        }
    }

    private func inspect() async {
        guard state.withLock({ $0 == nil }), ClusterOpening.isDue(folder: data),
            let restart = RestartInPlace(port: await node.status.clusterStatus().port)
        else { return }
        logger.notice("becoming the first node of a cluster; requests are delayed briefly")
        state.withLock { $0 = restart }
        stop.endServing()
    }
}
