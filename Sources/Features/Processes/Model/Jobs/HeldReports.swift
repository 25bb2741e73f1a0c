import Basics
import Records

/// Keeps the outcome of a job whose instance is suspended, because dropping it would make the job run again.
struct HeldReports: EnginePart, EmitsEvents, QueuesSteps, UsesJobs {
    let core: Core<Self>

    func keep(completionOf job: JobRecord, variables: VariableDocument) throws -> Answer {
        try keep(HeldReportRecord(id: job.key, variables: variables), of: job)
    }

    func keep(_ failure: Command.FailJob, of job: JobRecord) throws -> Answer {
        let report = HeldReportRecord(
            id: job.key,
            variables: failure.variables,
            errorMessage: String(failure.errorMessage.prefix(10_000)),
            retries: failure.retries,
            retryBackOff: failure.retryBackOffMilliseconds
        )
        return try keep(report, of: job)
    }

    /// In a back-off without an end, the job is not offered, takes no other report, and counts against no limit.
    private func keep(_ report: HeldReportRecord, of job: JobRecord) throws -> Answer {
        var job = job
        (job.state, job.mark, job.deadline, job.updatedAt) = (.backingOff, .timeoutUpdated, nil, now)
        try emit(JobChanged(job))
        try emit(JobReportHeld(report))
        enqueue(.resume(event: HeldReport.number, job.key))
        return .done
    }

    fileprivate func deliver(_ key: Key) throws {
        guard let report = try state.rows(HeldReportRecord.self).get(key) else { return }
        try emit(JobReportTaken(key))
        guard var job = try state.job(key), job.state == .backingOff else { return }
        (job.state, job.deadline) = (.activated, now)
        try emit(JobChanged(job))
        guard let message = report.errorMessage else {
            do {
                _ = try jobs.completeJob(key, variables: report.variables, lease: nil)
            } catch let failure as StepFailure where failure.isMisfit {
                _ = try jobs.failJob(key, .init(retries: 0, errorMessage: "REFUSED: \(failure.message)"), lease: nil)
            }
            return
        }
        let failure = Command.FailJob(
            retries: report.retries,
            errorMessage: message,
            retryBackOffMilliseconds: report.retryBackOff,
            variables: report.variables
        )
        _ = try jobs.failJob(key, failure, lease: nil)
    }
}

/// The step that delivers a held report, by the key of its job.
enum HeldReport: Resumable {
    static let number: UInt8 = 94

    static func resume(_ key: Key, in execution: Execution) throws { try execution.heldReports.deliver(key) }

    static func instance(ofResumed key: Key, in execution: Execution) throws -> Key? {
        try execution.state.job(key)?.processInstanceKey
    }
}
