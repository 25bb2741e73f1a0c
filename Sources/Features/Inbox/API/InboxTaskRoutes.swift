import Basics
import Forms
import Gateway
import HTTPAPI
import JSON
import ProcessEngine
import ProcessesFeature

/// Working on a user task through its form. Claims use the routes below `/v2`.
enum InboxTaskRoutes {
    private static let path = "/thalweg/v1/inbox/tasks/{userTaskKey}"
    /// Of a value in the editor of a task without a form.
    fileprivate static let editedBytes = 100_000
    static let toComplete = RouteNeed.oneOf(
        ["COMPLETE", "UPDATE"].flatMap { [Permission.process("\($0)_USER_TASK"), Permission.userTask($0)] }
    )

    static let routes: [Route] = [
        Route(
            .POST,
            path + "/form",
            "Evaluate a task's form with the values entered so far",
            needs: .login,
            audit: RouteAudit.userTask.readOnly,
            takes: FormRequest.shape,
            gives: EvaluatedTaskForm.shape,
            note: "Needs the permission to read the task. `variables` are those of a task without a form. "
                + "Changing those in `readOnly` has no effect, and `expected` lists the only ones that have one. "
                + "`approval` names the values that an approval takes beside its form. "
                + "`shown` is what a completion can be `basedOn`",
            handler: evaluate
        ),
        Route(
            .POST,
            path + "/completion",
            "Check values against a task's form, and complete the task",
            needs: toComplete,
            audit: .userTask.action("COMPLETE"),
            takes: FormRequest.shape.and(["basedOn?": .variables]),
            query: TaskNoteRoutes.personShape,
            note: "With `basedOn`, 409 if a value that the form has `shown` has changed since",
            handler: complete
        ),
        Route(
            .POST,
            path + "/files",
            "Upload a file for a task's form",
            needs: toComplete,
            audit: .resource.action("CREATE"),
            body: .stream,
            takes: FormFiles.uploadShape,
            gives: FormFiles.referenceShape,
            status: 201
        ) { call in
            let task = try await InboxTask(call)
            try task.requireCompletion()
            try task.requireOpen()
            return try await FormFiles(call, tenantID: task.tenantID).upload(to: call.form(ofTask: task.row))
        },
        Route(
            .GET,
            path + "/files",
            "Download an uploaded file for a task's form",
            needs: .login,
            audit: .userTask,
            query: ["documentId": .name, "values?": .text],
            answers: [.other("*/*")],
            note:
                "Needs the permission to read the task. The form must show the file, with the `values` (JSON) entered",
            handler: download
        ),
    ]

    @Sendable
    private static func evaluate(_ call: Call) async throws -> Response {
        let task = try await InboxTask(call)
        try task.requireOpen()
        let answer = try await ExpectedAnswer(of: task.row, call)
        let (resolved, variables, shown) = try await task.contents(for: answer)
        let readOnly = variables.map(\.name).filter { !answer.hasEffect($0) }
        let approval = answer.isApproval ? answer.approvalFields(beside: try await call.form(ofTask: task.row)) : []
        let allowed = AllowedTaskActions(
            claim: task.allows("CLAIM"),
            update: task.allows("UPDATE"),
            complete: task.allows("COMPLETE") && !task.belongsToAnother && !task.row.excludes(call.access)
        )
        return .message(
            EvaluatedTaskForm(
                components: resolved?.components,
                isValid: resolved?.violations.isEmpty ?? true,
                variables: variables,
                shown: shown.json,
                allowed: allowed,
                approval: approval,
                readOnly: readOnly,
                expected: answer.names
            )
        )
    }

    @Sendable
    private static func complete(_ call: Call) async throws -> Response {
        let task = try await InboxTask(call)
        try task.requireCompletion()
        let answer = try await ExpectedAnswer(of: task.row, call)
        try await task.requireUnchanged(for: answer)
        let values = try FormRequest.values(of: call)
        let form = try await task.form()
        let submitted = try await form?.submission()
        var variables = submitted?.variables ?? values
        // What is kept beside the form: an approval means little without the values that were approved.
        var kept = JSONObject()
        if form == nil, answer.showsOnlyLocals { kept = try await task.variables(for: answer) }
        let beside = form == nil ? Array(values.keys) : answer.approvalFields(beside: form?.form)
        for name in beside {
            guard let value = values[name] else { continue }
            variables.set(name, value)
            kept.set(name, value)
        }
        try answer.check(variables)
        return try await call.perform(
            TaskResult.submission(
                of: task.row,
                variables: variables,
                components: submitted?.components,
                kept: kept,
                call
            )
        )
    }

    @Sendable
    private static func download(_ call: Call) async throws -> Response {
        let task = try await InboxTask(call)
        guard let id = call.queryText("documentId") else { throw Problem.invalid("The query needs a 'documentId'") }
        let submitted = try await TaskResult.visible(of: [task.row], call).first?.value.components ?? []
        if JSONValue.array(submitted).refers(to: id) {
            return try await FormFiles(call, tenantID: task.tenantID).download(id)
        }
        try task.requireOpen()
        let entered = try call.queryText("values").map { try FormRequest.values(Array($0.utf8)) } ?? JSONObject()
        guard try await task.form()?.shows(file: id, entered: entered) == true else {
            throw Problem.notFound("The task's form shows no file \(Problem.quoted(id))")
        }
        return try await FormFiles(call, tenantID: task.tenantID).download(id)
    }
}

/// The user task in the path, which the caller may read.
private struct InboxTask {
    let call: Call
    let key: Key
    let row: ViewRow

    init(_ call: Call) async throws {
        let key = try call.key("userTaskKey")
        (self.call, self.key) = (call, key)
        self.row = try await call.existingRow(.userTask, key)
    }

    var tenantID: String { self.text("tenantId") ?? defaultTenantID }
    var processID: String { self.text("processDefinitionId") ?? "" }

    /// Whether the caller has to leave it to its assignee.
    var belongsToAnother: Bool {
        guard self.text("assignee") != nil else { return false }
        return self.call.access?.isAssignee(of: self.row.peopleOfTask) != true && !self.allows("UPDATE")
    }

    func text(_ field: String) -> String? {
        let text = self.row.text(field, of: .userTask)
        return text.isEmpty ? nil : text
    }

    func allows(_ action: String) -> Bool {
        self.call.access?.allows(action, on: self.row.peopleOfTask, of: self.processID) ?? true
    }

    /// The form of an ended task would show what later steps have set.
    func requireOpen() throws {
        guard ["COMPLETED", "CANCELED"].contains(self.text("state")) else { return }
        throw Problem.notFound("User task \(self.key) has ended")
    }

    func requireCompletion() throws {
        if !self.allows("COMPLETE") {
            try self.call.authorize { try $0.require(.process("COMPLETE_USER_TASK"), on: self.processID) }
        }
        guard self.belongsToAnother else { return }
        throw Problem(
            status: 409,
            title: "INVALID_STATE",
            detail:
                "The task is assigned to \(Problem.quoted(self.text("assignee") ?? "")), who must give it back first"
        )
    }

    /// A form reads all variables, and reveals those that its author chose to show.
    func form() async throws -> FormRequest? {
        guard let form = try await self.call.form(ofTask: self.row) else { return nil }
        let variables = try await self.call.seeingAll.taskVariables()
        let seed = UInt64(truncatingIfNeeded: self.key.rawValue)
        return FormRequest(call: self.call, form: form, tenantID: self.tenantID, variables: variables, seed: seed)
    }

    /// Without a form, nothing says which of the instance's variables are meant for a task worker.
    func variables(for answer: ExpectedAnswer) async throws -> JSONObject {
        let readsInstance = self.call.access?.allows(.readInstance, on: self.processID) ?? true
        var variables = try await self.call.seeingAll.taskVariables(isLocal: !readsInstance || answer.showsOnlyLocals)
        // The bundle compiler's own.
        for name in variables.keys where answer.isApproval && name.hasPrefix("_") { variables.remove(name) }
        return variables
    }

    /// The form with the request's values, or else the variables to edit.
    func contents(for answer: ExpectedAnswer) async throws -> (
        form: ResolvedForm?, variables: [EditedTaskVariable], shown: ShownValues
    ) {
        let values = try FormRequest.values(of: self.call)
        if let form = try await self.form() {
            let resolved = try await form.resolve(values)
            return (resolved, [], try await form.shown(in: resolved, entered: values))
        }
        let members = try await self.variables(for: answer).members
        var shown = JSONObject()
        let variables = members.sorted { $0.key < $1.key }.map { member in
            let bytes = member.value.serialized()
            let text = bytes.count > InboxTaskRoutes.editedBytes ? nil : String(decoding: bytes, as: UTF8.self)
            if let text { shown.set(member.key, .string(text)) }
            return EditedTaskVariable(name: member.key, text: text)
        }
        return (nil, variables, ShownValues(.object(shown)))
    }

    /// Refuses a request whose user has not seen the present values.
    func requireUnchanged(for answer: ExpectedAnswer) async throws {
        guard let bytes = try self.call.object(isRequired: false).json("basedOn") else { return }
        guard let seen = try? JSONParser.parse(bytes), seen.objectValue != nil else {
            throw Problem.invalid("'basedOn' must be an object: the 'shown' of the task's form")
        }
        // Comparing with an ended task would tell what later steps have set. The command refuses it.
        guard (try? self.requireOpen()) != nil else { return }
        guard let place = try await self.contents(for: answer).shown.firstChange(since: ShownValues(seen)) else {
            return
        }
        throw Problem(
            status: 409,
            title: "INVALID_STATE",
            detail: "\(Problem.quoted(place)) was changed meanwhile. Look at the task, and complete it again"
        )
    }
}
