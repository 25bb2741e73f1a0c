import ArgumentParser
import CommandLineClient
import Node

/// `log`: what a server has written down, for people.
struct LogCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "log",
        abstract: "Look at the log of a server that does not run.",
        subcommands: [LogShowCommand.self]
    )
}

/// `log show`: prints entries.
struct LogShowCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show entries of the log: what was decided, in order.",
        discussion: """
            The server must be stopped; nothing in its folder changes. Each group has a log of its own: group 0 of \
            the cluster and its definitions, group 1 of instances. An entry is there until the state has it for good, \
            so a log begins somewhere. What is behind the last entry that is known to be committed may be replaced \
            when the server runs again. An entry that is damaged is shown as such.

            EXAMPLES
              thalweg log show --data /var/lib/thalweg/data
              thalweg log show --group 1 --from 4711 --limit 3 --events
              thalweg log show --group 1 --all --json | jq 'select(.events[]?.event == "JobCreated")'

            With --json each entry is one line of JSON with the members group, index, term, isCommitted, and time and \
            events, or note; a damaged one has group, index and damage.
            """
    )

    @Option(help: ArgumentHelp("The server's data folder.", valueName: "folder"), completion: .directory)
    var data = "./thalweg-data"

    @Option(help: ArgumentHelp("Only this group.", valueName: "number"))
    var group: UInt32?

    @Option(help: ArgumentHelp("Begin with this entry instead of showing the newest.", valueName: "index"))
    var from: UInt64?

    @Option(help: "Show at most this many entries of each group.")
    var limit = 20

    @Flag(name: .customLong("all"), help: "Show all entries.")
    var isUnlimited = false

    @Flag(name: .customLong("events"), help: "Show each event in full.")
    var showsEvents = false

    @Flag(name: .customLong("json"), help: "Print JSON for programs instead of text for people.")
    var isJSON = false

    func validate() throws {
        guard limit >= 1 else { throw ValidationError("Expected a limit of at least 1, but got \(limit).") }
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
            try LogListing.show(dataFolder: data, selection) { try Console.line($0) }
        }
    }
}
