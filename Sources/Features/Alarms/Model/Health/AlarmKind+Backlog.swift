/// About work that fails or waits.
extension AlarmKind {
    static let ofBacklog: [AlarmKind] = [
        .incidents, .timersOverdue, .schedulesOverdue, .runsMissed, .runFailed, .runsSkipped, .runOverdue, .runSlow,
        .runsWaiting, .deadLetters, .jobsUnattended,
    ]

    package static let incidents = AlarmKind(
        "incidents",
        raiseDelay: 2_000,
        source: "engine",
        nextStep: "Run 'thalweg incidents', fix the cause, then 'thalweg resolve'."
    )
    static let timersOverdue = AlarmKind(
        "timers-overdue",
        raiseDelay: 60_000,
        source: "engine",
        nextStep: "Run 'thalweg top' and check whether the leader is overloaded."
    )
    static let schedulesOverdue = AlarmKind(
        "schedules-overdue",
        raiseDelay: 2_000,
        source: "schedules",
        nextStep: "Run 'thalweg schedules' and look for broken ones; else check the leader's load."
    )
    package static let runsMissed = AlarmKind(
        "runs-missed",
        raiseDelay: 2_000,
        source: "schedules",
        nextStep: "Run 'thalweg schedules runs --state missed,failed', then back-fill or replay as needed."
    )
    package static let runFailed = AlarmKind(
        "run-failed",
        raiseDelay: 2_000,
        source: "schedule-?",
        namesTenant: true,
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
    package static let jobsUnattended = AlarmKind(
        "jobs-unattended",
        raiseDelay: 60_000,
        source: "job-?",
        namesTenant: true,
        nextStep: "Start a worker for this job type, or check the type's spelling."
    )
}
