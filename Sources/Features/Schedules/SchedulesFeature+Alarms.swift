package import Alarms

extension SchedulesFeature: ChecksBacklog {
    package var alarms: [AlarmKind] {
        [.schedulesOverdue, .runsMissed, .runFailed, .runsSkipped, .runOverdue, .runSlow, .runsWaiting, .deadLetters]
    }

    package func findings(in backlog: NodeFacts.Backlog, policy: AlarmPolicy) -> [Finding] {
        var found: [Finding] = []
        if backlog.brokenSchedules > 0 || backlog.scheduleDelaySeconds > policy.timerDelaySeconds {
            let text =
                backlog.brokenSchedules > 0
                ? "Schedules are broken and do not fire: \(backlog.brokenSchedules)."
                : "Schedules are up to \(spoken(seconds: backlog.scheduleDelaySeconds)) late."
            found.append(AlarmKind.schedulesOverdue.finding(.warning, "schedules", text))
        }
        if backlog.lostRuns > 0 {
            let text = "Runs were missed or have failed in the last hour: \(backlog.lostRuns)."
            found.append(AlarmKind.runsMissed.finding(.warning, "schedules", text))
        }
        for runs in backlog.failedRuns {
            let name = (runs.tenant.map { "\($0)/" } ?? "") + runs.schedule
            let text =
                "A run of schedule '\(name)' has failed: instance \(runs.latestInstance) has an incident."
                + (runs.count > 1 ? " Earlier failed runs: \(runs.count - 1)." : "")
            found.append(AlarmKind.runFailed.finding(.warning, "schedule-\(name)", text))
        }
        found += backlog.lapses.compactMap { $0.finding(policy, beside: backlog.failedRuns) }
        return found
    }
}

extension ScheduleLapse {
    fileprivate func finding(_ policy: AlarmPolicy, beside failed: [NodeFacts.FailedRuns]) -> Finding? {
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

extension AlarmKind {
    static let schedulesOverdue = AlarmKind(
        "schedules-overdue",
        raiseDelay: 2_000,
        source: "schedules",
        nextStep: "Run 'thalweg schedules' and look for broken ones; else check the leader's load."
    )
    static let runsMissed = AlarmKind(
        "runs-missed",
        raiseDelay: 2_000,
        source: "schedules",
        runs: .lost,
        nextStep: "Run 'thalweg schedules runs --state missed,failed', then back-fill or replay as needed."
    )
    static let runFailed = AlarmKind(
        "run-failed",
        raiseDelay: 2_000,
        source: "schedule-?",
        namesTenant: true,
        runs: .namedWithIncidents,
        nextStep: "Run 'thalweg incidents', fix the cause, then resolve the incident or cancel the run."
    )
    static let runsSkipped = AlarmKind(
        "runs-skipped",
        raiseDelay: 2_000,
        source: "schedule-?",
        namesTenant: true,
        nextStep: "Run 'thalweg schedules runs --state running', and see what that run waits for."
    )
    static let runOverdue = AlarmKind(
        "run-overdue",
        raiseDelay: 2_000,
        source: "schedule-?",
        namesTenant: true,
        nextStep: "Run 'thalweg schedules runs NAME', and see whether runs start and how they end."
    )
    static let runSlow = AlarmKind(
        "run-slow",
        raiseDelay: 2_000,
        source: "schedule-?",
        namesTenant: true,
        nextStep: "Run 'thalweg schedules runs --state running', and see what that run waits for."
    )
    static let runsWaiting = AlarmKind(
        "runs-waiting",
        raiseDelay: 2_000,
        source: "schedule-?",
        namesTenant: true,
        nextStep: "Run 'thalweg schedules', and see what the trigger or its running runs wait for."
    )
    static let deadLetters = AlarmKind(
        "dead-letters",
        raiseDelay: 2_000,
        source: "schedule-?",
        namesTenant: true,
        nextStep: "Run 'thalweg schedules dead-letters', with --tenant if any, then fix the cause and replay."
    )
}
