import ReplicaCore
import Synchronization
import System

/// Checks the free disk space and applies the verdict of `SpaceLimit`.
final class DiskSpaceMonitor: Sendable {
    private let folder: DataFolder
    private let runners: [GroupRunner]
    private let right: LeadershipGate
    private let logger: Logger
    private let limit = Mutex(SpaceLimit())

    init(folder: DataFolder, runners: [GroupRunner], right: LeadershipGate, logger: Logger) {
        self.right = right
        self.folder = folder
        self.runners = runners
        self.logger = logger
    }

    func inspect() {
        guard let (available, total) = folder.space() else { return }
        let (verdict, isPaused) = limit.withLock {
            ($0.update(available: available, total: total), $0.pausesReplication)
        }
        for runner in runners { runner.vitals.isReplicationPaused.store(isPaused, ordering: .relaxed) }
        guard let verdict else { return }
        right.set(.space, isRaised: verdict.isNearlyFull)
        for runner in runners { runner.setTrouble(verdict.trouble) }
        if verdict.isNearlyFull {
            logger.critical("commands are refused: the disk is nearly full", metadata: ["free": "\(available)"])
        } else {
            logger.notice("commands are accepted again: disk space is available")
        }
    }
}
