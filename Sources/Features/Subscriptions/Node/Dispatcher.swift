import Basics
import EventStream
import Gateway
import Node
import OutboundHTTP
import StateMachine
import Subscriptions
import Synchronization
import System

/// Keeps one worker running for each subscription, while this node leads their group and is not held.
final class Dispatcher: NodeService {
    /// What the workers were started for.
    fileprivate struct Lead: Hashable {
        let term: Term
        let version: Int64
    }

    private typealias Workers = [Key: (revision: Key, finished: FinishedEvents, task: Task<Void, Never>)]

    private static let passesAtOnce = 8

    let node: NodeContext
    let webhooks = RunningWebhooks()
    /// The services of the node's earlier features, which are there before those of the API.
    private let neighbours = Mutex(Services())
    private let trigger: any TriggerCommand.Type
    private let services = Mutex<Services?>(nil)
    /// Nil while this node does not lead.
    private let lead = Mutex<Lead?>(nil)
    private let changes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    /// For each subscription that needs events, from where on; nil while that is not known.
    private let unread = Mutex<[Key: EventCursor]?>(nil)
    let rules: AddressRules

    init(_ node: NodeContext, trigger: any TriggerCommand.Type) {
        self.node = node
        self.trigger = trigger
        rules =
            node.configuration.options[WebhookOptions.self]?.rules
            ?? AddressRules(networks: [], authorityFile: nil, from: .nodeOptions)
    }

    func register(in services: inout Services) {
        neighbours.withLock { [services] in $0 = services }
        services[Dispatcher.self] = self
    }

    var peerHandlers: [PeerHandler] { [webhooks.peerHandler] }

    func observer(of group: GroupID) -> (any StateObserver)? {
        group == EventSubscriptions.home ? LeadObserver(self) : nil
    }

    func start(with services: Services) {
        self.services.withLock { $0 = services }
        changes.continuation.yield()
    }

    fileprivate func note(_ lead: Lead?) {
        self.lead.withLock { $0 = lead }
        changes.continuation.yield()
    }

    func run() async {
        var workers = Workers()
        node.hold.observe { [changes] in changes.continuation.yield() }
        for await _ in changes.stream {
            guard let services = services.withLock({ $0 }) else { continue }
            let context = context(with: services)
            if let rows = await wantedRows(context) {
                adjust(&workers, to: rows, context)
            } else if (try? await Task.sleep(for: .milliseconds(200))) != nil {
                changes.continuation.yield()
            }
        }
        for worker in workers.values { worker.task.cancel() }
        // They refer to this dispatcher.
        services.withLock { $0 = nil }
    }

    func context(with services: Services) -> DeliveryContext {
        DeliveryContext(node: node, services: services, rules: rules, webhooks: webhooks, trigger: trigger)
    }

    /// Runs on every node, since each deletes its own history.
    func prepareForExpiry() async {
        let context = context(with: neighbours.withLock { $0 })
        // Until this round knows better, the last one's result must not count: a seek may have gone back since.
        unread.withLock { $0 = nil }
        await waitUntil(pause: .milliseconds(200)) {
            guard let rows = await context.subscriptions() else { return false }
            let stored = rows.map { ($0.key, $0.deadLetters > 0 ? EventCursor() : $0.position ?? EventCursor()) }
            unread.withLock { $0 = Dictionary(stored) { $1 } }
            await withTaskGroup(of: Void.self) { tasks in
                for (place, row) in rows.enumerated() where !Task.isCancelled {
                    if place >= Self.passesAtOnce { await tasks.next() }
                    tasks.addTask {
                        do {
                            let needed = try await context.oldestNeeded(by: row)
                            self.unread.withLock { $0?[row.key] = needed }
                        } catch {
                            // Its stored position counts.
                        }
                    }
                }
            }
            return true
        }
    }

    func unreadSince(in group: GroupID) -> GroupTime? {
        guard let cursors = unread.withLock({ $0 }) else { return 0 }
        return cursors.values.map { $0[group].time }.min()
    }

    /// Nil if they cannot be read now.
    private func wantedRows(_ context: DeliveryContext) async -> [EventSubscriptionRecord]? {
        guard let lead = lead.withLock({ $0 }), lead.version > 0, !node.hold.isHeld else { return [] }
        return await context.subscriptions()
    }

    private func adjust(_ workers: inout Workers, to rows: [EventSubscriptionRecord], _ context: DeliveryContext) {
        var old = exchange(&workers, with: [:])
        for row in rows {
            let previous = old.removeValue(forKey: row.key)
            if let previous, previous.revision == row.revision {
                workers[row.key] = previous
                continue
            }
            previous?.task.cancel()
            let finished = previous?.finished ?? FinishedEvents()
            let task = Task { [predecessor = previous?.task] in
                // It finishes its requests and saves its cursor, so that nothing is sent twice.
                await predecessor?.value
                await context.work(for: row, finished: finished)
            }
            workers[row.key] = (row.revision, finished, task)
        }
        for worker in old.values { worker.task.cancel() }
    }
}

/// Notifies the dispatcher when leadership or the subscriptions change. A change may be uncommitted yet: the
/// dispatcher's own read waits for it.
private final class LeadObserver: StateObserver {
    private let dispatcher: Dispatcher
    private var known: Dispatcher.Lead?
    private var index = LogIndex.zero

    init(_ dispatcher: Dispatcher) { self.dispatcher = dispatcher }

    func observe(_ replica: ObservedReplica) {
        guard replica.ledTerm != known?.term || known != nil && replica.appliedIndex != index else { return }
        index = replica.appliedIndex
        var lead: Dispatcher.Lead?
        if let term = replica.ledTerm {
            guard let version = try? SubscriptionsVersionRecord.version(in: replica.state) else { return }
            lead = Dispatcher.Lead(term: term, version: version)
        }
        guard lead != known else { return }
        known = lead
        dispatcher.note(lead)
    }
}
