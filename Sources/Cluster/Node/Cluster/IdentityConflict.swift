import Basics
import RaftCore
import Synchronization

/// Tracks the peers that reject this node because another has its identity: a process running from a copy of its data
/// folder, or another folder with the same node id. While any peer does, this node serves nothing, because its data may
/// be stale and its messages would be attributed to the other. The same holds after a takeover, a removal or an
/// `OldCopy`.
final class IdentityConflict: Sendable {
    private struct State {
        var isSuperseded = false
        var oldCopy: String?
        var removal: String?
        var final: String?
        var refusals: [NodeID: String] = [:]

        var reason: String? {
            if isSuperseded { return "another site has taken over, so this node serves nothing until it has rejoined" }
            if let oldCopy { return oldCopy }
            if let removal { return removal }
            if let final {
                return "another process with this node's identity is connected, so this one serves nothing until it is "
                    + "started again (\(final))"
            }
            guard let first = refusals.min(by: { $0.key < $1.key }) else { return nil }
            return "this node's identity is taken, so it serves nothing (node \(first.key): \(first.value))"
        }
    }

    private let state = Mutex(State())

    /// Why the node serves nothing; nil if no peer rejects it.
    var reason: String? { state.withLock { $0.reason } }

    /// Why the node's data must not change any more; nil unless an old copy was found.
    var oldCopy: String? { state.withLock { $0.oldCopy } }

    /// - Returns: whether it is the first such finding.
    func note(_ copy: OldCopy, on node: NodeID) -> Bool {
        state.withLock { state in
            guard state.oldCopy == nil else { return false }
            state.oldCopy = copy.message(node: node)
            return true
        }
    }

    /// - Parameter reason: nil while this node is a member.
    /// - Returns: whether that is new.
    func setRemoval(_ reason: String?) -> Bool { state.withLock { exchange(&$0.removal, with: reason) != reason } }

    /// - Parameter isFinal: whether the rejection lasts until a restart.
    /// - Returns: whether it is the first rejection.
    func refused(by node: NodeID, reason: String, isFinal: Bool) -> Bool {
        state.withLock { state in
            let isFirst = state.reason == nil
            if isFinal { state.final = "node \(node): \(reason)" } else { state.refusals[node] = reason }
            return isFirst
        }
    }

    /// Records that a standby site has taken over, which makes this node's data obsolete.
    ///
    /// - Returns: whether that is new.
    func supersede() -> Bool { state.withLock { !exchange(&$0.isSuperseded, with: true) } }

    /// Drops the rejections of nodes that are no longer members.
    ///
    /// - Returns: whether this removed the last rejection.
    func keepMembers(_ members: Set<NodeID>) -> Bool {
        state.withLock { state in
            let kept = state.refusals.filter { members.contains($0.key) }
            guard kept.count < state.refusals.count else { return false }
            state.refusals = kept
            return state.reason == nil
        }
    }

    /// Records that a peer accepts this node again.
    ///
    /// - Returns: whether this removed the last rejection.
    func accepted(by node: NodeID) -> Bool {
        state.withLock { state in
            guard state.refusals.removeValue(forKey: node) != nil else { return false }
            return state.reason == nil
        }
    }
}
