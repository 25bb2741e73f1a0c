import Protobuf

/// A method that is served: how its request is decoded, and which function answers it.
struct ServedMethod: Sendable {
    let path: String
    /// Whether a call may wait for long. Others need no timer for their deadline, since commands are never abandoned.
    let mayWait: Bool
    let run: @Sendable (_ request: [UInt8], GRPCCall) async throws -> Void

    /// Every method of the `.proto` files, by its path.
    static func table(jobsPerStream: Int) -> [String: ServedMethod] {
        let gateway = GatewayService(jobsPerStream: jobsPerStream)
        let health = HealthService()
        let methods = [
            Self(ZeebeGateway.activateJobs, gateway.activateJobs),
            Self(ZeebeGateway.streamActivatedJobs, gateway.streamActivatedJobs),
            Self(ZeebeGateway.completeJob, gateway.completeJob),
            Self(ZeebeGateway.failJob, gateway.failJob),
            Self(ZeebeGateway.throwError, gateway.throwError),
            Self(ZeebeGateway.updateJobRetries, gateway.updateJobRetries),
            Self(ZeebeGateway.updateJobTimeout, gateway.updateJobTimeout),
            Self(ZeebeGateway.createProcessInstance, gateway.createProcessInstance),
            Self(ZeebeGateway.createProcessInstanceWithResult, gateway.createProcessInstanceWithResult, mayWait: true),
            Self(ZeebeGateway.cancelProcessInstance, gateway.cancelProcessInstance),
            Self(ZeebeGateway.modifyProcessInstance, gateway.modifyProcessInstance),
            Self(ZeebeGateway.migrateProcessInstance, gateway.migrateProcessInstance),
            Self(ZeebeGateway.setVariables, gateway.setVariables),
            Self(ZeebeGateway.resolveIncident, gateway.resolveIncident),
            Self(ZeebeGateway.publishMessage, gateway.publishMessage),
            Self(ZeebeGateway.broadcastSignal, gateway.broadcastSignal),
            Self(ZeebeGateway.evaluateConditional, gateway.evaluateConditional),
            Self(ZeebeGateway.evaluateDecision, gateway.evaluateDecision),
            Self(ZeebeGateway.deployResource, gateway.deployResource),
            Self(ZeebeGateway.deployProcess, gateway.deployProcess),
            Self(ZeebeGateway.deleteResource, gateway.deleteResource),
            Self(ZeebeGateway.topology, gateway.topology),
            Self(StandardHealth.check, health.check),
            Self(StandardHealth.watch, health.watch),
        ]
        return Dictionary(uniqueKeysWithValues: methods.map { ($0.path, $0) })
    }

    private init<Input, Output>(
        _ method: UnaryMethod<Input, Output>,
        _ answer: @escaping @Sendable (Input, GRPCCall) async throws -> Output,
        mayWait: Bool = false
    ) {
        self.path = method.path
        self.mayWait = mayWait
        self.run = { request, call in
            let response = try await answer(Self.decode(request), call)
            var body: [UInt8] = []
            MessageFraming.write(response, to: &body)
            try await call.writer.answer(body)
        }
    }

    private init<Input, Output>(
        _ method: StreamingMethod<Input, Output>,
        _ answer: @escaping @Sendable (Input, ResponseStream<Output>, GRPCCall) async throws -> Void
    ) {
        self.path = method.path
        self.mayWait = true
        self.run = { request, call in try await answer(Self.decode(request), ResponseStream(writer: call.writer), call)
        }
    }

    private static func decode<Message: ProtobufMessage>(_ bytes: [UInt8]) throws(CallError) -> Message {
        do {
            return try Message(serialized: bytes)
        } catch {
            throw CallError(.invalidArgument, "The request is not valid protobuf. Send it with a generated client")
        }
    }
}

/// The response of a streaming method.
struct ResponseStream<Message: ProtobufMessage> {
    fileprivate let writer: ResponseWriter

    /// Writes the messages together, and returns when flow control has let them through.
    ///
    /// - Parameter isLast: the call succeeds with these messages, so that its status can go with them.
    func write(_ messages: [Message], isLast: Bool = false) async throws {
        var body: [UInt8] = []
        for message in messages { MessageFraming.write(message, to: &body) }
        try await self.writer.send(body, isLast: isLast)
    }
}
