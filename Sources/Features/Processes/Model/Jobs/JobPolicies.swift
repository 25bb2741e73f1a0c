import BPMNModel
import Basics
import Records

/// Applies a job's policy to its attempts (`docs/internals/runners.md`). Jobs without a policy skip this code.
extension Jobs {
    /// The policy of a job. The lookup is skipped in a process without policies.
    func policy(of job: JobRecord, in record: ProcessInstanceRecord) throws -> JobPolicy? {
        let policies = try process(record.definitionKey).jobPolicies
        return policies.isEmpty || job.role != .element ? nil : policies[TextID(job.elementID)]
    }

    /// The variables that a worker gets with a job.
    func jobVariables(
        at element: ElementInstanceRecord,
        under policy: JobPolicy?,
        only names: [String]
    ) throws -> VariableDocument {
        if policy?.isOfService == true, let given = try serviceData.serviceVariables(at: element, only: names) {
            return given
        }
        let chain = policy?.isIsolated ?? false ? [element.key] : try scopeChain(element)
        return try variables.visibleVariables(chain: chain, instance: element.processInstanceKey, only: names)
    }

    /// A worker's report of a failure, with the retries and the wait that the policy allows.
    func judged(
        _ reported: Command.FailJob,
        of job: JobRecord,
        at active: ActiveElement,
        by policy: JobPolicy
    ) -> Command.FailJob {
        var failure = reported
        guard reported.retries != job.retries else {
            // The worker returns the job without attempting it.
            if reported.retryBackOffMilliseconds <= 0 { failure.retryBackOffMilliseconds = policy.delay }
            return failure
        }
        var attempt = job.attempt(ofActivation: job.activations)
        if case .literal(let text)? = active.element.job?.retries, let attempts = Int32(text) {
            attempt = Int32(clamping: Int64(attempts) - Int64(job.retries) + 1)
        }
        // The jitter spreads out jobs that fail together, and must be deterministic for replay.
        let hash = StableHash.of(Array("\(job.key) \(job.activations) jitter".utf8))
        let wait = policy.wait(afterAttempt: attempt, chance: Double(hash.magnitude % 1_009) / 1_008)
        failure.retryBackOffMilliseconds = max(wait, reported.retryBackOffMilliseconds)
        let next = now.later(by: failure.retryBackOffMilliseconds)
        let isTooLate = policy.maxDuration.map { next > job.createdAt.later(by: $0) } ?? false
        let goesOn = !isTooLate && policy.retries(code: CodedFailure(reported.errorMessage).code)
        failure.retries = goesOn ? min(reported.retries, max(job.retries, 1) - 1) : 0
        return failure
    }

    /// Treats an expired activation as a failed attempt, if the job's policy has a timeout. The same applies to a
    /// built-in job from its fifth activation on, since it may be crashing its runners.
    ///
    /// - Returns: whether the job was failed.
    func failsByTimeout(_ job: JobRecord) throws -> Bool {
        guard let record = try state.processInstance(job.processInstanceKey), record.suspendedAt == nil else {
            return false
        }
        let message: String
        let attempt = job.attempt(ofActivation: job.activations)
        if try policy(of: job, in: record)?.timeout != nil {
            message = "TIMEOUT: worker '\(job.worker.prefix(200))' did not answer in time"
        } else if attempt >= 5, job.type.hasPrefix("thalweg:"), !job.type.hasPrefix("thalweg:lock") {
            message =
                "LOST: '\(job.worker.prefix(200))' fell silent in attempt \(attempt); "
                + "see in its log whether this job makes it crash"
        } else {
            return false
        }
        _ = try failJob(job.key, .init(retries: max(job.retries, 1) - 1, errorMessage: message), lease: nil)
        return true
    }
}

/// The message of a failed job, `CODE: text`, in its parts. Any other message has the code `FAILED`.
package struct CodedFailure {
    package var code = "FAILED"
    package var text: String

    package init(_ message: String) {
        self.text = message
        let head = message.prefix(65).prefix { $0.isASCII && ($0.isUppercase || $0.isNumber || $0 == "_") }
        let rest = message[head.endIndex...]
        guard head.first?.isLetter ?? false, head.count <= 64, rest.isEmpty || rest.first == ":" else { return }
        self.code = String(head)
        self.text = rest.dropFirst().trimmingSpaces()
    }
}
