import Basics
import Gateway
package import HTTPAPI
package import ProcessEngine

enum UserTaskRoutes {
    /// The maximum number of scopes above a task. Models do not nest deeper.
    private static let scopeLimit = 200

    static let changeShape: Shape = [
        "dueDate? followUpDate?": .anyOf([.date, .words([""])]), "candidateUsers? candidateGroups?": [.text],
        "priority?": .integer(in: 0...100),
    ]

    private static let seenShape: Shape = ["dueDate? followUpDate?": .date, "priority": .integer(in: 0...100)]

    static let routes: [Route] = [
        Route.search("/v2/user-tasks/search", .userTask, needs: .login, audit: .userTask),
        Route.row("/v2/user-tasks/{userTaskKey}", .userTask, needs: .login, audit: .userTask),
        Route(
            .PATCH,
            "/v2/user-tasks/{userTaskKey}",
            "Change a user task",
            needs: onTask("UPDATE"),
            audit: .userTask,
            takes: ["changeset?": changeShape.open, "action?": .text, "basedOn?": seenShape],
            note: "With `basedOn`, 409 if the task has another priority or other dates",
            handler: update
        ),
        Route(
            .POST,
            "/v2/user-tasks/{userTaskKey}/assignment",
            "Assign a user task",
            needs: onTask("CLAIM"),
            audit: .userTask.action("ASSIGN"),
            takes: ["assignee": .name, "allowOverride?": .boolean, "action?": .text],
            handler: assign
        ),
        Route(
            .DELETE,
            "/v2/user-tasks/{userTaskKey}/assignee",
            "Unassign a user task",
            needs: onTask("CLAIM"),
            audit: .userTask.action("UNASSIGN"),
            query: ["basedOn?": .text],
            note: "With `basedOn`, 409 unless that is its assignee",
            handler: unassign
        ),
        Route(
            .POST,
            "/v2/user-tasks/{userTaskKey}/completion",
            "Complete a user task",
            needs: onTask("COMPLETE"),
            audit: .userTask.action("COMPLETE"),
            takes: ["variables?": .variables, "action?": .text],
            handler: complete
        ),
        Route(
            .POST,
            "/v2/user-tasks/{userTaskKey}/variables/search",
            "Search variables in all scopes around a user task",
            needs: .login,
            audit: .userTask,
            takes: .search(.userTaskVariable),
            flags: ["truncateValues"],
            gives: .page(.variable),
            handler: searchVariables
        ),
        Route(
            .POST,
            "/v2/user-tasks/{userTaskKey}/effective-variables/search",
            "Search the variables that a user task sees",
            needs: .login,
            audit: .userTask,
            takes: .search(.userTaskVariable),
            flags: ["truncateValues"],
            gives: .page(.variable),
            handler: searchEffectiveVariables
        ),
    ]

    private static func onTask(_ action: String) -> RouteNeed {
        .oneOf([action, "UPDATE"].flatMap { [Permission.process("\($0)_USER_TASK"), Permission.userTask($0)] })
    }

    // MARK: Commands

    @Sendable
    private static func assign(_ call: Call) async throws -> Response {
        let key = try call.key("userTaskKey")
        let body = try call.object()
        let assignee = try body.requiredString("assignee")
        if let gate = call.backend.gate, gate.hasTenants, assignee != call.access?.userName,
            let task = try? await call.existingRow(.userTask, key),
            await gate.isOutsider(assignee, to: task.text("tenantId", of: .userTask))
        {
            throw Problem.invalid(
                "\(Problem.quoted(assignee)) is not in the task's tenant, and would never see it. Choose a member"
            )
        }
        let command = Command.assignUserTask(
            key,
            assignee: assignee,
            allowOverride: try body.bool("allowOverride") ?? true,
            action: try body.string("action")
        )
        return try await call.perform(command)
    }

    @Sendable
    private static func unassign(_ call: Call) async throws -> Response {
        let key = try call.key("userTaskKey")
        let holder = try await call.holder(call.queryText("basedOn"), ofTask: key)
        return try await call.perform(.unassignUserTask(key, from: holder))
    }

    @Sendable
    private static func complete(_ call: Call) async throws -> Response {
        let key = try call.key("userTaskKey")
        let body = try call.object(isRequired: false)
        let command = Command.completeUserTask(key, variables: try body.variables(), action: try body.string("action"))
        return try await call.perform(command)
    }

    @Sendable
    private static func update(_ call: Call) async throws -> Response {
        let key = try call.key("userTaskKey")
        let body = try call.object(isRequired: false)
        // The documentation says that further attributes of the changeset are ignored.
        let change = try body.object("changeset")?.userTaskChange() ?? Command.UserTaskChange()
        let action = try body.string("action")
        guard let seen = try body.object("basedOn") else {
            return try await call.perform(.updateUserTask(key, change, action: action))
        }
        var expected = Command.UserTaskChange()
        expected.dueDate = try seen.dateOrEmpty("dueDate")
        expected.followUpDate = try seen.dateOrEmpty("followUpDate")
        expected.priority = try seen.requiredInteger("priority", in: 0...100) as Int32
        return try await call.perform(Command(ConditionalTaskChange(key, change, action: action, basedOn: expected)))
    }

    // MARK: Queries

    /// The variables of the task's own scope and of all scopes around it.
    @Sendable
    private static func searchVariables(_ call: Call) async throws -> Response {
        let field = View.variable.position("scopeKey")
        let scopes = try await Self.scopes(aroundTask: call)
        return try await call.search(
            .variable,
            schema: .userTaskVariable,
            within: .compare(field: field, .in, values: scopes)
        )
    }

    /// The variables that the task sees. An inner variable shadows outer ones of the same name.
    @Sendable
    private static func searchEffectiveVariables(_ call: Call) async throws -> Response {
        let (scopeField, nameField) = (View.variable.position("scopeKey"), View.variable.position("name"))
        let scopes = try await Self.scopes(aroundTask: call)
        var hidden: Set<ViewValue> = []
        var visible: [SearchFilter] = []
        for (index, scope) in scopes.enumerated() {
            let isInScope = SearchFilter.compare(field: scopeField, .equal, values: [scope])
            let isHidden = SearchFilter.compare(field: nameField, .notIn, values: Array(hidden))
            visible.append(hidden.isEmpty ? isInScope : .all([isInScope, isHidden]))
            // The outermost scope shadows nothing, and has the most variables.
            guard index < scopes.count - 1 else { break }
            try await call.forEachRow(of: .variable, isInScope) { hidden.insert($0.values[nameField]) }
        }
        return try await call.search(.variable, schema: .userTaskVariable, within: .any(visible))
    }

    /// The scopes whose variables a task may see, its own first.
    static func scopes(aroundTask call: Call) async throws -> [ViewValue] {
        let task = try await call.existingRow(.userTask, try call.key("userTaskKey"))
        let scopeField = View.elementInstance.position("elementInstanceScopeKey")
        let instance = task.values[View.userTask.position("processInstanceKey")]
        var scopes = [task.values[View.userTask.position("elementInstanceKey")]]
        while scopes.count < Self.scopeLimit, let scope = scopes.last, scope != instance,
            case .integer(let key) = scope,
            let row = try await call.queries({
                try await $0.row(.elementInstance, key: Key(rawValue: key), consistency: $1)
            })
        {
            let outer = row.values[scopeField]
            if outer == scope || outer == .null { break }
            scopes.append(outer)
        }
        if scopes.last != instance { scopes.append(instance) }
        return scopes
    }
}

extension Call {
    /// The assignee that a client has seen, for a command. Until the command can carry it, this node compares it.
    package func holder(_ seen: String?, ofTask key: Key) async throws -> String? {
        guard seen != nil, await !self.hasFeatureLevel(6) else { return seen }
        let assignee = try await self.existingRow(.userTask, key).text("assignee", of: .userTask)
        do {
            try UserTaskRecord(key: key, assignee: assignee.isEmpty ? nil : assignee).checkIsHeld(by: seen)
        } catch let rejection as Rejection {
            throw Self.rejected(rejection, "ASSIGN_USER_TASK")
        }
        return nil
    }
}

extension RequestObject {
    /// The changes to a user task that a client or listener requests.
    func userTaskChange() throws(Problem) -> Command.UserTaskChange {
        var change = Command.UserTaskChange()
        change.dueDate = try self.dateOrEmpty("dueDate")
        change.followUpDate = try self.dateOrEmpty("followUpDate")
        change.candidateUsers = try self.strings("candidateUsers")
        change.candidateGroups = try self.strings("candidateGroups")
        change.priority = try self.integer("priority", in: 0...100)
        return change
    }

    /// A date-time, or an empty string to clear it.
    fileprivate func dateOrEmpty(_ name: String) throws(Problem) -> String? {
        guard let text = try self.string(name) else { return nil }
        guard text.isEmpty || DateTime.milliseconds(text) != nil else {
            throw .invalid("'\(name)' must be an ISO-8601 date-time or '', not \(Problem.quoted(text))")
        }
        return text
    }
}

extension SearchSchema {
    /// The variables that one user task sees.
    static let userTaskVariable = SearchSchema(.variable, filters: ["name"])
}
