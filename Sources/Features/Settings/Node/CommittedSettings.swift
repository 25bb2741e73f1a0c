import Basics
import Node
import ReplicaCore
import SettingsModel
import StateMachine
import Synchronization
import System

extension StoredSettings {
    init(_ row: SettingsRecord) throws { self = row.version == 0 ? Self() : try Self(json: Array(row.document.utf8)) }
}

/// The settings in this node's replica of group 0.
final class CommittedSettings: Sendable {
    private let runner: GroupRunner
    private let seen = Mutex((settings: StoredSettings(), index: LogIndex.zero))

    init(_ runner: GroupRunner) { self.runner = runner }

    /// However old: after a start, the replica may be behind the node's copy.
    var latest: StoredSettings { seen.withLock { $0.settings } }

    /// Waits until `latest` shows all that was committed before the call.
    ///
    /// - Returns: false if that was not confirmed within about two seconds.
    func confirm() async -> Bool {
        guard await runner.requests.passReadBarrier(.current, timeout: .seconds(1)) else { return false }
        let wanted = runner.vitals.lastReadIndex.withLock { $0 }
        // They are published between batches.
        return await waitUntil(pause: .milliseconds(5), deadline: .now + .seconds(1)) {
            seen.withLock { $0.index >= wanted }
        }
    }

    final class Observer: StateObserver {
        private let committed: CommittedSettings
        /// Of the state that the row was last read from.
        private var read: (index: LogIndex, generation: UInt64) = (.zero, 0)
        private var row = SettingsRecord.blank

        init(_ committed: CommittedSettings) { self.committed = committed }

        func observe(_ replica: ObservedReplica) {
            // The scan reports what cannot be read. Until then nothing is confirmed.
            guard !replica.hasOpenBatch, read != (replica.appliedIndex, replica.generation),
                let found = try? SettingsRecord.current(in: replica.state),
                let settings = found == row ? committed.latest : try? StoredSettings(found)
            else { return }
            read = (replica.appliedIndex, replica.generation)
            row = found
            committed.seen.withLock { [index = replica.appliedIndex] in $0 = (settings, index) }
        }
    }
}
