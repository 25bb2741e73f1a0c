import Basics
import HTTPAPI
import JSON
import Protobuf

/// The calls of workers.
extension GatewayService {
    /// Jobs are sent in several messages of about this size, since clients refuse one of more than 4 MiB.
    private static let messageBytes = 1 << 20

    func activateJobs(request: ZeebeActivateJobsRequest, response: ResponseStream<ZeebeJobs>, call: GRPCCall)
        async throws
    {
        let batch = try await JobBatch(activating: request, for: call, headers: call.headers)
        // A worker that streams polls as well, and a job may reach it either way.
        let window = call.windows.window(type: request.type, worker: request.worker)
        try await batch.deliver(inPartsOf: Self.messageBytes) { jobs, isLast in
            for job in jobs { window?.add(job) }
            var message = ZeebeJobs()
            message.jobs = jobs.map(\.message)
            try await response.write([message], isLast: isLast)
        }
    }

    func streamActivatedJobs(request: ZeebeStreamJobsRequest, response: ResponseStream<ZeebeJob>, call: GRPCCall)
        async throws
    {
        try await JobStream(request, size: self.jobsPerStream, call: call).run(writingTo: response)
    }

    func completeJob(request: ZeebeCompleteJobRequest, call: GRPCCall) async throws -> ZeebeEmpty {
        try await self.finish(request.jobKey, by: "completion", call) { body in
            try body.variables(request.variables)
            if let result = request.result { try Self.write(result, to: &body) }
        }
    }

    func failJob(request: ZeebeFailJobRequest, call: GRPCCall) async throws -> ZeebeEmpty {
        try await self.finish(request.jobKey, by: "failure", call) { body in
            body.member("retries", max(0, request.retries))
            body.member("retryBackOff", max(0, request.retryBackOff))
            body.text("errorMessage", request.errorMessage)
            try body.variables(request.variables)
        }
    }

    func throwError(request: ZeebeThrowErrorRequest, call: GRPCCall) async throws -> ZeebeEmpty {
        try await self.finish(request.jobKey, by: "error", call) { body in
            body.text("errorCode", request.errorCode)
            body.text("errorMessage", request.errorMessage)
            try body.variables(request.variables)
        }
    }

    func updateJobRetries(request: ZeebeJobRetriesRequest, call: GRPCCall) async throws -> ZeebeEmpty {
        try await call.send(.PATCH, "/v2/jobs/\(request.jobKey)") { body in
            body.object("changeset") { $0.member("retries", request.retries) }
        }
        return ZeebeEmpty()
    }

    func updateJobTimeout(request: ZeebeJobTimeoutRequest, call: GRPCCall) async throws -> ZeebeEmpty {
        try await call.send(.PATCH, "/v2/jobs/\(request.jobKey)") { body in
            body.object("changeset") { $0.member("timeout", max(0, request.timeout)) }
        }
        return ZeebeEmpty()
    }

    private func finish(_ key: Int64, by action: String, _ call: GRPCCall, _ fill: (inout JSONWriter) throws -> Void)
        async throws -> ZeebeEmpty
    {
        // First, since a job that has failed may be pushed again before the response comes.
        call.windows.finish(key)
        try await call.send(.POST, "/v2/jobs/\(key)/\(action)", fill)
        return ZeebeEmpty()
    }

    private static func write(_ result: ZeebeJobResult, to body: inout JSONWriter) throws {
        try result.refuseUnknownFields(of: "The job's result")
        if result.type.lowercased() == "adhocsubprocess" {
            return try body.object("result") { body in
                body.member("type", "adHocSubProcess")
                body.member("isCompletionConditionFulfilled", result.isCompletionConditionFulfilled)
                body.member("isCancelRemainingInstances", result.isCancelRemainingInstances)
                try body.objects("activateElements", result.activateElements) { body, element in
                    body.text("elementId", element.elementID)
                    try body.variables(element.variables)
                }
            }
        }
        // An empty result says nothing, and may come with any job.
        let changes = result.corrections ?? ZeebeJobResult.Corrections()
        guard result.denied || !changes.isEmpty else { return }
        body.object("result") { body in
            body.member("denied", result.denied)
            body.text("deniedReason", result.deniedReason)
            guard !changes.isEmpty else { return }
            body.object("corrections") { body in
                if let assignee = changes.assignee { body.member("assignee", assignee) }
                if let date = changes.dueDate { body.member("dueDate", date) }
                if let date = changes.followUpDate { body.member("followUpDate", date) }
                if let users = changes.candidateUsers { body.stringsMember("candidateUsers", users.values) }
                if let groups = changes.candidateGroups { body.stringsMember("candidateGroups", groups.values) }
                if let priority = changes.priority { body.member("priority", priority) }
            }
        }
    }
}
