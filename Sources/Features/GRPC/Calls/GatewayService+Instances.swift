import Basics
import HTTPAPI
import JSON
import ProcessEngine
import Protobuf

/// The calls about process instances.
extension GatewayService {
    func createProcessInstance(request: ZeebeCreateRequest, call: GRPCCall) async throws -> ZeebeInstance {
        let answer = try await call.send(.POST, "/v2/process-instances") { try Self.write(request, to: &$0) }
        let created = try Self.instance(in: answer)
        var instance = ZeebeInstance()
        instance.processDefinitionKey = created.definitionKey.rawValue
        instance.processDefinitionID = created.processID
        instance.version = created.version
        instance.processInstanceKey = created.processInstanceKey.rawValue
        instance.tenantID = created.tenantID
        instance.tags = created.tags
        instance.businessID = created.businessID ?? ""
        return instance
    }

    func createProcessInstanceWithResult(request: ZeebeAwaitRequest, call: GRPCCall) async throws
        -> ZeebeInstanceResult
    {
        let answer = try await call.send(.POST, "/v2/process-instances") { body in
            try Self.write(request.request ?? ZeebeCreateRequest(), to: &body)
            body.member("awaitCompletion", true)
            body.member("requestTimeout", max(0, request.requestTimeout))
            body.texts("fetchVariables", request.fetchVariables)
        }
        let created = try Self.instance(in: answer)
        var result = ZeebeInstanceResult()
        result.processDefinitionKey = created.definitionKey.rawValue
        result.processDefinitionID = created.processID
        result.version = created.version
        result.processInstanceKey = created.processInstanceKey.rawValue
        result.variables = call.text(of: created.variables ?? VariableDocument())
        result.tenantID = created.tenantID
        result.tags = created.tags
        result.businessID = created.businessID ?? ""
        return result
    }

    private static func write(_ request: ZeebeCreateRequest, to body: inout JSONWriter) throws {
        body.text("processDefinitionId", request.processDefinitionID)
        if request.processDefinitionID.isEmpty { body.key("processDefinitionKey", request.processDefinitionKey) }
        if request.version > 0 { body.member("processDefinitionVersion", request.version) }
        body.text("tenantId", request.tenantID)
        body.text("businessId", request.businessID)
        body.texts("tags", request.tags)
        try body.variables(request.variables)
        if !request.startInstructions.isEmpty {
            body.objects("startInstructions", request.startInstructions) { $0.text("elementId", $1.elementID) }
        }
        if !request.runtimeInstructions.isEmpty {
            body.objects("runtimeInstructions", request.runtimeInstructions) {
                $0.text("afterElementId", $1.terminateAfter?.elementID ?? "")
            }
        }
    }

    private static func instance(in answer: RouteAnswer) throws(CallError) -> Answer.InstanceCreated {
        guard let instance = answer.result?.createdInstance else {
            throw CallError(Call.unexpectedAnswer(Command.CreateInstance.name))
        }
        return instance
    }

    func cancelProcessInstance(request: ZeebeKeyRequest, call: GRPCCall) async throws -> ZeebeEmpty {
        try await call.send(.POST, "/v2/process-instances/\(request.key)/cancellation")
        return ZeebeEmpty()
    }

    func modifyProcessInstance(request: ZeebeModifyRequest, call: GRPCCall) async throws -> ZeebeEmpty {
        try request.refuseUnknownFields(of: "The modification")
        try await call.send(.POST, "/v2/process-instances/\(request.processInstanceKey)/modification") { body in
            try body.objects("activateInstructions", request.activateInstructions) { body, activation in
                body.text("elementId", activation.elementID)
                body.key("ancestorElementInstanceKey", activation.ancestorElementInstanceKey)
                try Self.write(activation.variableInstructions, to: &body)
            }
            try body.objects("moveInstructions", request.moveInstructions) { try Self.write($1, to: &$0) }
            try body.objects("terminateInstructions", request.terminateInstructions) { body, termination in
                try termination.refuseUnknownFields(of: "The modification")
                body.key("elementInstanceKey", termination.elementInstanceKey)
                body.text("elementId", termination.elementID)
            }
        }
        return ZeebeEmpty()
    }

    private static func write(_ move: ZeebeModifyRequest.Move, to body: inout JSONWriter) throws {
        try move.refuseUnknownFields(of: "The modification")
        body.object("sourceElementInstruction") {
            $0.key("sourceElementInstanceKey", move.sourceElementInstanceKey)
            $0.text("sourceElementId", move.sourceElementID)
        }
        body.text("targetElementId", move.targetElementID)
        try Self.write(move.variableInstructions, to: &body)
        let ways = [
            ("direct", move.ancestorElementInstanceKey > 0), ("inferred", move.infersAncestor),
            ("sourceParent", move.usesSourceParent),
        ].filter(\.1)
        guard ways.count <= 1 else {
            throw CallError(.invalidArgument, "A move chooses its ancestor in several ways. Keep one")
        }
        guard let way = ways.first else { return }
        body.object("ancestorScopeInstruction") {
            $0.text("ancestorScopeType", way.0)
            $0.key("ancestorElementInstanceKey", move.ancestorElementInstanceKey)
        }
    }

    private static func write(_ scopes: [ZeebeModifyRequest.Variables], to body: inout JSONWriter) throws {
        try body.objects("variableInstructions", scopes) { body, scope in
            body.text("scopeId", scope.scopeID)
            try body.variables(scope.variables)
        }
    }

    func migrateProcessInstance(request: ZeebeMigrateRequest, call: GRPCCall) async throws -> ZeebeEmpty {
        let plan = request.plan ?? ZeebeMigrateRequest.Plan()
        try await call.send(.POST, "/v2/process-instances/\(request.processInstanceKey)/migration") { body in
            body.key("targetProcessDefinitionKey", plan.targetProcessDefinitionKey)
            body.objects("mappingInstructions", plan.mappingInstructions) { body, mapping in
                body.text("sourceElementId", mapping.sourceElementID)
                body.text("targetElementId", mapping.targetElementID)
            }
        }
        return ZeebeEmpty()
    }

    func setVariables(request: ZeebeSetVariablesRequest, call: GRPCCall) async throws -> ZeebeVariablesUpdate {
        let path = "/v2/element-instances/\(request.elementInstanceKey)/variables?withKey=true"
        return try await call.send(.PUT, path) { body in
            body.member("local", request.local)
            try body.variables(request.variables)
        }.decoded()
    }

    func resolveIncident(request: ZeebeKeyRequest, call: GRPCCall) async throws -> ZeebeEmpty {
        try await call.send(.POST, "/v2/incidents/\(request.key)/resolution")
        return ZeebeEmpty()
    }
}
