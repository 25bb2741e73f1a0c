import Alarms
import AlarmsFeature
import Basics
import EventsFeature
import Gateway
import IdentityFeature
import Inbox
import Node
import Records
import StateMachine
import Synchronization
import System

/// Tells people of their tasks, while this node leads group 1 and somebody wishes it (`docs/internals/console.md`).
final class TaskMailer: NodeService {
    /// What happens meanwhile goes into one mail.
    private static let pause = Duration.seconds(60)

    private let node: NodeContext
    private let neighbours = Mutex<(services: Services, gate: Gatekeeper?)?>(nil)
    /// Nil while this node does not lead.
    private let stored = Mutex<(position: TaskMailPosition, wishes: [TaskMailWish])?>(nil)
    fileprivate let waiting = Mutex<[WaitingTaskMail]>([])
    private let changes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    init(_ node: NodeContext) { self.node = node }

    func register(in services: inout Services) { services[TaskMailer.self] = self }

    func start(with services: Services, gate: Gatekeeper?) {
        neighbours.withLock { $0 = (services, gate) }
        changes.continuation.yield()
    }

    func observer(of group: GroupID) -> (any StateObserver)? {
        group == TaskMailPosition.home ? WishObserver(self) : nil
    }

    fileprivate func lead(at position: TaskMailPosition, wishes: [TaskMailWish]?) {
        stored.withLock { $0 = (position, wishes ?? $0?.wishes ?? []) }
        if wishes != nil { changes.continuation.yield() }
    }

    fileprivate func follow() {
        stored.withLock { $0 = nil }
        changes.continuation.yield()
    }

    func run() async {
        node.hold.observe { [changes] in changes.continuation.yield() }
        var worker: Task<Void, Never>?
        for await _ in changes.stream {
            worker?.cancel()
            await worker?.value
            worker = Task { await self.work() }
        }
        worker?.cancel()
        await worker?.value
        neighbours.withLock { $0 = nil }
    }

    private func work() async {
        guard let (services, gate) = neighbours.withLock({ $0 }), let reader = services[EventReader.self],
            let (position, wishes) = stored.withLock({ $0 }), !wishes.isEmpty, !node.hold.isHeld
        else { return }
        var rounds = TaskMailRounds(
            node: node,
            reader: reader,
            identities: services[(any IdentityGateway).self],
            gate: gate,
            wishes: wishes,
            at: position
        )
        func report(_ text: String?) {
            let finding = text.map { AlarmKind.taskMail.finding(.warning, "task-mail", $0) }
            services[(any HealthGateway).self]?.report(finding, by: AlarmKind.taskMail.name)
        }
        defer { report(nil) }
        await every(Self.pause) {
            do {
                while !Task.isCancelled {
                    if try await rounds.next() { return report(try await rounds.retry(waiting.withLock { $0 })) }
                }
            } catch {
                guard !Task.isCancelled else { return }
                node.logger.warning("cannot tell people of their tasks", metadata: ["error": "\(error)"])
            }
        }
    }
}

/// Hands the mailer the position, and the wishes whenever they have changed.
private final class WishObserver: StateObserver {
    private static let mailsPerRound = 1_000

    private let mailer: TaskMailer
    private var term: Term?
    private var index = LogIndex.zero
    private var known: TaskMailPosition?

    init(_ mailer: TaskMailer) { self.mailer = mailer }

    /// The replica has moved to another node.
    deinit { if term != nil { mailer.follow() } }

    func observe(_ replica: ObservedReplica) {
        guard replica.ledTerm != term || term != nil && replica.appliedIndex != index else { return }
        if replica.ledTerm != term { known = nil }
        term = replica.ledTerm
        index = replica.appliedIndex
        guard term != nil else { return mailer.follow() }
        // A state that cannot be read is tried again at the next entry.
        try? read(replica.state)
    }

    private func read(_ state: any GroupState) throws {
        let position = try TaskMailPosition.stored(in: state)
        guard position != known else { return }
        let wishes =
            position.revision == known?.revision
            ? nil : try state.rows(TaskMailWish.self).scan(limit: SetTaskMail.wishLimit)
        if known == nil || position.mailRevision != known?.mailRevision {
            let mails = try state.rows(WaitingTaskMail.self).scan(limit: Self.mailsPerRound)
            mailer.waiting.withLock { $0 = mails }
        }
        mailer.lead(at: position, wishes: wishes)
        known = position
    }
}
