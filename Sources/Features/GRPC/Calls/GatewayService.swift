import Encodings
import Foundation
import GRPCCore
import GRPCMessages
import JSON
import HTTPMessages
import SwiftProtobuf

/// The calls about deployments, messages, decisions and the cluster. Others are in extensions.
struct GatewayService: ZeebeGateway.SimpleServiceProtocol {
    /// More than the route takes, so that it states its own limit; the body for all of them could be huge.
    private static let resourceLimit = 1_000

    let jobsPerStream: Int

    func topology(request: ZeebeEmpty, context: ServerContext) async throws -> ZeebeCluster {
        try await context.call.send(.GET, "/v2/topology", bytes: []).decoded()
    }

    func publishMessage(request: ZeebeMessageRequest, context: ServerContext) async throws -> ZeebePublication {
        try await context.call.send(.POST, "/v2/messages/publication") { body in
            body.text("name", request.name)
            body.text("correlationKey", request.correlationKey)
            body.member("timeToLive", max(0, request.timeToLive))
            body.text("messageId", request.messageID)
            body.text("tenantId", request.tenantID)
            try body.variables(request.variables)
        }.decoded()
    }

    func broadcastSignal(request: ZeebeSignalRequest, context: ServerContext) async throws -> ZeebeBroadcast {
        try await context.call.send(.POST, "/v2/signals/broadcast") { body in
            body.text("signalName", request.signalName)
            body.text("tenantId", request.tenantID)
            try body.variables(request.variables)
        }.decoded()
    }

    func evaluateConditional(request: ZeebeConditionalRequest, context: ServerContext) async throws
        -> ZeebeConditionalResult
    {
        try await context.call.send(.POST, "/v2/conditionals/evaluation") { body in
            body.key("processDefinitionKey", request.processDefinitionKey)
            body.text("tenantId", request.tenantID)
            try body.variables(request.variables)
        }.decoded()
    }

    func evaluateDecision(request: ZeebeDecisionRequest, context: ServerContext) async throws -> ZeebeDecisionResult {
        try await context.call.send(.POST, "/v2/decision-definitions/evaluation") { body in
            body.text("decisionDefinitionId", request.decisionID)
            if request.decisionID.isEmpty { body.key("decisionDefinitionKey", request.decisionKey) }
            body.text("tenantId", request.tenantID)
            try body.variables(request.variables)
        }.decoded()
    }

    func deleteResource(request: ZeebeKeyRequest, context: ServerContext) async throws -> ZeebeEmpty {
        try await context.call.send(.POST, "/v2/resources/\(request.key)/deletion")
        return ZeebeEmpty()
    }

    func deployResource(request: ZeebeDeployRequest, context: ServerContext) async throws -> ZeebeDeployment {
        var (form, headers) = (try Self.form(request), context.call.headers)
        headers.add(name: "Content-Type", value: form.contentType)
        let answer = try await context.call.send(.POST, "/v2/deployments", headers: headers, bytes: form.finish())
        var deployment: ZeebeDeployment = try answer.decoded()
        // The protocol has no entry for other kinds of files.
        deployment.deployments.removeAll { $0 == ZeebeDeployment.Item() }
        return deployment
    }

    func deployProcess(request: ZeebeDeployRequest, context: ServerContext) async throws -> ZeebeProcessDeployment {
        let deployment = try await self.deployResource(request: request, context: context)
        var response = ZeebeProcessDeployment()
        response.key = deployment.deploymentKey
        response.processes = deployment.deployments.filter(\.hasProcessDefinition).map(\.processDefinition)
        return response
    }

    private static func form(_ request: ZeebeDeployRequest) throws -> MultipartWriter {
        guard request.resources.count <= Self.resourceLimit else {
            let message = "The deployment has too many resources (\(request.resources.count)). Deploy them in parts"
            throw RPCError(code: .invalidArgument, message: message)
        }
        var form = MultipartWriter(boundary: UUID().uuidString, quoting: .backslash)
        if !request.tenantID.isEmpty { form.add("tenantId", Array(request.tenantID.utf8)) }
        for resource in request.resources {
            guard resource.name.utf8.allSatisfy({ $0 >= 0x20 }) else {
                throw RPCError(code: .invalidArgument, message: "A resource's name must not have control characters")
            }
            form.add("resources", filename: resource.name, Array(resource.content))
        }
        return form
    }
}

extension MethodDescriptor {
    /// Whether a call may wait for long. Others need no timer for their deadline, since commands are never abandoned.
    var mayWait: Bool { self.type != .unary || self == ZeebeGateway.Method.CreateProcessInstanceWithResult.descriptor }
}
