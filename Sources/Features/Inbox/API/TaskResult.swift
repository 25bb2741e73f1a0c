import Basics
import Gateway
import HTTPAPI
import Inbox
import JSON
import ProcessEngine
import ProcessesFeature

/// What somebody has submitted for a task: its form as it then looked, or the variables of a task without one.
struct TaskResult {
    private let person: String
    let personName: String
    /// Both are nil if there was too much to keep.
    let components: [JSONValue]?
    let variables: JSONObject?

    private init(_ row: ViewRow) {
        let text = row.text("content", of: .taskResult)
        let content = (try? JSONParser.parse(text, limits: JSONLimits(depth: 256)))?.objectValue
        self.person = row.text("person", of: .taskResult)
        self.personName = row.text("personName", of: .taskResult)
        self.components = content?["components"]?.arrayValue
        self.variables = content?["variables"]?.objectValue
    }

    // MARK: Keeping

    /// The command that completes a task and keeps its result.
    ///
    /// - Parameter components: of the resolved form; nil for a task without one.
    /// - Parameter kept: the values to show beside them.
    static func submission(
        of task: ViewRow,
        variables: JSONObject,
        components: [JSONValue]?,
        kept: JSONObject,
        _ call: Call
    )
        async throws -> Command
    {
        let key = Key(task.integer("userTaskKey", of: .userTask) ?? 0)
        let document = try FormRequest.document(variables)
        var content = Self.content(components: components, kept: kept)
        // A retry must be the same command, although later steps have changed what the form shows.
        if task.text("state", of: .userTask) != "CREATED", let first = try await Self.rows(of: [task], call).first {
            let text = first.text("content", of: .taskResult)
            content = text.isEmpty ? nil : Self.unmasked(text, by: content)
        }
        let person = try call.person()
        let name = call.access.map { $0.userName ?? $0.subject } ?? person
        return Command(SubmitTask(key, variables: document, by: person, named: name, content: content))
    }

    /// The first submission's content as it was sent. A retry has the values that were masked when it was kept.
    private static func unmasked(_ kept: String, by retried: String?) -> String {
        let (limits, mask) = (JSONLimits(depth: 256), JSONValue.string("***"))
        func merged(_ old: JSONValue, _ new: JSONValue) -> JSONValue {
            switch (old, new) {
            case (.array(let items), .array(let others)) where items.count == others.count:
                return .array(zip(items, others).map { merged($0, $1) })
            case (.object(var object), .object(let others)):
                // A masked field has lost its type and options too.
                if object["path"] != nil, object["value"] == mask { return new }
                for member in object.members {
                    object.set(member.key, merged(member.value, others[member.key] ?? member.value))
                }
                return .object(object)
            default: return old == mask ? new : old
            }
        }
        guard let retried, let old = try? JSONParser.parse(kept, limits: limits),
            let new = try? JSONParser.parse(retried, limits: limits)
        else { return kept }
        let whole = merged(old, new)
        return whole == old ? kept : String(decoding: whole.serialized(), as: UTF8.self)
    }

    /// Nil if there is too much to keep.
    static func content(components: [JSONValue]?, kept: JSONObject) -> String? {
        var shown = JSONObject()
        if let components { shown.set("components", .array(components.map(Self.withChosenOptions))) }
        if components == nil || !kept.isEmpty { shown.set("variables", .object(kept)) }
        let bytes = JSONValue.object(shown).serialized()
        return bytes.count <= SubmitTask.contentLimit ? String(decoding: bytes, as: UTF8.self) : nil
    }

    /// A list to choose from may have thousands of options.
    private static func withChosenOptions(_ component: JSONValue) -> JSONValue {
        guard var node = component.objectValue else { return component }
        if let options = node["options"]?.arrayValue, options.count > 20 {
            let chosen = node["value"]?.arrayValue ?? []
            node.set("options", .array(options.filter { chosen.contains($0.objectValue?["json"] ?? .null) }))
        }
        for name in ["components", "rows"] {
            if let inner = node[name]?.arrayValue { node.set(name, .array(inner.map(Self.withChosenOptions))) }
        }
        return .object(node)
    }

    // MARK: Reading

    /// The results of those tasks that the caller has completed, or whose instance they may read, by the task's key.
    static func visible(of tasks: [ViewRow], _ call: Call) async throws -> [ViewValue: TaskResult] {
        let person = try call.person()
        let readable = Set(
            tasks.filter {
                call.access?.allows(.readInstance, on: $0.text("processDefinitionId", of: .userTask)) ?? true
            }
            .map { $0.values[0] }
        )
        return try await Self.all(of: tasks, call).filter { readable.contains($0.key) || $0.value.person == person }
    }

    /// The results of completed tasks by the task's key, whoever asks.
    static func all(of tasks: [ViewRow], _ call: Call) async throws -> [ViewValue: TaskResult] {
        let completed = tasks.filter { $0.text("state", of: .userTask) == "COMPLETED" }
        var results: [ViewValue: TaskResult] = [:]
        for row in try await Self.rows(of: completed, call) {
            guard let task = completed.first(where: { $0.values[0] == row.values[0] }),
                try await !Self.wasDenied(row, of: task, call)
            else { continue }
            results[row.values[0]] = TaskResult(row)
        }
        return results
    }

    /// What was entered to start these instances, by their keys.
    static func starts(of instances: [ViewRow], _ call: Call) async throws -> [ViewValue: TaskResult] {
        let keys = instances.map { $0.values[0] }
        let rows = try await Self.rows(keys, in: keys, call)
        return Dictionary(rows.map { ($0.values[0], TaskResult($0)) }) { first, _ in first }
    }

    var submittedVariables: [SubmittedTaskVariable]? {
        self.variables?.members.map {
            SubmittedTaskVariable(name: $0.key, text: String(decoding: $0.value.serialized(), as: UTF8.self))
        }
    }

    /// The keys of the newest tasks that the caller has submitted.
    static func keysOfOwn(limit: Int, _ call: Call) async throws -> [ViewValue] {
        let view = View.taskResult
        let sort = [SearchSort(field: view.position("submissionDate"), isDescending: true)]
        let own = view.equals("person", .text(try call.person()))
        var request = SearchRequest(view: view, filter: own, sort: sort, limit: 100)
        var keys: [ViewValue] = []
        while keys.count < limit {
            let rows = try await call.seeingAll.page(request).rows
            keys += rows.map { $0.values[0] }
            guard rows.count == request.limit, let last = rows.last else { break }
            request.position = .after([last.values[sort[0].field], last.values[0]])
        }
        return keys
    }

    private static func rows(of tasks: [ViewRow], _ call: Call) async throws -> [ViewRow] {
        let instances = Set(tasks.map { $0.values[View.userTask.position("processInstanceKey")] })
        return try await Self.rows(tasks.map { $0.values[0] }, in: Array(instances), call)
    }

    private static func rows(_ keys: [ViewValue], in instances: [ViewValue], _ call: Call) async throws -> [ViewRow] {
        guard !keys.isEmpty else { return [] }
        let view = View.taskResult
        let filter = SearchFilter.all([
            .compare(field: view.position("processInstanceKey"), .in, values: instances),
            .compare(field: 0, .in, values: keys),
        ])
        var rows: [ViewRow] = []
        try await call.seeingAll.forEachRow(of: view, filter) { rows.append($0) }
        return rows
    }

    /// Whether a listener has denied the submission, and the task was then completed outside the inbox.
    private static func wasDenied(_ result: ViewRow, of task: ViewRow, _ call: Call) async throws -> Bool {
        let submitted = result.integer("submissionDate", of: .taskResult) ?? 0
        guard submitted != task.integer("completionDate", of: .userTask) else { return false }
        let view = View.job
        let filters = ["processInstanceKey", "elementInstanceKey"].map {
            view.equals($0, task.values[View.userTask.position($0)])
        }
        var isDenied = false
        try await call.seeingAll.forEachRow(of: view, .all(filters)) { job in
            guard job.integer("isDenied", of: view) == 1 else { return }
            if job.integer("creationTime", of: view) ?? 0 >= submitted { isDenied = true }
        }
        return isDenied
    }
}
