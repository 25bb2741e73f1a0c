import Identifiers
import StateStore
import Synchronization

/// Which files the groups of this node live in now, and whom to tell when they are others.
final class GroupFiles: Sendable {
    private struct State {
        var sources: [GroupID: SnapshotExchange.Source]
        /// Those who read the files of a group, once there are any.
        var readers: [GroupID: @Sendable (SnapshotExchange.Source) -> Void] = [:]
    }

    private let damages: DamageMonitor
    private let state: Mutex<State>

    /// - Parameter sources: by group, as they were opened.
    init(_ sources: [GroupID: SnapshotExchange.Source], damages: DamageMonitor) {
        state = Mutex(State(sources: sources))
        self.damages = damages
    }

    var all: [GroupID: SnapshotExchange.Source] { state.withLock { $0.sources } }

    subscript(group: GroupID) -> SnapshotExchange.Source? { state.withLock { $0.sources[group] } }

    /// The log names other files of a group.
    func change(to source: SnapshotExchange.Source, group: GroupID) { state.withLock { $0.sources[group] = source } }

    /// The node has no replica of the group any more.
    func remove(_ group: GroupID) {
        state.withLock { state in
            state.sources[group] = nil
            state.readers[group] = nil
        }
    }

    /// A group has got another state, and the history that belongs to it.
    func installed(_ source: SnapshotExchange.Source, group: GroupID) {
        damages.replaced(group: group)
        state.withLock { $0.readers[group] }?(source)
        tellDamages(of: group)
    }

    /// From now on the readers of a group are told of other files.
    ///
    /// - Parameters:
    ///   - generation: what they were opened with. Another may have come meanwhile, since the group runs already.
    ///   - switchTo: turns them to other files.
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

    /// Tells what was found when the history was opened.
    func tellDamages(of group: GroupID) {
        for damage in self[group]?.history?.damages ?? [] { damages.note(damage, group: group) }
    }
}
