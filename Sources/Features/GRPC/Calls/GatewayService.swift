import Basics
import Foundation
import JSON
import Protobuf

/// The calls about deployments, messages, decisions and the cluster. Others are in extensions.
struct GatewayService {
    /// More than the route takes, so that it states its own limit; the body for all of them could be huge.
    private static let resourceLimit = 1_000

    let jobsPerStream: Int

    func topology(request: ZeebeEmpty, call: GRPCCall) async throws -> ZeebeCluster {
        try await call.send(.GET, "/v2/topology", bytes: []).decoded()
    }

    func publishMessage(request: ZeebeMessageRequest, call: GRPCCall) async throws -> ZeebePublication {
        try await call.send(.POST, "/v2/messages/publication") { body in
            body.text("name", request.name)
            body.text("correlationKey", request.correlationKey)
            body.member("timeToLive", max(0, request.timeToLive))
            body.text("messageId", request.messageID)
            body.text("tenantId", request.tenantID)
            try body.variables(request.variables)
        }.decoded()
    }

    func broadcastSignal(request: ZeebeSignalRequest, call: GRPCCall) async throws -> ZeebeBroadcast {
        try await call.send(.POST, "/v2/signals/broadcast") { body in
            body.text("signalName", request.signalName)
            body.text("tenantId", request.tenantID)
            try body.variables(request.variables)
        }.decoded()
    }

    func evaluateConditional(request: ZeebeConditionalRequest, call: GRPCCall) async throws
        -> ZeebeConditionalResult
    {
        try await call.send(.POST, "/v2/conditionals/evaluation") { body in
            body.key("processDefinitionKey", request.processDefinitionKey)
            body.text("tenantId", request.tenantID)
            try body.variables(request.variables)
        }.decoded()
    }

    func evaluateDecision(request: ZeebeDecisionRequest, call: GRPCCall) async throws -> ZeebeDecisionResult {
        try await call.send(.POST, "/v2/decision-definitions/evaluation") { body in
            body.text("decisionDefinitionId", request.decisionID)
            if request.decisionID.isEmpty { body.key("decisionDefinitionKey", request.decisionKey) }
            body.text("tenantId", request.tenantID)
            try body.variables(request.variables)
        }.decoded()
    }

    func deleteResource(request: ZeebeDeleteRequest, call: GRPCCall) async throws -> ZeebeDeletion {
        try await call.send(.POST, "/v2/resources/\(request.resourceKey)/deletion") { body in
            body.member("deleteHistory", request.deleteHistory)
        }.decoded()
    }

    func deployResource(request: ZeebeDeployRequest, call: GRPCCall) async throws -> ZeebeDeployment {
        var (form, headers) = (try Self.form(request), call.headers)
        headers.add(name: "Content-Type", value: form.contentType)
        let answer = try await call.send(.POST, "/v2/deployments", headers: headers, bytes: form.finish())
        var deployment: ZeebeDeployment = try answer.decoded()
        // The protocol has no entry for other kinds of files.
        deployment.deployments.removeAll { $0.isEmpty }
        // The route lists requirements before their decisions, but gRPC clients expect a decision to come first.
        for place in deployment.deployments.indices.dropFirst()
        where deployment.deployments[place].decisionDefinition != nil
            && deployment.deployments[place - 1].decisionRequirements != nil
        {
            deployment.deployments.swapAt(place - 1, place)
        }
        return deployment
    }

    func deployProcess(request: ZeebeDeployRequest, call: GRPCCall) async throws -> ZeebeProcessDeployment {
        let deployment = try await self.deployResource(request: request, call: call)
        var response = ZeebeProcessDeployment()
        response.key = deployment.deploymentKey
        response.processes = deployment.deployments.compactMap(\.processDefinition)
        return response
    }

    private static func form(_ request: ZeebeDeployRequest) throws -> MultipartWriter {
        guard request.resources.count <= Self.resourceLimit else {
            let message = "The deployment has too many resources (\(request.resources.count)). Deploy them in parts"
            throw CallError(.invalidArgument, message)
        }
        var form = MultipartWriter(boundary: UUID().uuidString, quoting: .backslash)
        if !request.tenantID.isEmpty { form.add("tenantId", Array(request.tenantID.utf8)) }
        for resource in request.resources {
            guard resource.name.utf8.allSatisfy({ $0 >= 0x20 }) else {
                throw CallError(.invalidArgument, "A resource's name must not have control characters")
            }
            form.add("resources", filename: resource.name, resource.content)
        }
        return form
    }
}
