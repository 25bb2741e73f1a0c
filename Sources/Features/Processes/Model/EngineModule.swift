extension Module {
    /// Processes, jobs, user tasks, messages and signals. Its kinds of events include those that every machine has.
    package static let processEngine = Module(
        "process-engine",
        eventNumbers: 1...999,
        records: EngineRecords.all,
        views: EngineRecords.views,
        events: EngineEvents.all,
        commands: EngineCommands.all,
        internalCommands: EngineCommands.scheduled,
        answers: [
            Answer.Deployment.self, Answer.InstanceCreated.self, Answer.JobsActivated.self,
            Answer.MessageCorrelated.self, Answer.ResultLost.self, Answer.Evaluation.self,
            Answer.ConditionsEvaluated.self, Answer.ChangeForecast.self, MigrationForecast.self,
            Answer.Redirection.self,
            Answer.DecisionResult.self,
        ],
        metrics: EngineCounters.all,
        migrations: [LeaseSecretRecord.migration, UserTaskRecord.migration, LeaseSecretRecord.keyMigration],
        runtime: { _, environment in Engine(environment: environment.required(EngineEnvironment.self)) }
    )
}
