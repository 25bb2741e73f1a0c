import Basics
import StateStore
import Synchronization

/// Tracks each group's current files, and notifies their readers when they are replaced.
final class GroupFiles: Sendable {
    private struct State {
        var sources: [GroupID: SnapshotExchange.Source]
        weak var snapshots: SnapshotExchange?
        /// The callback that switches each group's readers to new files.
        var readers: [GroupID: @Sendable (SnapshotExchange.Source) -> Void] = [:]
    }

    private let damages: DamageMonitor
    private let state: Mutex<State>

    /// - Parameter sources: by group, as they were opened.
    init(_ sources: [GroupID: SnapshotExchange.Source], damages: DamageMonitor) {
        state = Mutex(State(sources: sources))
        self.damages = damages
    }

    /// What keeps copies of these files for other nodes; nil for a single server.
    var snapshots: SnapshotExchange? {
        get { state.withLock { $0.snapshots } }
        set { state.withLock { $0.snapshots = newValue } }
    }

    var all: [GroupID: SnapshotExchange.Source] { state.withLock { $0.sources } }

    subscript(group: GroupID) -> SnapshotExchange.Source? { state.withLock { $0.sources[group] } }

    /// Records that the log names another generation of a group.
    func change(to source: SnapshotExchange.Source, group: GroupID) { state.withLock { $0.sources[group] = source } }

    /// Forgets a group whose replica has left this node.
    func remove(_ group: GroupID) {
        state.withLock { state in
            state.sources[group] = nil
            state.readers[group] = nil
        }
    }

    /// Switches readers after a group got a new state and history.
    func installed(_ source: SnapshotExchange.Source, group: GroupID) {
        damages.replaced(group: group)
        state.withLock { $0.readers[group] }?(source)
        reportDamage(of: group)
    }

    /// Registers a group's readers for changes of its files.
    ///
    /// - Parameters:
    ///   - generation: the one that they opened. It may be outdated, since the group is already running.
    ///   - switchTo: switches them to other files.
    func attach(
        group: GroupID,
        opened generation: UInt64,
        switchTo: @escaping @Sendable (SnapshotExchange.Source) -> Void
    ) {
        let present = state.withLock { state in
            state.readers[group] = switchTo
            return state.sources[group]
        }
        if let present, present.generation != generation { switchTo(present) }
    }

    /// Reports the damage that was found when the history was opened.
    func reportDamage(of group: GroupID) {
        for damage in self[group]?.history?.damages ?? [] { damages.note(damage, group: group) }
    }
}
