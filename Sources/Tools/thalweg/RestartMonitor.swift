import DrillsFeature
import Gateway
import Node
import SettingsFeature
import Synchronization
import System

/// Shuts the server down gracefully when its data folder has to be converted: by `cluster open`, or after a takeover.
/// Also when the cluster's settings have changed while it was down, for a drill, and for `cluster restart`.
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
            await every(.milliseconds(250), sleepsFirst: true) {
                if let purpose = self.purpose { await self.shutDown(purpose) }
            }
        }
    }

    /// Nil unless a restart is due.
    private var purpose: String? {
        if node.isSingle, ClusterOpening.isDue(folder: data) { return "becoming the first node of a cluster" }
        if !node.isSingle, FolderReplacement.isDue(folder: data) { return "restarting after a takeover" }
        return SettingsFeature.isRestartDue(node) ? "restarting with the cluster's newer settings" : nil
    }

    var faultHost: FaultHost {
        FaultHost(logger: logger) { [self] in
            await shutDown("restarting for a drill")
        } crash: { [self] seconds in
            guard !stop.isRequested else { return }
            do { try RestartInPlace(outageSeconds: seconds).perform() } catch { logger.error("\(error)") }
        }
    }

    func restartInTurn(key: String) async { await shutDown("restarting in turn with the other nodes", key: key) }

    private func shutDown(_ purpose: String, key: String? = nil) async {
        guard state.withLock({ $0 == nil }),
            var restart = RestartInPlace(port: await node.status.clusterStatus().port)
        else { return }
        restart.restartKey = key
        logger.notice("\(purpose); requests are delayed briefly")
        state.withLock { $0 = restart }
        stop.endServing()
    }
}
