import Gateway
import Lifecycle
import Logs
import Node
import Synchronization

/// Shuts the server down gracefully when its data folder has to be converted: by `cluster open`, or after a takeover.
final class RestartMonitor: Service {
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
        try? await untilStopRequested {
            while true {
                try await Task.sleep(for: .milliseconds(250))
                await self.inspect()
            }
        }
    }

    private func inspect() async {
        guard state.withLock({ $0 == nil }),
            node.isSingle ? ClusterOpening.isDue(folder: data) : FolderReplacement.isDue(folder: data),
            let restart = RestartInPlace(port: await node.status.clusterStatus().port)
        else { return }
        let purpose = node.isSingle ? "becoming the first node of a cluster" : "restarting after a takeover"
        logger.notice("\(purpose); requests are delayed briefly")
        state.withLock { $0 = restart }
        stop.endServing()
    }
}
