import Basics
import ClusterTransport
import EventStream
import Gateway
import Networking
import Node
import ReplicaCore
import StateMachine
import StateStore
import Synchronization

/// The stream of one group, read on this node or on one that has the group.
final class PlacedStream: Sendable {
    private static let patience = Duration.seconds(5)

    let runner: GroupRunner
    private let node: NodeContext
    private let stream: GroupStream
    /// Nil for a group of instances.
    private let cluster: ClusterEntries?
    /// The last committed entry that this node has applied; nil until the group writes events.
    private let end = Mutex<LogIndex?>(nil)
    /// Where a page last reached the end. A position from before a restore may have its index, but not its time.
    private let lastPosition = Mutex<EventPosition?>(nil)

    init(_ runner: GroupRunner, _ node: NodeContext) {
        let cluster = runner.group == .cluster ? ClusterEntries() : nil
        let source: any EntrySource = cluster ?? LoggedEntries(runner, node)
        (self.runner, self.node, self.cluster) = (runner, node, cluster)
        stream = GroupStream(runner.group, source)
    }

    var isElsewhere: Bool { cluster == nil && runner.isElsewhere }

    /// Only of group 0, and nil until that writes events.
    var ancestry: Ancestry? { end.withLock { $0 } == nil ? nil : cluster?.ancestry.withLock { $0 } }

    /// Very cheap, so that readers can poll it.
    func isKnownToEnd(at position: EventPosition) -> Bool {
        lastPosition.withLock { $0 } == position && !isElsewhere && end.withLock { $0 } == position.index
    }

    func ask(_ question: GroupQuestion, isLinearizable: Bool) async -> Result<GroupPage, EventStreamError> {
        guard isElsewhere else { return await askHere(question, isLinearizable: isLinearizable) }
        var question = question
        if case .page(var page) = question, node.groups.clusterLevel < 6 {
            page.selection.isForArchive = false
            question = .page(page)
        }
        let request = EventsRequest(group: runner.group, question: question, isLinearizable: isLinearizable)
        var failure = EventStreamError.unavailable("no node that has group \(runner.group) can be reached")
        for peer in node.peers(having: runner) {
            guard let link = node.link else { break }
            do {
                return .success(try await link.ask(request, of: peer, timeout: Self.patience).get())
            } catch is TransportError {
                continue
            } catch {
                failure = error as? EventStreamError ?? .failed("\(error)")
            }
        }
        return .failure(failure)
    }

    func askHere(_ question: GroupQuestion, isLinearizable: Bool) async -> Result<GroupPage, EventStreamError> {
        let name = "group \(runner.group) on node \(node.node)"
        guard runner.isHosted, !isElsewhere, runner.view.withLock({ $0.damage }) == nil else {
            return .failure(.unavailable("there is no healthy replica of \(name)"))
        }
        if isLinearizable, await !runner.requests.passReadBarrier(.current, timeout: Self.patience) {
            return .failure(.unavailable("\(name) has no quorum, or is behind"))
        }
        guard let end = end.withLock({ $0 }) else {
            return .failure(.unavailable("\(name) has not started on this node yet"))
        }
        if case .page(let request) = question, isKnownToEnd(at: request.after) {
            return .success(GroupPage(position: request.after))
        }
        do {
            let question = try await hidingDeleted(question, isLinearizable: isLinearizable)
            let page = try await node.queryThreads.run { try self.stream.answer(question, end: end) }
            if case .page = question, page.position.index == end { lastPosition.withLock { $0 = page.position } }
            return .success(page)
        } catch let error as EventStreamError {
            return .failure(error)
        } catch  where error is SearchError || error is QueryError || error is CancellationError {
            return .failure(.unavailable("\(name) is busy or stopping"))
        } catch {
            return .failure(.failed("\(name): \(error)"))
        }
    }

    private func hidingDeleted(_ question: GroupQuestion, isLinearizable: Bool) async throws -> GroupQuestion {
        guard case .page(var request) = question, cluster == nil, !request.selection.isForArchive else {
            return question
        }
        request.selection.deleted = try await runner.hiddenKeys(isStrict: isLinearizable).keys
        return .page(request)
    }

    // MARK: On the group's thread

    func makeObserver() -> any StateObserver { Observer(self) }

    private final class Observer: StateObserver {
        private let owner: PlacedStream
        private var seen: (index: LogIndex, generation: UInt64)?

        init(_ owner: PlacedStream) { self.owner = owner }

        func observe(_ replica: ObservedReplica) {
            if let seen, seen == (replica.appliedIndex, replica.generation) { return }
            var end = replica.appliedIndex
            if let cluster = owner.cluster {
                let isReplaced = seen?.generation != replica.generation
                guard !replica.hasOpenBatch, let last = try? cluster.update(from: replica.state, isReplaced: isReplaced)
                else { return }
                end = last
            }
            seen = (replica.appliedIndex, replica.generation)
            owner.end.withLock { [end] in $0 = end }
        }
    }
}
