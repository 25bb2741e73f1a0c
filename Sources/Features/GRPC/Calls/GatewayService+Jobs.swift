import GRPCCore
import GRPCMessages
import HTTPAPI
import JSON
import HTTPMessages
import SwiftProtobuf

/// The calls of workers.
extension GatewayService {
    /// Jobs are sent in several messages of about this size, since clients refuse one of more than 4 MiB.
    private static let messageBytes = 1 << 20

    func activateJobs(request: ZeebeActivateJobsRequest, response: RPCWriter<ZeebeJobs>, context: ServerContext)
        async throws
    {
        let batch = try await JobBatch(activating: request, for: context.call, headers: context.call.headers)
        // A worker that streams polls as well, and a job may reach it either way.
        let window = context.call.windows.window(type: request.type, worker: request.worker)
        try await batch.deliver(inPartsOf: Self.messageBytes) { jobs, isLast in
            for job in jobs { window?.add(job) }
            var message = ZeebeJobs()
            message.jobs = jobs.map(\.message)
            if isLast { context.call.writer.endWithNextWrite() }
            try await response.write(message)
        }
    }

    func streamActivatedJobs(request: ZeebeStreamJobsRequest, response: RPCWriter<ZeebeJob>, context: ServerContext)
        async throws
    {
        try await JobStream(request, size: self.jobsPerStream, call: context.call).run(writingTo: response)
    }

    func completeJob(request: ZeebeCompleteJobRequest, context: ServerContext) async throws -> ZeebeEmpty {
        try await self.finish(request.jobKey, by: "completion", context.call) { body in
            try body.variables(request.variables)
            if request.hasResult { try Self.write(request.result, to: &body) }
        }
    }

    func failJob(request: ZeebeFailJobRequest, context: ServerContext) async throws -> ZeebeEmpty {
        try await self.finish(request.jobKey, by: "failure", context.call) { body in
            body.member("retries", max(0, request.retries))
            body.member("retryBackOff", max(0, request.retryBackOff))
            body.text("errorMessage", request.errorMessage)
            try body.variables(request.variables)
        }
    }

    func throwError(request: ZeebeThrowErrorRequest, context: ServerContext) async throws -> ZeebeEmpty {
        try await self.finish(request.jobKey, by: "error", context.call) { body in
            body.text("errorCode", request.errorCode)
            body.text("errorMessage", request.errorMessage)
            try body.variables(request.variables)
        }
    }

    func updateJobRetries(request: ZeebeJobRetriesRequest, context: ServerContext) async throws -> ZeebeEmpty {
        try await context.call.send(.PATCH, "/v2/jobs/\(request.jobKey)") { body in
            body.object("changeset") { $0.member("retries", request.retries) }
        }
        return ZeebeEmpty()
    }

    func updateJobTimeout(request: ZeebeJobTimeoutRequest, context: ServerContext) async throws -> ZeebeEmpty {
        try await context.call.send(.PATCH, "/v2/jobs/\(request.jobKey)") { body in
            body.object("changeset") { $0.member("timeout", max(0, request.timeout)) }
        }
        return ZeebeEmpty()
    }

    private func finish(_ key: Int64, by action: String, _ call: GRPCCall, _ fill: (inout JSONWriter) throws -> Void)
        async throws -> ZeebeEmpty
    {
        // First, since a job that has failed may be pushed again before the response comes.
        call.windows.forget(key)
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
        let changes = result.corrections
        guard result.denied || changes != ZeebeJobResult.Corrections() else { return }
        body.object("result") { body in
            body.member("denied", result.denied)
            body.text("deniedReason", result.deniedReason)
            guard changes != ZeebeJobResult.Corrections() else { return }
            body.object("corrections") { body in
                if changes.hasAssignee { body.member("assignee", changes.assignee) }
                if changes.hasDueDate { body.member("dueDate", changes.dueDate) }
                if changes.hasFollowUpDate { body.member("followUpDate", changes.followUpDate) }
                if changes.hasCandidateUsers { body.stringsMember("candidateUsers", changes.candidateUsers.values) }
                if changes.hasCandidateGroups { body.stringsMember("candidateGroups", changes.candidateGroups.values) }
                if changes.hasPriority { body.member("priority", changes.priority) }
            }
        }
    }
}
