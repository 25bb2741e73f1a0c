package import Basics
package import ClusterTransport
package import Gateway
package import StateMachine
package import StateStore

/// The part of a feature that runs on every node, beside the replicated state. Each part is optional.
package protocol NodeService: Sendable {
    /// Registers the objects that routes and backups look up by type.
    func register(in services: inout Services)
    /// Called with what all services have registered, before `run`.
    func connect(to services: Services)

    /// Called once the groups run, also on a survivor that is opened for a recovery.
    func start()
    /// Background work of a node that serves clients. The task is cancelled when the node stops.
    func run() async
    /// Called before this node deletes expired history, to read what is still needed. Must end when it is cancelled.
    func prepareForExpiry() async
    /// After `prepareForExpiry`: from which time on a group's events are still unread; nil if none is. Must not block.
    func unreadSince(in group: GroupID) -> GroupTime?
    /// Called before this node overwrites deleted instances of one group. It is repeated after a failure or a crash.
    func prepare(for deletions: [Deletion]) async throws
    /// Removes the service's own files of deleted instances.
    func purgeDeleted() async throws
    /// Called on SIGHUP.
    func reload()
    /// Called before the groups stop. Must not block.
    func stop()

    /// Handlers for this service's requests from other nodes.
    var peerHandlers: [PeerHandler] { get }
    /// Answers another node's download of a file; nil if the file is not this service's. May block.
    func serve(_ request: BulkRequest) -> BulkAnswer?
    /// Called when a replica of the group starts on this node.
    func observer(of group: GroupID) -> (any StateObserver)?
    /// In the Prometheus text format.
    var metricsText: String { get }
    /// What one of these members lacks of the log, as its leader sees it; nil if nothing is known to be missing.
    func backlog(of nodes: Set<NodeID>) -> String?
    /// Waits until the voters have all that this service keeps outside the log, after they have changed.
    ///
    /// - Returns: what they still lack at the deadline; nil if nothing.
    func awaitCopies(until deadline: ContinuousClock.Instant) async -> String?
    /// Why this node is behind with what the service keeps outside the log; nil if it is not. Must not block.
    var lagReason: String? { get }
    /// Why the groups can commit nothing although they have leaders; nil if some can. Must not block.
    var standstill: String? { get }
    /// Why a node may not leave the cluster yet; nil if it may.
    func obstacle(toRemoving node: NodeID, timeout: Duration) async -> String?
}

extension NodeService {
    package func connect(to services: Services) {}
    package func register(in services: inout Services) {}
    package func start() {}
    package func run() async {}
    package func prepareForExpiry() async {}
    package func unreadSince(in group: GroupID) -> GroupTime? { nil }
    package func prepare(for deletions: [Deletion]) async throws {}
    package func purgeDeleted() async throws {}
    package func reload() {}
    package func stop() {}
    package var peerHandlers: [PeerHandler] { [] }
    package func serve(_ request: BulkRequest) -> BulkAnswer? { nil }
    package func observer(of group: GroupID) -> (any StateObserver)? { nil }
    package var metricsText: String { "" }
    package func backlog(of nodes: Set<NodeID>) -> String? { nil }
    package func awaitCopies(until deadline: ContinuousClock.Instant) async -> String? { nil }
    package var lagReason: String? { nil }
    package var standstill: String? { nil }
    package func obstacle(toRemoving node: NodeID, timeout: Duration) async -> String? { nil }
}

/// Copies something from a group's state for other threads. It runs on the group's thread after every turn, and before
/// a read barrier opens, so it must return at once when nothing has changed. It is not called on a damaged state.
package protocol StateObserver: AnyObject {
    func observe(_ replica: ObservedReplica)
}

/// A replica as a `StateObserver` sees it. Valid only during the call.
package struct ObservedReplica {
    package let state: any GroupState
    package let appliedIndex: LogIndex
    /// Changes when a snapshot or a repair replaces the state.
    package let generation: UInt64
    /// Whether the state also has effects that are not committed yet.
    package let hasOpenBatch: Bool
    /// The term, if this node leads the group and has applied all earlier entries.
    package let ledTerm: Term?
}

extension [any NodeService] {
    var registered: Services {
        let all = reduce(into: Services()) { $1.register(in: &$0) }
        for service in self { service.connect(to: all) }
        return all
    }
}
