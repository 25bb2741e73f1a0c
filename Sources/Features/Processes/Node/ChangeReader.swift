import Basics
import Gateway
import Networking
import Node
import ProcessEngine
import RaftCore
import RaftLog
import ReplicaCore
import StateStore
import Synchronization

/// Reads changes from this node's log of a group. Like history, it trails the group's thread and does not involve it.
final class ChangeReader: Sendable {
    private static let bytesPerRead = 1 << 20
    /// Beyond this it is cheaper for listeners to reload their data.
    private static let bytesPerVisit = 32 << 20

    private let runner: GroupRunner
    private let base: NodeContext
    /// The tally, and the last entry that it has seen.
    private let state = Mutex<(tally: ChangeTally, position: LogIndex?)>((ChangeTally(), nil))

    init(_ runner: GroupRunner, _ base: NodeContext) {
        self.runner = runner
        self.base = base
    }

    /// The round is incomplete if the log does not have these entries any more, or they cannot be read.
    func round(after: LogIndex, through: LogIndex) async -> ChangeRound {
        let round = try? await base.queryThreads.run { try self.read(after: after, through: through) }
        return round ?? ChangeRound(group: runner.group, after: after, through: through, isComplete: false)
    }

    private func read(after: LogIndex, through: LogIndex) throws -> ChangeRound {
        let pool = runner.readerPool
        let saved = runner.view.withLock { $0.durableAppliedIndex }
        return try state.withLock { state in
            let isContinued = state.position == after
            let replay = EntryReplay(catalogue: base.configuration.installation.catalogue)
            state.position = nil
            if !isContinued {
                // Rows that were created since the last save cannot be looked up.
                state.tally = ChangeTally()
                let compacted = try base.log.status(of: runner.group).snapshot.index
                try visit(after: max(saved, compacted), through: after) { entry in
                    try replay.visitEvents(of: entry) { state.tally.note($0) }
                    state.tally.dropRound()
                }
            }
            try visit(after: after, through: through) { entry in
                try replay.visitEvents(of: entry) { state.tally.note($0) }
            }
            var round = ChangeRound(group: runner.group, after: after, through: through)
            try state.tally.fill(&round) { try pool?.row($0, key: $1) }
            state.position = through
            return round
        }
    }

    private func visit(after: LogIndex, through: LogIndex, _ body: (LogEntry) throws -> Void) throws {
        var (position, bytes) = (after, 0)
        while position < through {
            guard bytes < Self.bytesPerVisit else { throw NodeFailure("too much has changed") }
            let entries = try base.log.entries(
                of: runner.group,
                from: position.next,
                through: through,
                maxBytes: Self.bytesPerRead
            )
            try entries.forEach(body)
            bytes += entries.reduce(0) { $0 + $1.payload.count }
            position = entries.last?.index ?? through
        }
    }
}
