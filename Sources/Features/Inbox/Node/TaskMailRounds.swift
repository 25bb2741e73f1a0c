import Basics
import EventStream
import EventsFeature
import Gateway
import HTTPAPI
import Identity
import IdentityFeature
import Inbox
import JSON
import Node
import ProcessEngine
import ProcessesFeature
import StateMachine
import System

/// Each round finds the tasks that have become new or overdue, and starts a run of the mail bundle for each digest.
struct TaskMailRounds {
    static let bundleName = "thalweg-task-mail"

    private static let selection = EventSelection(types: ["thalweg.task.created", "thalweg.task.assigned"])
    private static let pageSize = 1_000
    /// How many new tasks one round reads.
    private static let taskLimit = 20_000
    /// How far the position moves without any task before it is stored, in milliseconds.
    private static let idleSaving: Int64 = 600_000

    private let node: NodeContext
    private let reader: EventReader
    private let identities: (any IdentityGateway)?
    /// Nil on a server without login.
    private let gate: Gatekeeper?
    private let wishes: [TaskMailWish]
    private var position: TaskMailPosition
    private var savedAt: GroupTime

    init(
        node: NodeContext,
        reader: EventReader,
        identities: (any IdentityGateway)?,
        gate: Gatekeeper?,
        wishes: [TaskMailWish],
        at position: TaskMailPosition
    ) {
        self.node = node
        self.reader = reader
        self.identities = identities
        self.gate = gate
        self.wishes = wishes
        self.position = position
        self.savedAt = position.time
    }

    /// - Returns: whether it has caught up.
    mutating func next() async throws -> Bool {
        let view = View.userTask
        var reached = position
        reached.time = max(position.time, GroupTime(by: node.clock.date))
        let (actors, cursor, isAtEnd) = try await news()
        reached.cursor = cursor.text
        let keys = actors.keys.sorted()
        let hasBecomeDue = SearchFilter.all([
            .compare(field: view.position("dueDate"), .greater, values: [.integer(position.time.rawValue)]),
            .compare(field: view.position("dueDate"), .lessOrEqual, values: [.integer(reached.time.rawValue)]),
        ])
        var hasOverdue = false
        if wishes.contains(where: \.wantsOverdue) { try await forEachOpenTask(hasBecomeDue) { _ in hasOverdue = true } }
        // An idle round does not ask the directory.
        var digests = TaskDigests(keys.isEmpty && !hasOverdue ? [] : try await recipients())
        for start in stride(from: 0, to: keys.count, by: Self.pageSize) {
            let values = keys.dropFirst(start).prefix(Self.pageSize).map { ViewValue.integer($0) }
            try await forEachOpenTask(.compare(field: 0, .in, values: values)) { task in
                digests.add(task, as: .new, causedBy: actors[task.integer("userTaskKey", of: view) ?? 0] ?? nil)
            }
        }
        if hasOverdue { try await forEachOpenTask(hasBecomeDue) { digests.add($0, as: .overdue) } }
        try Task.checkCancellation()
        let runs = digests.runs
        if !runs.isEmpty || !keys.isEmpty || reached.time > savedAt.later(by: Self.idleSaving) {
            // Not cancelled half-way, or the next round would repeat mails.
            try await Task { [self, reached] in try await self.start(runs, andStore: reached) }.value
            savedAt = reached.time
        }
        position = reached
        return isAtEnd
    }

    /// The keys of the tasks that were created or assigned, each with who has assigned it last.
    private func news() async throws -> (actors: [Int64: String?], cursor: EventCursor, isAtEnd: Bool) {
        var cursor: EventCursor
        if let known = EventCursor(position.cursor) {
            cursor = known
        } else {
            cursor = try await reader.cursor(at: position.time)
        }
        var actors: [Int64: String?] = [:]
        while actors.count < Self.taskLimit {
            try Task.checkCancellation()
            do {
                let batch = try await reader.read(after: cursor, Self.selection, limit: Self.pageSize)
                for event in batch.events {
                    guard let key = event.subject.flatMap({ Int64($0) }) else { continue }
                    actors[key] = .some(event.type.hasSuffix("assigned") ? event.actor.name : nil)
                }
                guard !batch.isAtEnd, batch.cursor != cursor else { return (actors, batch.cursor, true) }
                cursor = batch.cursor
            } catch EventStreamError.expired {
                node.logger.warning("events expired before people were told of their tasks")
                cursor = try await reader.skippingExpired(cursor).cursor
            } catch EventStreamError.abandoned {
                cursor = try await reader.latest()
            }
        }
        return (actors, cursor, false)
    }

    private func forEachOpenTask(_ filter: SearchFilter, _ body: (ViewRow) -> Void) async throws {
        let view = View.userTask
        let states = ["CREATED", "CREATING", "ASSIGNING", "UPDATING"]
        let open = SearchFilter.all([filter] + view.oneOf(states, "state"))
        var request = SearchRequest(view: view, filter: open, limit: Self.pageSize)
        while true {
            let rows = try await node.queries.search(request, consistency: .linearizable).rows
            for row in rows { body(row) }
            guard rows.count == request.limit, let last = rows.last else { return }
            request.position = .after([last.values[0]])
        }
    }

    /// Everybody counts with their present permissions, not with those that they had when they asked for mail.
    private func recipients() async throws -> [TaskDigests.Recipient] {
        guard let gate else { return wishes.map { TaskDigests.Recipient(wish: $0, access: nil) } }
        guard let registry = await identities?.inForce(isStrict: true) else {
            throw QueryError(.unavailable, "the permissions cannot be confirmed")
        }
        let present = Set(registry.present.map(\.key))
        var recipients: [TaskDigests.Recipient] = []
        for var wish in wishes {
            try Task.checkCancellation()
            let saved = wish.savedAccess.first
            let access: Access?
            let address: String?
            if let saved, saved.hasOtherNames {
                guard let row = registry.owner(saved.subject, key: saved.accountKey), present.contains(row.key) else {
                    continue
                }
                access = await gate.access(of: row, saved: saved, in: registry)
                address = row.email
            } else {
                // A wish from before the server had login belongs to the user of that name.
                let name = saved?.subject ?? wish.person
                guard let account = registry[EntityID(.user, name)] else { continue }
                access = gate.access(ofUser: name, in: registry)
                let isSame = saved.map { $0.accountKey == account.accountKey } ?? (access?.personID == wish.person)
                guard isSame else { continue }
                address = account.email
            }
            if let address, !address.isEmpty { wish.address = address }
            if let access { recipients.append(TaskDigests.Recipient(wish: wish, access: access)) }
        }
        return recipients
    }

    private func start(_ runs: [(tenantID: String, inputs: JSONObject)], andStore reached: TaskMailPosition)
        async throws
    {
        for (tenantID, inputs) in runs {
            guard let refusal = try await start(inputs, in: tenantID) else { continue }
            node.logger.warning("task mail was not sent", metadata: ["tenant": "\(tenantID)", "reason": "\(refusal)"])
            let mail = WaitingTaskMail(tenantID: tenantID, inputs: JSONValue.object(inputs).serialized())
            if node.groups.clusterLevel >= 6 { _ = try await submit(Command(NoteWaitingTaskMail(mail))) }
        }
        _ = try await submit(Command(AdvanceTaskMail(to: reached)))
    }

    /// Starts the runs that were refused earlier.
    ///
    /// - Returns: how many still wait, and why the first does; nil if none.
    func retry(_ mails: [WaitingTaskMail]) async throws -> String? {
        var refusals: [String] = []
        for mail in mails {
            try Task.checkCancellation()
            // Not cancelled half-way, or it would be sent again.
            let refusal = try await Task { () -> String? in
                let inputs = try JSONParser.parse(mail.inputs).objectValue ?? JSONObject()
                if let refusal = try await start(inputs, in: mail.tenantID) { return refusal }
                _ = try await submit(Command(NoteWaitingTaskMail(mail)))
                return nil
            }.value
            if let refusal { refusals.append("In tenant '\(mail.tenantID)': \(refusal)") }
        }
        return refusals.first.map { "Mails about tasks wait for '\(Self.bundleName)': \(refusals.count). \($0)" }
    }

    /// - Returns: why the bundle refuses it. A tenant without the bundle sends no mail, which is no refusal.
    private func start(_ inputs: JSONObject, in tenantID: String) async throws -> String? {
        let run = Command.CreateInstance(
            definition: .processID(Self.bundleName, version: nil),
            variables: try FormRequest.document(inputs),
            tenantID: tenantID
        )
        guard case .rejected(let rejection) = try await submit(.createInstance(run)) else { return nil }
        return rejection.code == .notFound ? nil : rejection.reason
    }

    private func submit(_ command: Command) async throws -> Answer {
        let outcome = await node.commands.submit(command, options: RequestOptions())
        guard case .answered(let answer) = outcome else { throw QueryError(.unavailable, "\(outcome)") }
        return answer
    }
}
