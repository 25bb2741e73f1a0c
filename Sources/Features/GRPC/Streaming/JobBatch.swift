import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// The jobs of one activation that are being sent to a worker.
struct JobBatch {
    struct Job {
        let message: ZeebeJob
        /// Both identify this activation, so that returning the job cannot take it from a later worker.
        let lease: String
        let activation: Int32

        var bytes: Int { 512 + self.message.variables.utf8.count + self.message.customHeaders.utf8.count }

        /// Releases it without using a retry.
        var takingBack: InternalCommand { .returnJob(Key(rawValue: self.message.key), activation: self.activation) }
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
        guard let jobs = answer.result?.activatedJobs else {
            throw CallError(Call.unexpectedAnswer(Command.ActivateJobs.name))
        }
        self.jobs = jobs.map { Job(message: ZeebeJob($0, for: call), lease: $0.lease ?? "", activation: $0.activation) }
        self.call = call
        self.hasKey = headers.contains(name: "idempotency-key")
    }

    /// Writes the jobs, at least one at a time. Those that cannot be written are offered again.
    func deliver(inPartsOf bytes: Int, _ write: (ArraySlice<Job>, _ isLast: Bool) async throws -> Void) async throws {
        var rest = self.jobs[...]
        let budget = self.call.stream.roomForAnswer()
        defer {
            if !self.hasKey, !rest.isEmpty { self.call.stream.backend.commands.takeBack(rest.map(\.takingBack)) }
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
