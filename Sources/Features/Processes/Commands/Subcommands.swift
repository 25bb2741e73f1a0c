package import CommandLineClient

package var processCommands: Subcommands {
    [
        .processes: [
            DeployCommand.self, LintCommand.self, CheckCommand.self,
            ProcessesCommand.self, DeleteCommand.self, StartCommand.self,
            InstancesCommand.self, InstanceCommand.self, CancelCommand.self, SuspendCommand.self, ResumeCommand.self,
            ModifyCommand.self, RewindCommand.self, RepeatCommand.self, RebindCommand.self, MigrateCommand.self,
            MigrationsCommand.self, VariablesCommand.self, IncidentsCommand.self, ResolveCommand.self,
            ImportCommand.self,
            OperationsCommand.self, TasksCommand.self, MessagesCommand.self, PublishCommand.self, SignalCommand.self,
        ],
        .jobs: [JobsCommand.self, WorkCommand.self],
    ]
}
