/// A schedule or trigger whose work does not happen as it should.
package struct ScheduleLapse: Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        case skipped(count: Int64)
        /// `expect.successEvery` is broken.
        case overdue(seconds: Int64, isPaused: Bool)
        /// `expect.finishWithin` is broken.
        case slow(seconds: Int64, run: String)
        /// Events wait in its queue, the oldest for so long.
        case queued(count: Int64, seconds: Int64, isPaused: Bool)
        case deadLetters(count: Int64)
    }

    let schedule: String
    let tenant: String?
    let kind: Kind

    /// - Parameter tenant: nil for the default tenant.
    package init(schedule: String, tenant: String?, kind: Kind) {
        self.schedule = schedule
        self.tenant = tenant
        self.kind = kind
    }

    package var queueSeconds: Int64 { if case .queued(_, let seconds, _) = kind { seconds } else { 0 } }
    package var deadLetters: Int64 { if case .deadLetters(let count) = kind { count } else { 0 } }

    func finding(_ policy: AlarmPolicy, beside failed: [NodeFacts.FailedRuns]) -> Finding? {
        let name = (tenant.map { "\($0)/" } ?? "") + schedule
        let source = "schedule-\(name)"
        switch kind {
        case .skipped(let count):
            // The alarm about a failed run says more.
            let hasFailed = failed.contains { $0.schedule == schedule && $0.tenant == tenant }
            guard count >= policy.skippedRuns, !hasFailed else { return nil }
            let text = "Schedule '\(name)' skips its runs, because an earlier one has not ended: \(count) in a row."
            return AlarmKind.runsSkipped.finding(.warning, source, text)
        case .overdue(let seconds, let isPaused):
            let text = "Schedule '\(name)' has had no successful run for \(spoken(seconds: seconds))."
            return AlarmKind.runOverdue.finding(.warning, source, text + (isPaused ? " It is paused." : ""))
        case .slow(let seconds, let run):
            let text = "Run '\(run)' of schedule '\(name)' has not ended after \(spoken(seconds: seconds))."
            return AlarmKind.runSlow.finding(.warning, source, text)
        case .queued(let count, let seconds, let isPaused):
            guard seconds > policy.jobWaitSeconds else { return nil }
            let text = "Runs wait for schedule '\(name)': \(count), the oldest for \(spoken(seconds: seconds))."
            return AlarmKind.runsWaiting.finding(.warning, source, text + (isPaused ? " It is paused." : ""))
        case .deadLetters(let count):
            let text = "Schedule '\(name)' has events or times that could not start: \(count)."
            return AlarmKind.deadLetters.finding(.warning, source, text)
        }
    }
}
