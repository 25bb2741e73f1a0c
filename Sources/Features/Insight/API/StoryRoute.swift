import Basics
import EventStream
import EventsFeature
import Gateway
import HTTPAPI
import Identity
import ProcessEngine
import StateMachine

/// Who did what to an instance and to those that it called. Events tell it, because they have no gaps. The audit log
/// adds what was refused, and rows stand in for the events that are no longer kept.
struct StoryRoute {
    /// A request reads for about this long, or until it has this many events.
    private static let patience = Duration.seconds(5)
    private static let eventLimit = 20_000
    /// Of called instances, and of each other kind of row.
    private static let rowLimit = 10_000

    static let route = Route(
        .GET,
        "/thalweg/v1/process-instances/{processInstanceKey}/story",
        "Get who did what to an instance",
        needs: .login,
        audit: .processInstance,
        query: ["after?": .name, "consistency?": .consistency],
        gives: StoryPage.shape,
        note: "Send `cursor` as `after` for the rest, and for what happens later. See [stories](identity.md#stories)"
    ) { call in
        do {
            return try await StoryRoute(call).answer()
        } catch let error as EventStreamError {
            throw error.problem
        }
    }.withStrictQuery

    private let call: Call
    private let root: Key
    private let instance: ViewRow
    /// The instance, and those that it called.
    private var tree: [ViewRow]
    /// What the story lacks: `EVENTS`, `TASKS` or `CALLED_INSTANCES`.
    private var gaps: [String] = []

    private init(_ call: Call) async throws {
        (self.call, root) = (call, try call.key("processInstanceKey"))
        instance = try await call.existingRow(.processInstance, root)
        tree = [instance]
        var level = tree
        while !level.isEmpty, tree.count < Self.rowLimit {
            level = try await rows(.processInstance, "parentProcessInstanceKey", level.map { $0.values[0] })
            tree += level
        }
        if tree.count >= Self.rowLimit { gaps.append("CALLED_INSTANCES") }
        let processes = tree.map { $0.text("processDefinitionId", of: .processInstance) }
        if processes.contains(where: { call.access?.allows(.process("READ_USER_TASK"), on: $0) == false }) {
            gaps.append("TASKS")
        }
    }

    private func answer() async throws -> Response {
        guard let reader = call.services[EventReader.self] else { throw Problem.unsupported("The event stream") }
        let after = call.queryText("after")
        let (start, end) = (time("startDate"), time("endDate"))
        let keys = Set(tree.map { Key($0.values[0].number ?? 0) })
        let deadline = ContinuousClock.now + Self.patience
        let first = try await cursor(after, or: start ?? 0, reader)
        var batch = try await reader.read(of: keys, after: first, until: end, as: call.access)
        while !batch.isAtEnd, batch.events.count < Self.eventLimit, ContinuousClock.now < deadline {
            let page = try await reader.read(of: keys, after: batch.cursor, until: end, as: call.access)
            (batch.cursor, batch.isAtEnd) = (page.cursor, page.isAtEnd)
            batch.events += page.events
        }
        var (lines, gaps) = (try await naming(StoryTeller.lines(of: batch.events, in: root)), self.gaps)
        if after == nil {
            let hasStart = batch.events.first.map { $0.type == "thalweg.instance.created" && $0.instanceKey == root }
            let keptSince =
                hasStart == true
                ? nil : batch.events.first?.time ?? batch.cursor[root.group ?? EngineGroups.instances].time
            if keptSince != nil { gaps.append("EVENTS") }
            let lost = batch.events.isEmpty && batch.isAtEnd ? .max : keptSince?.rawValue ?? .min
            lines = (try await recorded(before: lost) + lines).sorted { $0.time < $1.time }
        }
        return .message(StoryPage(items: lines, cursor: batch.cursor.text, hasMore: !batch.isAtEnd, gaps: gaps))
    }

    private func time(_ field: String) -> GroupTime? {
        instance.integer(field, of: .processInstance).map { GroupTime($0) }
    }

    private func cursor(_ text: String?, or start: GroupTime, _ reader: EventReader) async throws -> EventCursor {
        guard let text else { return try await reader.cursor(at: start) }
        guard let cursor = EventCursor(text) else {
            throw Problem.invalid("'after' must be the cursor of an earlier response, not \(Problem.quoted(text))")
        }
        return cursor
    }

    private func rows(_ view: View, _ field: String, _ values: [ViewValue]) async throws -> [ViewRow] {
        let filter = SearchFilter.compare(field: view.position(field), .in, values: values)
        return try await call.page(SearchRequest(view: view, filter: filter, limit: Self.rowLimit)).rows
    }

    /// Only the first group knows who has started a batch operation.
    private func naming(_ lines: [StoryLine]) async throws -> [StoryLine] {
        var users: [String: String] = [:]
        for actor in Set(lines.compactMap(\.actor)) where actor.hasPrefix("batch:") {
            guard let key = Int64(actor.dropFirst("batch:".count)) else { continue }
            let row = try await call.seeingAll.queries {
                try await $0.row(.batchOperation, key: Key(key), consistency: $1)
            }
            users[actor] = row?.values[View.batchOperation.position("actorId")].string
        }
        return lines.map { line in
            var line = line
            line.actor = line.actor.map { users[$0] ?? $0 }
            return line
        }
    }

    // MARK: Rows

    /// The refused requests, and what is still known of the time before the first event that is kept.
    private func recorded(before keptSince: Int64) async throws -> [StoryLine] {
        let keys = tree.map { $0.values[0] }
        let tasks = try await rows(.userTask, "processInstanceKey", keys)
        let audited = try await audited(tasks, before: keptSince)
        guard keptSince > .min else { return audited }
        func lines(_ rows: [ViewRow], _ view: View, _ action: String, at date: String, by actor: String?)
            -> [StoryLine]
        {
            rows.compactMap { row in
                guard let time = row.integer(date, of: view), time < keptSince else { return nil }
                var line = StoryLine(
                    time: time,
                    actor: actor.flatMap { row.values[view.position($0)].string },
                    action: action,
                    instance: String(row.integer("processInstanceKey", of: view) ?? 0)
                )
                if view == .userTask { line.elementID = row.text("elementId", of: view) }
                if view == .instanceChange {
                    let texts = ["kind", "summary", "reason"].map { row.text($0, of: view) }
                    line.detail = StoryTeller.changeDetail(kind: texts[0], summary: texts[1], reason: texts[2])
                }
                return line
            }
        }
        func being(_ state: String, _ rows: [ViewRow], _ view: View) -> [ViewRow] {
            rows.filter { $0.text("state", of: view) == state }
        }
        let (view, changes) = (View.processInstance, try await rows(.instanceChange, "processInstanceKey", keys))
        return [
            lines(tree, view, "instance.created", at: "startDate", by: "startedBy"),
            lines(
                being("COMPLETED", tasks, .userTask),
                .userTask,
                "task.completed",
                at: "completionDate",
                by: "completedBy"
            ),
            lines(changes, .instanceChange, "instance.changed", at: "changeDate", by: "author"),
            audited,
            lines(being("COMPLETED", tree, view), view, "instance.completed", at: "endDate", by: nil),
            lines(being("TERMINATED", tree, view), view, "instance.terminated", at: "endDate", by: nil),
        ].flatMap { $0 }
    }

    private func audited(_ tasks: [ViewRow], before keptSince: Int64) async throws -> [StoryLine] {
        guard call.access?.allowsSome(.readAudit) == true else { return [] }
        var subjects: [String: (instance: String, element: String?)] = [:]
        for key in tree.map({ String($0.values[0].number ?? 0) }) { subjects[key] = (key, nil) }
        for task in tasks {
            let key = String(task.integer("processInstanceKey", of: .userTask) ?? 0)
            subjects[String(task.values[0].number ?? 0)] = (key, task.text("elementId", of: .userTask))
        }
        let view = View.auditLog
        return try await rows(view, "entityKey", subjects.keys.sorted().map { .text($0) }).compactMap { entry in
            let (time, status) = (entry.integer("timestamp", of: view) ?? 0, entry.integer("status", of: view) ?? 0)
            let isRefused = [403, 409].contains(status) && entry.text("operationType", of: view) != "UNKNOWN"
            // The rows have told the start and the completions.
            let isNew = status < 400 && !["CREATE", "COMPLETE"].contains(entry.text("operationType", of: view))
            guard let subject = subjects[entry.text("entityKey", of: view)], isRefused || isNew && time < keptSince
            else { return nil }
            let texts = ["operation", "entityDescription"].map { entry.text($0, of: view) }
            return StoryLine(
                time: time,
                actor: entry.values[view.position("actorId")].string,
                action: isRefused ? "request.refused" : "request.accepted",
                instance: subject.instance,
                elementID: subject.element,
                detail: texts.filter { !$0.isEmpty }.joined(separator: ": ")
            )
        }
    }
}
