/// About the engine's work that fails or waits.
extension AlarmKind {
    package static let incidents = AlarmKind(
        "incidents",
        raiseDelay: 2_000,
        source: "engine",
        runs: .withIncidents,
        nextStep: "Run 'thalweg incidents', fix the cause, then 'thalweg resolve'."
    )
    static let timersOverdue = AlarmKind(
        "timers-overdue",
        raiseDelay: 60_000,
        source: "engine",
        nextStep: "Run 'thalweg top' and check whether the leader is overloaded."
    )
    package static let jobsUnattended = AlarmKind(
        "jobs-unattended",
        raiseDelay: 60_000,
        source: "job-?",
        namesTenant: true,
        nextStep: "Start a worker for this job type, or check the type's spelling."
    )
}
