import Basics
import Gateway
import HTTPAPI
import Inbox
import JSON
import ProcessEngine
import ProcessesFeature

/// What somebody has submitted for a task: its form as it then looked, or the variables of a task without one.
struct TaskResult {
    let personName: String
    /// Both are nil if there was too much to keep.
    let components: [JSONValue]?
    let variables: JSONObject?

    private init(_ row: ViewRow) {
        let text = row.text("content", of: .taskResult)
        let content = (try? JSONParser.parse(text, limits: JSONLimits(depth: 256)))?.objectValue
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
        var shown = JSONObject()
        if let components { shown.set("components", .array(components.map(Self.withChosenOptions))) }
        if components == nil || !kept.isEmpty { shown.set("variables", .object(kept)) }
        let bytes = JSONValue.object(shown).serialized()
        var content = bytes.count <= SubmitTask.contentLimit ? String(decoding: bytes, as: UTF8.self) : nil
        // A retry must be the same command, although later steps have changed what the form shows.
        if task.text("state", of: .userTask) != "CREATED", let first = try await Self.rows(of: [task], call).first {
            let text = first.text("content", of: .taskResult)
            content = text.isEmpty ? nil : text
        }
        let person = try call.person()
        let name = call.access.map { $0.userName ?? $0.subject } ?? person
        return Command(SubmitTask(key, variables: document, by: person, named: name, content: content))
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
        let completed = tasks.filter { $0.text("state", of: .userTask) == "COMPLETED" }
        let byKey = Dictionary(completed.map { ($0.values[0], $0) }) { first, _ in first }
        let person = try call.person()
        var results: [ViewValue: TaskResult] = [:]
        for row in try await Self.rows(of: completed, call) {
            guard let task = byKey[row.values[0]] else { continue }
            let processID = task.text("processDefinitionId", of: .userTask)
            let readsInstance = call.access?.allows(.readInstance, on: processID) ?? true
            guard readsInstance || row.text("person", of: .taskResult) == person,
                try await !Self.wasDenied(row, of: task, call)
            else { continue }
            results[row.values[0]] = TaskResult(row)
        }
        return results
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
        guard !tasks.isEmpty else { return [] }
        let view = View.taskResult
        let instances = Set(tasks.map { $0.values[View.userTask.position("processInstanceKey")] })
        let filter = SearchFilter.all([
            .compare(field: view.position("processInstanceKey"), .in, values: Array(instances)),
            .compare(field: 0, .in, values: tasks.map { $0.values[0] }),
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
