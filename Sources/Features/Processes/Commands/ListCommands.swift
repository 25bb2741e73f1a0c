import CommandLineClient
import CommandParsing
import JSON

struct InstancesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "instances",
        abstract: "List process instances, or show one.",
        discussion: """
            Examples:
              thalweg instances --process order --state active
              thalweg instances show 2251799813685260
            """,
        subcommands: [InstancesListCommand.self, InstancesShowCommand.self],
        defaultSubcommand: InstancesListCommand.self
    )
}

struct InstancesListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List process instances, newest first.",
        discussion: """
            An exclamation mark after the state means that the instance has an open incident.

            Examples:
              thalweg instances --process order --state active
              thalweg instances --incidents
              thalweg instances --variable orderId=31 --variable customer=Ada
              thalweg instances --all --json | jq -r .processInstanceKey

            With --json each instance is one line of JSON, as the server returns it.
            """
    )

    @Option(name: .customLong("process"), help: ArgumentHelp("Filter by BPMN process id.", valueName: "id"))
    var processID: String?

    @Option(help: "Only in this state: active, completed, terminated or suspended.")
    var state: String?

    @Flag(name: .customLong("incidents"), help: "Only those with an open incident.")
    var hasIncident = false

    @Option(
        name: .customLong("variable"),
        help: ArgumentHelp(
            "Filter by variable; repeatable. The value is JSON, or else a string.",
            valueName: "name=value"
        ),
        transform: VariableCondition.init(argument:)
    )
    var variables: [VariableCondition] = []

    @Option(
        help: ArgumentHelp(
            "Only instances started since this time: 2h (ago), or 2026-03-01T12:00:00Z.",
            valueName: "time"
        ),
        transform: TimeArgument.argument
    )
    var since: String?

    @Option(
        help: ArgumentHelp("Only instances started before this time.", valueName: "time"),
        transform: TimeArgument.argument
    )
    var until: String?

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform { session in
            var search = SearchRequest.processInstances(
                processID: self.processID,
                state: self.state,
                hasIncident: self.hasIncident ? true : nil
            )
            if !self.variables.isEmpty { search.filter["variables"] = .array(self.variables.map(\.filter)) }
            let span = JSONFields(texts: ["$gte": self.since, "$lt": self.until])
            if !span.isEmpty { search.filter["startDate"] = span.value }
            try await session.list(search, options: self.list, format: .processInstances)
        }
    }
}

struct InstancesShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show the details of one process instance, as \"thalweg instance\" does.",
        discussion: """
            Example:
              thalweg instances show 2251799813685252 --watch
            """
    )

    @OptionGroup var instance: InstanceCommand

    func run() async throws { try await self.instance.run() }
}

struct IncidentsCommand: AsyncParsableCommand, Noun {
    static let configuration = CommandConfiguration(
        commandName: "incidents",
        abstract: "List incidents, or show one with its whole message.",
        discussion: """
            Examples:
              thalweg incidents --process order
              thalweg incidents show 2251799813685260
            """,
        subcommands: [IncidentsListCommand.self, ShowCommand<Self>.self],
        defaultSubcommand: IncidentsListCommand.self
    )

    static let lookup = ItemLookup("incident", in: .incidents(processID: nil, state: nil), by: "incidentKey")
}

struct IncidentsListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List incidents: failures that need an operator.",
        discussion: """
            Shows open incidents by default. Use --state for others: active, pending, resolved, migrated or all.

            Examples:
              thalweg incidents
              thalweg incidents --process order --state resolved

            With --json each incident is one line of JSON, as the server returns it.
            """
    )

    @Option(name: .customLong("process"), help: ArgumentHelp("Filter by BPMN process id.", valueName: "id"))
    var processID: String?

    @Option(help: "Only in this state, or \"all\".")
    var state: String = "active"

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform { session in
            let state = self.state.lowercased() == "all" ? nil : self.state
            let search = SearchRequest.incidents(processID: self.processID, state: state)
            try await session.list(search, options: self.list, format: .incidents)
        }
    }
}

struct JobsCommand: AsyncParsableCommand, Noun {
    static let configuration = CommandConfiguration(
        commandName: "jobs",
        abstract: "List jobs, or show one.",
        discussion: """
            Examples:
              thalweg jobs --state failed
              thalweg jobs show 2251799813685260
            """,
        subcommands: [JobsListCommand.self, ShowCommand<Self>.self],
        defaultSubcommand: JobsListCommand.self
    )

    static let lookup = ItemLookup("job", in: .jobs(type: nil, state: nil), by: "jobKey")
}

struct JobsListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List jobs, newest first.",
        discussion: """
            States: created, completed, failed, timed_out, canceled, error_thrown, retries_updated.

            Examples:
              thalweg jobs --type charge-card --state created
              thalweg jobs --state failed --all

            With --json each job is one line of JSON, as the server returns it.
            """
    )

    @Option(help: "Filter by job type.")
    var type: String?

    @Option(help: "Filter by state.")
    var state: String?

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform { session in
            let search = SearchRequest.jobs(type: self.type, state: self.state)
            try await session.list(search, options: self.list, format: .jobs)
        }
    }
}
