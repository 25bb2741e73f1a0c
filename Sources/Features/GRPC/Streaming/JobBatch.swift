import GRPCMessages
import Gateway
import HTTPAPI
import HTTPMessages
import JSON
import ProcessEngine
import Protobuf

/// The jobs of one activation that are being sent to a worker.
struct JobBatch {
    struct Job {
        var message = ZeebeJob()
        /// Identifies this activation, so that returning the job cannot take it from a later worker.
        let lease: String

        var bytes: Int { 512 + self.message.variables.utf8.count + self.message.customHeaders.utf8.count }

        /// Releases it without using a retry. A lease ends with the number of its activation.
        var takingBack: InternalCommand? {
            let activation = self.lease.split(separator: "-").last.flatMap { Int32($0) }
            return activation.map { .returnJob(Key(rawValue: self.message.key), activation: $0) }
        }
    }

    private let jobs: [Job]
    private let call: GRPCCall
    /// Under an idempotency key, a repeat may have received the jobs.
    private let hasKey: Bool

    init(activating request: ZeebeActivateJobsRequest, for call: GRPCCall, headers: HeaderList) async throws {
        let answer = try await call.send(.POST, "/v2/jobs/activation", headers: headers) { body in
            body.text("type", request.type)
            body.text("worker", request.worker)
            body.member("timeout", request.timeout)
            body.member("maxJobsToActivate", request.maxJobsToActivate)
            body.member("requestTimeout", request.requestTimeout)
            body.texts("fetchVariable", request.fetchVariable)
            body.texts("tenantIds", request.tenantIds)
            if request.tenantFilter == .assigned { body.member("tenantFilter", "ASSIGNED") }
            body.member("withLease", true)
        }
        self.jobs = try answer.items().map(Job.init)
        self.call = call
        self.hasKey = headers.contains(name: "idempotency-key")
    }

    /// Writes the jobs, at least one at a time. Those that cannot be written are offered again.
    func deliver(inPartsOf bytes: Int, _ write: (ArraySlice<Job>, _ isLast: Bool) async throws -> Void) async throws {
        var rest = self.jobs[...]
        let budget = self.call.stream.roomForAnswer()
        defer {
            if !self.hasKey { self.call.stream.backend.commands.takeBack(rest.compactMap(\.takingBack)) }
            withExtendedLifetime(budget) {}
        }
        guard budget.resize(to: rest.reduce(0) { $0 + $1.bytes }) else { throw CallError(Problem.noRoomForAnswer) }
        while !rest.isEmpty {
            try self.call.checkInterruption()
            var total = 0
            let fitting = rest.prefix { job in
                total += job.bytes
                return total <= bytes
            }
            let part = rest.prefix(max(1, fitting.count))
            try await write(part, part.count == rest.count)
            rest = rest.dropFirst(part.count)
        }
    }
}

extension JobBatch.Job {
    fileprivate init(_ job: RouteObject) {
        self.lease = job.text("jobLeaseToken")
        self.message.key = job.key("jobKey")
        self.message.type = job.text("type")
        self.message.processInstanceKey = job.key("processInstanceKey")
        self.message.processDefinitionID = job.text("processDefinitionId")
        self.message.processDefinitionVersion = job.number("processDefinitionVersion")
        self.message.processDefinitionKey = job.key("processDefinitionKey")
        self.message.elementID = job.text("elementId")
        self.message.elementInstanceKey = job.key("elementInstanceKey")
        self.message.customHeaders = job.document("customHeaders")
        self.message.worker = job.text("worker")
        self.message.retries = job.number("retries")
        self.message.deadline = job.number("deadline")
        self.message.variables = job.document("variables")
        self.message.tenantID = job.text("tenantId")
        self.message.kind = ZeebeJob.Kind(name: job.text("kind")) ?? .bpmnElement
        self.message.listenerEventType = ZeebeJob.ListenerEvent(name: job.text("listenerEventType")) ?? .unspecified
        self.message.tags = job.texts("tags")
        if let task = job.object("userTask") { self.message.userTask = Self.userTask(task) }
    }

    private static func userTask(_ task: RouteObject) -> ZeebeJob.UserTask {
        var message = ZeebeJob.UserTask()
        message.userTaskKey = task.key("userTaskKey")
        message.action = task.text("action")
        message.candidateGroups = task.texts("candidateGroups")
        message.candidateUsers = task.texts("candidateUsers")
        message.changedAttributes = task.texts("changedAttributes")
        message.priority = task.number("priority") as Int32
        message.assignee = task.optionalText("assignee")
        message.dueDate = task.optionalText("dueDate")
        message.followUpDate = task.optionalText("followUpDate")
        if task.optionalText("formKey") != nil { message.formKey = task.key("formKey") }
        return message
    }
}

extension Backend {
    /// Expires activations immediately. The node does so under its own identity, since the worker may have lost its
    /// permissions. If that fails, they expire at their deadline.
    func giveBack(_ jobs: [(key: Int64, lease: String)]) {
        for (key, lease) in jobs {
            let command = Command.updateJob(Key(rawValue: key), .init(timeoutMilliseconds: 0), lease: lease)
            Task { _ = await self.commands.submit(command, options: RequestOptions()) }
        }
    }
}
