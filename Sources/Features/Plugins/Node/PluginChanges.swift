import Basics
import Gateway
import Node
import Synchronization

/// Wakes a waiting poll when the plug-ins may have changed, so that an idle node does not read them again and again.
final class PluginChanges: NodeService {
    /// Of group 1; 0 while this node has no replica of it.
    private let appliedIndex = Atomic<UInt64>(0)

    /// To be taken before the plug-ins are read.
    var mark: UInt64 { self.appliedIndex.load(ordering: .relaxed) }

    func register(in services: inout Services) { services[PluginChanges.self] = self }

    func observer(of group: GroupID) -> (any StateObserver)? { group == 1 ? Observer(self) : nil }

    /// Takes a second or more, because a busy group changes all the time.
    ///
    /// - Returns: false if the deadline has passed or the task is cancelled.
    func wait(beyond mark: UInt64, until deadline: ContinuousClock.Instant) async -> Bool {
        while (try? await Task.sleep(for: .seconds(1))) != nil, .now < deadline {
            if mark == 0 || self.mark != mark { return true }
        }
        return false
    }

    private final class Observer: StateObserver {
        private let owner: PluginChanges

        init(_ owner: PluginChanges) { self.owner = owner }

        deinit { self.owner.appliedIndex.store(0, ordering: .relaxed) }

        func observe(_ replica: ObservedReplica) {
            self.owner.appliedIndex.store(replica.appliedIndex.rawValue, ordering: .relaxed)
        }
    }
}
