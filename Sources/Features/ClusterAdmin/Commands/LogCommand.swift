import CommandLineClient
import CommandParsing
import Node
import StateMachine

struct LogCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "log",
        abstract: "Inspect the Raft log of a stopped server.",
        discussion: """
            Example:
              thalweg log show --data /var/lib/thalweg/data
            """,
        subcommands: [LogShowCommand.self]
    )
}

struct LogShowCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show the entries of the Raft log, in order.",
        discussion: """
            The server must be stopped; its data folder is not modified. Each group has its own log: group 0 for the \
            cluster and its definitions, group 1 for instances. Entries are compacted once they are durable in the \
            state, so a log may not start at 1. Entries after the last one known to be committed may be replaced when \
            the server restarts. Damaged entries are marked.

            Examples:
              thalweg log show --data /var/lib/thalweg/data
              thalweg log show --group 1 --from 4711 --limit 3 --events
              thalweg log show --group 1 --all --json | jq 'select(.events[]?.event == "JobCreated")'

            With --json each entry is one line of JSON with the fields group, index, term, isCommitted, and time and \
            events, or note; a damaged one has group, index and damage.
            """
    )

    @Option(help: ArgumentHelp("The server's data folder.", valueName: "folder"), completion: .directory)
    var data = "./thalweg-data"

    @Option(help: ArgumentHelp("Only this group.", valueName: "number"))
    var group: UInt32?

    @Option(help: ArgumentHelp("Start at this entry instead of showing the newest.", valueName: "index"))
    var from: UInt64?

    @Option(help: "Show at most this many entries of each group.")
    var limit = 20

    @Flag(name: .customLong("all"), help: "Show all entries.")
    var isUnlimited = false

    @Flag(name: .customLong("events"), help: "Show each event in full.")
    var showsEvents = false

    @Flag(name: .customLong("json"), help: "Print JSON instead of text.")
    var isJSON = false

    func validate() throws {
        guard limit >= 1 else { throw ValidationError("--limit must be at least 1.") }
    }

    func run() throws {
        let selection = LogListing.Selection(
            group: group,
            first: from,
            count: isUnlimited ? nil : limit,
            showsEvents: showsEvents,
            isJSON: isJSON
        )
        try ClientCommands.readingFiles(isJSON: isJSON) {
            try LogListing.show(dataFolder: data, selection, by: ServerProduct.current.installation().catalogue) {
                try Console.line($0)
            }
        }
    }
}
