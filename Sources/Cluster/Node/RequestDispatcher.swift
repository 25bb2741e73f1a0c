import Basics
import ClusterTransport
import RaftCore
package import ReplicaCore
package import StateMachine
import StateStore
import Synchronization

/// Holds the callers that wait for a group. Drives `Requests`, which decides. Its lock is never held during disk I/O.
///
/// It fills the replica's mailbox under that lock, so inputs arrive in the order in which they were decided.
package final class RequestDispatcher: Sendable {
    private typealias Caller = Requests.Caller

    private enum Waiter {
        case caller(CheckedContinuation<RequestOutcome, Never>)
        case reader(CheckedContinuation<Bool, Never>)
        case peer(IncomingRequest)
    }

    /// Actions that are slow or run foreign code, and are therefore performed after unlocking.
    private enum Delivery {
        case answer(Waiter, RequestOutcome)
        case letRead(CheckedContinuation<Bool, Never>, Bool)
        case forward(Caller, forwardID: UInt64, to: NodeID, ForwardedLeaderRequest, RequestTicket)
        case withdraw(RequestTicket)
        /// This and `tell` are sent without waiting for a response.
        case notify(ForwardedRequest, to: NodeID)
        case tell(any PeerRequest, to: NodeID)
    }

    private struct State {
        var requests: Requests
        var waiters: [Caller: Waiter] = [:]
        var forwards: [Caller: RequestTicket] = [:]
    }

    private let state: Mutex<State>
    private let lastCaller = Atomic<UInt64>(0)
    private let hasWaiters = Atomic<Bool>(false)
    private let group: GroupID
    private let mailbox: GroupMailbox
    /// Nil for a single server.
    private let link: ClusterLink?
    private let clock: NodeClock

    init(node: NodeID, group: GroupID, mailbox: GroupMailbox, link: ClusterLink?, clock: NodeClock) {
        self.group = group
        self.mailbox = mailbox
        self.link = link
        self.clock = clock
        let requests = Requests(
            node: node,
            group: group,
            isAlone: link == nil,
            incarnation: .random(in: .min ... .max),
            // Seeded from the time, so that this node never reuses a read id.
            firstRead: UInt64(clamping: clock.now.rawValue) << 20
        )
        state = Mutex(State(requests: requests))
    }

    /// Callers wait in real time: a test that moves the clock must not time out pending requests.
    private var now: WallTime { clock.unshifted }

    /// Whether a waiting caller needs a tick.
    var needsTick: Bool {
        hasWaiters.load(ordering: .relaxed) && state.withLock { $0.requests.needsTick(now: now) }
    }

    private func newCaller() -> Caller { lastCaller.add(1, ordering: .relaxed).newValue }

    // MARK: Callers

    /// Sends a request to the group's leader, wherever it is. Returns early if the task is cancelled.
    package func ask(
        _ operation: LeaderRequest,
        key: String? = nil,
        waits: Duration? = nil,
        timeout: Duration
    ) async -> RequestOutcome {
        let caller = newCaller()
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let input = RequestsInput.asked(
                    caller,
                    operation,
                    key: key,
                    waits: waits?.milliseconds,
                    timeout: timeout.milliseconds
                )
                take(input, from: (caller, .caller(continuation)))
                // A cancellation before this point found no waiter.
                if Task.isCancelled { take(.left(caller)) }
            }
        } onCancel: {
            take(.left(caller))
        }
    }

    /// Waits until this replica's state shows everything acknowledged before the call.
    ///
    /// - Parameter source: what is going to be read.
    /// - Returns: false if that was not confirmed in time.
    package func passReadBarrier(_ source: ReadSource = .saved, timeout: Duration) async -> Bool {
        let caller = newCaller()
        return await withCheckedContinuation { continuation in
            take(.read(caller, source, timeout: timeout.milliseconds), from: (caller, .reader(continuation)))
        }
    }

    /// Accepts a request that another node has forwarded.
    func receive(_ operation: ForwardedLeaderRequest, from incoming: IncomingRequest) {
        let caller = newCaller()
        take(.forwarded(caller, operation), from: (caller, .peer(incoming)))
        incoming.onCancel { [self] in take(.left(caller)) }
    }

    // MARK: Other inputs

    func notify(_ input: RequestsInput) { take(input) }

    private func take(_ input: RequestsInput, from newcomer: (caller: Caller, waiter: Waiter)? = nil) {
        var deliveries: [Delivery] = []
        state.withLock { state in
            if let newcomer { state.waiters[newcomer.caller] = newcomer.waiter }
            // Post to the replica under the lock, so that its inputs stay in order.
            follow(state.requests.take(input, now: now), &state, &deliveries)
            hasWaiters.store(!state.waiters.isEmpty || state.requests.hasCalls, ordering: .relaxed)
        }
        for delivery in deliveries { deliver(delivery) }
    }

    private func follow(_ actions: [RequestsAction], _ state: inout State, _ deliveries: inout [Delivery]) {
        for action in actions {
            switch action {
            case .submit(let caller, var request):
                request.waitsUntil = request.waitsUntil.map { $0 + clock.shift }
                guard !mailbox.post(.submitted(request)) else { continue }
                follow(state.requests.take(.turnedAway(caller), now: now), &state, &deliveries)
            case .changeMembers(let id, let change): mailbox.post(.changeMembers(id, change))
            case .chooseState(let id, let node): mailbox.post(.chooseState(id, node))
            case .abandon(let id): mailbox.post(.abandoned(id))
            case .transferLeadership(let node): mailbox.post(.transferLeadership(to: node))
            case .takeBack(let command), .schedule(let command): mailbox.post(.scheduled(command))
            case .pass(let command, let node): deliveries.append(.notify(.schedule(group: group, command), to: node))
            case .dismiss(let id, let node): deliveries.append(.tell(DismissalNotice(group: group, id: id), to: node))
            case .wake(let node) where node == link?.node: mailbox.post(.wake)
            case .wake(let node): deliveries.append(.tell(WakeNotice(group: group), to: node))
            case .ask(let id): mailbox.post(.read(id))
            case .forward(let caller, let forwardID, let node, let operation):
                let ticket = RequestTicket()
                if state.waiters[caller] != nil { state.forwards[caller] = ticket }
                deliveries.append(.forward(caller, forwardID: forwardID, to: node, operation, ticket))
            case .withdraw(let caller):
                if let ticket = state.forwards[caller] { deliveries.append(.withdraw(ticket)) }
            case .answer(let caller, let outcome):
                if !state.forwards.isEmpty { state.forwards[caller] = nil }
                guard let waiter = state.waiters.removeValue(forKey: caller) else { continue }
                deliveries.append(.answer(waiter, outcome))
            case .letRead(let caller, let may):
                guard case .reader(let reader)? = state.waiters.removeValue(forKey: caller) else { continue }
                deliveries.append(.letRead(reader, may))
            }
        }
    }

    private func deliver(_ delivery: Delivery) {
        switch delivery {
        case .answer(.caller(let continuation), let outcome): continuation.resume(returning: outcome)
        case .answer(.peer(let incoming), let outcome): incoming.reply(ForwardedAnswer.encode(outcome))
        case .answer(.reader(let reader), _): reader.resume(returning: false)
        case .letRead(let reader, let may): reader.resume(returning: may)
        case .forward(let caller, let forwardID, let node, let operation, let ticket):
            forward(operation, to: node, as: ticket) { [self] in take(.returned(caller, forwardID: forwardID, $0)) }
        case .withdraw(let ticket): link?.cancel(ticket)
        case .notify(let request, let node):
            link?.ask(request.encoded(), of: node, timeout: .seconds(5), as: RequestTicket()) { _ in }
        case .tell(let request, let node): link?.tell(request, to: [node], timeout: .seconds(5))
        }
    }

    // MARK: Other nodes

    /// Larger responses are not decoded on the transport's thread.
    private static let largeAnswer = 64 << 10

    private func forward(
        _ operation: ForwardedLeaderRequest,
        to node: NodeID,
        as ticket: RequestTicket,
        _ finish: @escaping @Sendable (RequestOutcome) -> Void
    ) {
        guard let link else { preconditionFailure("a node that is alone has nobody to ask") }
        // `Requests` enforces the deadline. This time-out only cleans up requests that it has dropped.
        let timeout = Duration.milliseconds(operation.timeout) + .seconds(1)
        let payload = ForwardedRequest.toLeader(group: group, operation).encoded()
        link.ask(payload, of: node, timeout: timeout, as: ticket) { result in
            guard case .success(let bytes) = result, bytes.count > Self.largeAnswer else {
                return finish(ForwardedAnswer.outcome(result, of: node, by: link.schema.catalogue))
            }
            Task { finish(ForwardedAnswer.outcome(result, of: node, by: link.schema.catalogue)) }
        }
    }
}
