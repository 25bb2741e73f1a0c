import Foundation
import GRPCMessages
import JSON
import NIOHTTP1
import SwiftProtobuf

/// The calls about deployments, messages, decisions and the cluster. Others are in extensions.
struct GatewayService {
    static let name = "gateway_protocol.Gateway"
    /// More than the route takes, so that it states its own limit; the body for all of them could be huge.
    private static let resourceLimit = 1_000

    let jobsPerStream: Int

    var methods: [String: GRPCMethod] {
        [
            "ActivateJobs": .streaming(self.activateJobs),
            "StreamActivatedJobs": .streaming(self.streamActivatedJobs),
            "CompleteJob": .unary(self.completeJob),
            "FailJob": .unary(self.failJob),
            "ThrowError": .unary(self.throwError),
            "UpdateJobRetries": .unary(self.updateJobRetries),
            "UpdateJobTimeout": .unary(self.updateJobTimeout),
            "CreateProcessInstance": .unary(self.createProcessInstance),
            "CreateProcessInstanceWithResult": .unary(self.createProcessInstanceWithResult, mayWait: true),
            "CancelProcessInstance": .unary(self.cancelProcessInstance),
            "ModifyProcessInstance": .unary(self.modifyProcessInstance),
            "MigrateProcessInstance": .unary(self.migrateProcessInstance),
            "SetVariables": .unary(self.setVariables),
            "ResolveIncident": .unary(self.resolveIncident),
            "PublishMessage": .unary(self.publishMessage),
            "BroadcastSignal": .unary(self.broadcastSignal),
            "EvaluateConditional": .unary(self.evaluateConditional),
            "EvaluateDecision": .unary(self.evaluateDecision),
            "DeployResource": .unary(self.deployResource),
            "DeployProcess": .unary(self.deployProcess),
            "DeleteResource": .unary(self.deleteResource),
            "Topology": .unary(self.topology),
        ]
    }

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

    func deleteResource(request: ZeebeKeyRequest, call: GRPCCall) async throws -> ZeebeEmpty {
        try await call.send(.POST, "/v2/resources/\(request.key)/deletion")
        return ZeebeEmpty()
    }

    func deployResource(request: ZeebeDeployRequest, call: GRPCCall) async throws -> ZeebeDeployment {
        let boundary = UUID().uuidString
        var headers = call.headers
        headers.add(name: "Content-Type", value: "multipart/form-data; boundary=\(boundary)")
        let body = try Self.multipartBody(request, boundary: boundary)
        let answer = try await call.send(.POST, "/v2/deployments", headers: headers, bytes: body)
        var deployment: ZeebeDeployment = try answer.decoded()
        // The protocol has no entry for other kinds of files.
        deployment.deployments.removeAll { $0 == ZeebeDeployment.Item() }
        return deployment
    }

    func deployProcess(request: ZeebeDeployRequest, call: GRPCCall) async throws -> ZeebeProcessDeployment {
        let deployment = try await self.deployResource(request: request, call: call)
        var response = ZeebeProcessDeployment()
        response.key = deployment.deploymentKey
        response.processes = deployment.deployments.filter(\.hasProcessDefinition).map(\.processDefinition)
        return response
    }

    private static func multipartBody(_ request: ZeebeDeployRequest, boundary: String) throws -> [UInt8] {
        guard request.resources.count <= Self.resourceLimit else {
            let message = "The deployment has too many resources (\(request.resources.count)). Deploy them in parts"
            throw GRPCStatus(code: .invalidArgument, message: message)
        }
        var body: [UInt8] = []
        func add(_ parameters: String, _ content: some Sequence<UInt8>) {
            body += "--\(boundary)\r\nContent-Disposition: form-data; \(parameters)\r\n\r\n".utf8
            body += content
            body += "\r\n".utf8
        }
        if !request.tenantID.isEmpty { add("name=tenantId", request.tenantID.utf8) }
        for resource in request.resources {
            guard resource.name.utf8.allSatisfy({ $0 >= 0x20 }) else {
                throw GRPCStatus(code: .invalidArgument, message: "A resource's name must not have control characters")
            }
            let name = resource.name.unicodeScalars.map { $0 == "\"" || $0 == "\\" ? "\\\($0)" : String($0) }.joined()
            add("name=resources; filename=\"\(name)\"", resource.content)
        }
        return body + "--\(boundary)--\r\n".utf8
    }
}
