import Identifiers
import Records

/// Keeps the jobs that were activated under an idempotency key for the client's latest attempt, and releases those
/// that reached nobody (`docs/internals/job-delivery.md`).
struct JobPolls: EnginePart, EmitsEvents, UsesJobs, UsesReceipts {
    let core: Core<Self>

    func execute(_ command: KeyedActivation) throws -> Answer.JobsActivated {
        let activation = command.activation
        let hash = CommandHash.of(Command(activation))
        let known = try state.answeredRequest(command.attempt.request)
        try known?.check(isOf: hash)
        let repeatedBy = known?.receipt.repeatedBy
        if command.attempt.number > 0, command.attempt.number < repeatedBy ?? 0 {
            // The client has moved on. If this request was woken for a job, another must get the wake-up.
            for tenantID in activation.tenantIDs { release(.jobsAvailable(type: activation.type, tenantID: tenantID)) }
            return Answer.JobsActivated(jobs: [], attempt: command.attempt)
        }
        let held = try (known?.receipt.activations ?? []).filter { try heldJob($0) != nil }
        func store(_ receipt: Receipt) throws {
            if known == nil { try checkRoomForKey() }
            guard receipt != known?.receipt else { return }
            let id = command.attempt.request
            try emit(RequestAnswered(AnsweredRequest(id: id, commandHash: hash, receipt: receipt, answeredAt: now)))
        }
        guard command.room > 0 else {
            if command.attempt.isRepeat { for one in held { try renew(one, for: activation) } }
            // A repeat leaves its number even without jobs, because the first attempt may still be on its way.
            if command.attempt.isRepeat || !held.isEmpty {
                try store(.jobs(held, repeatedBy: max(command.attempt.number, repeatedBy ?? 0)))
            }
            return command.answer(try held.compactMap { try receipts.handedOut($0, activation) })
        }
        var share = activation
        share.limit = command.room
        var answer = try jobs.activateJobs(share)
        guard !answer.jobs.isEmpty else { return answer }
        try store(.jobs(held + answer.activations, repeatedBy: held.isEmpty ? nil : repeatedBy))
        answer.attempt = command.attempt
        return answer
    }

    /// Undoes an activation that reached no worker, unless another attempt under its key has got the job.
    func returnJob(_ activation: Receipt.Activation, of attempt: PollAttempt?) throws {
        if let attempt, let repeatedBy = try state.answeredRequest(attempt.request)?.receipt.repeatedBy {
            guard attempt.isRepeat, attempt.number == repeatedBy else { return }
        }
        if let job = try heldJob(activation) { try jobs.takeBack(job) }
    }

    /// The job, while this is its latest activation and has not ended.
    private func heldJob(_ activation: Receipt.Activation) throws -> JobRecord? {
        try state.job(activation.job).flatMap {
            $0.state == .activated && $0.activations == activation.number ? $0 : nil
        }
    }

    /// The worker's time begins only now.
    private func renew(_ activation: Receipt.Activation, for command: Command.ActivateJobs) throws {
        guard var job = try heldJob(activation), let record = try state.processInstance(job.processInstanceKey),
            try jobs.isGranted(job, command)
        else { return }
        job.deadline = jobs.deadline(for: command, under: try jobs.policy(of: job, in: record))
        job.mark = .timeoutUpdated
        job.updatedAt = now
        try emit(JobChanged(job))
    }

    private func checkRoomForKey() throws {
        guard try state.clientRequestCount() >= AnsweredRequest.keyLimit else { return }
        throw Rejection(.resourceExhausted, AnsweredRequest.noRoom(among: AnsweredRequest.keyLimit))
    }
}
