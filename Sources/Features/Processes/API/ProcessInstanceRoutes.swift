import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

enum ProcessInstanceRoutes {
    private static let instructionLimit = 100

    private static let creationShape: Shape = [
        "processDefinitionId? businessId?": .name, "processDefinitionVersion?": .integer(in: -1...Int64(Int32.max)),
        "processDefinitionKey?": .key, "variables?": .variables, "tenantId?": .tenant,
        "startInstructions?": [["elementId": .name]],
        "runtimeInstructions?": [["type?": .words(["TERMINATE_PROCESS_INSTANCE"]), "afterElementId": .name]],
        "awaitCompletion?": .boolean, "fetchVariables?": [.text], "requestTimeout?": .integer(from: 0), "tags?": [.tag],
    ]

    static let routes: [Route] = [
        Route(
            .POST,
            "/v2/process-instances",
            "Start an instance, by either the id or the key of its definition",
            needs: .oneOf([.createInstance]),
            audit: .processInstance.action("CREATE"),
            takes: creationShape.and(.operationReference),
            gives: [
                "processDefinitionId tenantId": .text, "processDefinitionVersion": .integer, "variables": .variables,
                "processDefinitionKey processInstanceKey": .key, "tags": [.text], "businessId": .text.orNull,
            ],
            handler: create
        ),
        Route.search("/v2/process-instances/search", .processInstance, needs: .login, audit: .processInstance),
        Route.row(
            "/v2/process-instances/{processInstanceKey}",
            .processInstance,
            needs: .login,
            audit: .processInstance
        ),
        Route(
            .POST,
            "/v2/process-instances/{processInstanceKey}/cancellation",
            "Cancel an instance",
            needs: .oneOf([.cancelInstance]),
            audit: .processInstance.action("CANCEL"),
            takes: Shape.operationReference,
            handler: cancel
        ),
        Route(
            .POST,
            "/v2/process-instances/{processInstanceKey}/incidents/search",
            "Search incidents of an instance and of what it called",
            needs: .login,
            audit: .processInstance,
            takes: .search(.of(.incident)),
            gives: .page(.incident),
            handler: searchIncidents
        ),
    ]

    // MARK: Creation

    @Sendable
    private static func create(_ call: Call) async throws -> Response {
        let call = try await call.forJob(ofKind: "start")
        let body = try call.object()
        try body.checkOperationReference()
        var command = Command.CreateInstance(definition: try Self.definition(body))
        command.variables = try body.variables()
        command.tenantID = try body.tenantID()
        command.tags = try body.tags()
        command.businessID = try body.businessID()
        if body.has("startInstructions") {
            let instructions = try body.objects("startInstructions", limit: Self.instructionLimit)
            command.startElementIDs = try (instructions ?? []).map { try $0.requiredString("elementId") }
        }
        if body.has("runtimeInstructions") { command.lastElementIDs = try Self.lastElementIDs(body) }
        Self.noteInstructions(of: command, in: call.note)
        let fetchVariables = try body.strings("fetchVariables") ?? []
        let requestTimeout = try body.integer("requestTimeout", in: 0...Int64.max) ?? 0
        let isAwaited = try body.bool("awaitCompletion") ?? false
        try await call.checkQuota(of: command.tenantID, startsInstance: true)
        guard isAwaited else { return try Self.response(await call.submit(.createInstance(command)), to: call) }
        command.awaitedResult = AwaitedResult(fetchVariables: fetchVariables)
        var options = try call.options()
        if requestTimeout > 0 { options.timeout = min(.milliseconds(requestTimeout), call.limits.longestWait) }
        let answer = try await call.submitWaiting(.createInstance(command), options: options)
        // The creator gets the result without needing permission to read instances.
        return try Self.response(await call.seeingAll.awaited(command, answer), to: call)
    }

    private static func noteInstructions(of command: Command.CreateInstance, in note: AuditNote?) {
        guard let note, !command.startElementIDs.isEmpty || !command.lastElementIDs.isEmpty else { return }
        let parts = [("startInstructions", command.startElementIDs), ("runtimeInstructions", command.lastElementIDs)]
            .filter { !$0.1.isEmpty }.map { "\($0.0): \($0.1.joined(separator: ", "))" }
        note.set(description: parts.joined(separator: "; "))
    }

    private static func lastElementIDs(_ body: RequestObject) throws -> [String] {
        let known = "TERMINATE_PROCESS_INSTANCE"
        let instructions = try body.objects("runtimeInstructions", limit: Self.instructionLimit)
        return try (instructions ?? []).map { instruction in
            if let type = try instruction.string("type"), type.uppercased() != known {
                throw Problem.invalid("\(Problem.quoted(type)) is not supported as runtime instruction. Use '\(known)'")
            }
            return try instruction.requiredString("afterElementId")
        }
    }

    private static func definition(_ body: RequestObject) throws(Problem) -> DefinitionReference {
        let key = try body.key("processDefinitionKey")
        guard body.has("processDefinitionId") != (key != nil) else {
            throw .invalid(
                "Give either 'processDefinitionId' or 'processDefinitionKey'. The request has "
                    + (key == nil ? "neither" : "both")
            )
        }
        let version = try body.integer("processDefinitionVersion", in: -1...Int32.max) ?? -1
        // A key names a version already; the documentation says that another one beside it is ignored.
        if let key { return .key(key) }
        guard version != 0 else {
            throw .invalid("'processDefinitionVersion' must be -1 (the latest) or a version from 1, not 0")
        }
        return .processID(try body.requiredString("processDefinitionId"), version: version == -1 ? nil : version)
    }

    private static func response(_ answer: Answer, to call: Call) throws(Problem) -> Response {
        guard let instance = answer.createdInstance else {
            throw Call.unexpectedAnswer(Command.CreateInstance.name)
        }
        call.note?.set(created: instance.processInstanceKey, tenantID: instance.tenantID)
        if let response = call.handOver(answer) { return response }
        var writer = JSONWriter(capacity: 512)
        writer.beginObject()
        writer.member("processDefinitionId", instance.processID)
        writer.member("processDefinitionVersion", instance.version)
        writer.member("tenantId", instance.tenantID)
        writer.key("variables")
        writer.variables(instance.variables ?? VariableDocument())
        writer.keyMember("processDefinitionKey", instance.definitionKey)
        writer.keyMember("processInstanceKey", instance.processInstanceKey)
        writer.stringsMember("tags", instance.tags)
        writer.optionalMember("businessId", instance.businessID)
        writer.endObject()
        return .json(writer)
    }

    // MARK: Other operations

    @Sendable
    private static func cancel(_ call: Call) async throws -> Response {
        let key = try call.key("processInstanceKey")
        try call.object(isRequired: false).checkOperationReference()
        return try await call.perform(.cancelInstance(key))
    }

    /// Incidents of the instance and of those it called, directly or through others.
    @Sendable
    private static func searchIncidents(_ call: Call) async throws -> Response {
        let key = try call.key("processInstanceKey")
        let row = try await call.existingRow(.processInstance, key)
        let root = row.values[View.processInstance.position("rootProcessInstanceKey")]
        return try await call.search(.incident, within: .incidents(inside: key, root: root))
    }
}

extension SearchFilter {
    /// Incidents of an element or process instance, its children and the instances that they called.
    /// - Parameter root: the key of the root instance, which narrows the search.
    static func incidents(inside key: Key, root: ViewValue) -> SearchFilter {
        let field = View.incident.position("rootProcessInstanceKey")
        let isOfRoot = SearchFilter.compare(field: field, .equal, values: [root])
        return root == .key(key) ? isOfRoot : .all([isOfRoot, .inside(key)])
    }
}
