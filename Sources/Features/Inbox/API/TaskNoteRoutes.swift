import Basics
import Gateway
import HTTPAPI
import Identity
import IdentityFeature
import Inbox
import JSON
import ProcessEngine
import ProcessesFeature

/// Drafts and delegations, which belong to one person and one task.
enum TaskNoteRoutes {
    static let personShape: Shape = ["person?": .text]

    private static let path = "/thalweg/v1/inbox/tasks/{userTaskKey}"
    private static let personNote = "On a server without login, `person` says who is acting"
    private static let toUpdate = RouteNeed.oneOf([.process("UPDATE_USER_TASK"), .userTask("UPDATE")])

    static let routes: [Route] = [
        Route(
            .GET,
            path + "/draft",
            "Get the caller's draft for a task",
            needs: .login,
            audit: .userTask,
            query: personShape,
            gives: ShownTaskDraft.shape,
            note: "Needs the permission to read the task. " + personNote,
            handler: draft
        ),
        Route(
            .PUT,
            path + "/draft",
            "Store the caller's draft for a task, or remove it",
            needs: InboxTaskRoutes.toComplete,
            audit: RouteAudit.userTask.readOnly,
            takes: FormRequest.shape,
            query: personShape.and(["basedOn?": .key]),
            answers: [.done, .json(SavedTaskDraft.shape)],
            note: "Without `values`, the draft is removed. With `basedOn`, it gives the new `version`, or 409 if the "
                + "draft has another one. " + personNote,
            handler: save
        ),
        Route(
            .POST,
            path + "/delegation",
            "Assign a task to somebody else, so that it can be taken back",
            needs: toUpdate,
            audit: .userTask.action("ASSIGN"),
            takes: TaskDelegationRequest.shape,
            query: personShape,
            note: "A name that has no account and no task is refused as `UNKNOWN_ASSIGNEE`, unless `allowUnknown`. "
                + "With `basedOn`, 409 unless that is its assignee, or is empty and it has none. "
                + personNote,
            handler: delegate
        ),
        Route(
            .DELETE,
            path + "/delegation",
            "Take back a task that the caller has delegated",
            needs: toUpdate,
            audit: .userTask.action("ASSIGN"),
            query: personShape,
            note: personNote
        ) { call in
            let person = try call.access.map { $0.userName ?? $0.subject } ?? call.person()
            guard !person.isEmpty else { throw Problem.invalid("The query needs the 'person' who takes the task") }
            return try await call.perform(Command(TakeBackTask(try call.key("userTaskKey"), by: person)))
        },
    ]

    @Sendable
    private static func draft(_ call: Call) async throws -> Response {
        let (task, view) = (try await call.existingRow(.userTask, try call.key("userTaskKey")), View.taskNote)
        let filter = SearchFilter.all([
            view.equals("elementInstanceKey", task.values[View.userTask.position("elementInstanceKey")]),
            view.equals("person", .text(try call.person())),
        ])
        let note = try await call.seeingAll.page(SearchRequest(view: view, filter: filter, limit: 1)).rows.first
        let text = note?.text("draft", of: view) ?? ""
        let values = text.isEmpty ? JSONValue?.none : try JSONParser.parse(text)
        return .message(ShownTaskDraft(values: values, version: version(of: text)))
    }

    @Sendable
    private static func save(_ call: Call) async throws -> Response {
        let values = try FormRequest.values(of: call)
        let bytes = JSONValue.object(values).serialized()
        guard bytes.count <= SaveTaskDraft.byteLimit else {
            throw Problem.invalid("A draft can have at most \(SaveTaskDraft.byteLimit >> 20) MiB. Attach long texts")
        }
        let draft = values.isEmpty ? nil : String(decoding: bytes, as: UTF8.self)
        let basedOn = try call.queryText("basedOn").map { try Call.key($0, name: "basedOn").rawValue }
        let command = SaveTaskDraft(draft, of: try call.key("userTaskKey"), by: try call.person(), basedOn: basedOn)
        let done = try await call.perform(Command(command))
        return basedOn == nil ? done : .message(SavedTaskDraft(version: version(of: draft)))
    }

    private static func version(of draft: String?) -> Key { Key(SaveTaskDraft.version(of: draft)) }

    @Sendable
    private static func delegate(_ call: Call) async throws -> Response {
        let (key, body) = (try call.key("userTaskKey"), try call.message(TaskDelegationRequest.self))
        let name = body.assignee
        let task = try await call.existingRow(.userTask, key)
        if !body.allowsUnknown, try await !isKnown(name, beside: task, call) {
            let place = call.backend.gate?.hasTenants == true ? " in the task's tenant" : ""
            throw Problem(
                status: 409,
                title: "UNKNOWN_ASSIGNEE",
                detail: "Nobody named \(Problem.quoted(name)) is known\(place). Correct the name, or set 'allowUnknown'"
            )
        }
        let holder = try await call.holder(body.basedOn, ofTask: key)
        return try await call.perform(Command(DelegateTask(key, from: try call.person(), to: name, heldBy: holder)))
    }

    /// People who have never logged in, and all on a server without login, are known only by their tasks.
    private static func isKnown(_ name: String, beside task: ViewRow, _ call: Call) async throws -> Bool {
        let view = View.userTask
        if await call.backend.gate?.isOutsider(name, to: task.text("tenantId", of: view)) == true { return false }
        if call.access != nil, try await !call.identityRegistry().contacts(named: name).isEmpty { return true }
        let names = SearchFilter.any([
            .all([view.equals("assignee", .text(name)), view.equals("state", .text("COMPLETED"))]),
            .element(field: view.position("candidateUsers"), values: [.text(name)]),
        ])
        let filter = SearchFilter.all([view.equals("tenantId", task.values[view.position("tenantId")]), names])
        return try await !call.seeingAll.page(SearchRequest(view: view, filter: filter, limit: 1)).rows.isEmpty
    }
}

extension Call {
    /// The caller's `personID`. Without login that is whoever the query names, and may be empty.
    func person() throws(Problem) -> String {
        if let access { return access.personID }
        let name = self.queryText("person") ?? ""
        guard name.utf8.count <= 256 else { throw .invalid("The 'person' is longer than 256 bytes. Shorten it") }
        return name
    }
}
