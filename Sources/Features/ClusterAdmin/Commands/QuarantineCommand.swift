import CommandLineClient
import CommandParsing
import JSON

struct QuarantineCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "quarantine",
        abstract: "List quarantined work, and retry it.",
        discussion: """
            Example:
              thalweg quarantine list
            """,
        subcommands: [QuarantineListCommand.self, QuarantineLiftCommand.self]
    )
}

struct QuarantineListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List quarantined work.",
        discussion: """
            Work is quarantined if it crashed the server twice, failed with an internal error, or would never finish. \
            Work that belongs to a process instance also has an incident; retry it with "thalweg resolve".

            Example:
              thalweg quarantine list

            With --json the server's response is printed as one JSON document.
            """
    )

    @OptionGroup var watch: WatchOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await self.common.perform(watch) { session in
            let answer = try await session.connection.send(.quarantines)
            let listing = answer.read(as: QuarantineListing.self)
            let unknown = listing.unknownGroups ?? []
            try session.show(answer) {
                let lines = Self.lines(listing.items, width: session.terminal.width)
                return lines.isEmpty && unknown.isEmpty ? ["nothing is quarantined"] : lines
            }
            guard !unknown.isEmpty else { return }
            let groups = (unknown.count == 1 ? "group " : "groups ") + unknown.map { "\($0)" }.joined(separator: ", ")
            throw ClientFailure.refused("the quarantine of \(groups) cannot be read; see \"thalweg cluster status\"")
        }
    }

    private static func lines(_ items: [ListedQuarantine], width: Int?) -> [String] {
        var table = Table([.key("SUBJECT"), .number("GROUP"), .key("INCIDENT"), .time("SINCE"), .message("REASON")])
        for item in items {
            table.append([
                item.subject, "\(item.group)", item.incidentKey ?? "", TerminalText.timestamp(item.quarantinedAt),
                "\(item.title): \(item.reason)",
            ])
        }
        return table.lines(fitting: width)
    }
}

struct QuarantineLiftCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lift",
        abstract: "Lift a quarantine, so that the work is retried.",
        discussion: """
            Fix the cause first: work that crashes the server two more times is quarantined again. The quarantine on \
            starting a process is lifted automatically when a new version of the process is deployed.

            Examples:
              thalweg quarantine lift command:-3750763034362895579
              thalweg quarantine lift command:8412 --group 0

            With --json the lifted subject is printed as one line of JSON.
            """
    )

    @Argument(help: "What to lift, as \"thalweg quarantine list\" shows it.")
    var subject: String

    @Option(help: "The group in which it is quarantined, as \"thalweg quarantine list\" shows it.")
    var group = 1

    @OptionGroup var common: CommonOptions

    func validate() throws {
        try Self.require("--group", self.group, in: 0...4_095)
    }

    func run() async throws {
        try await self.common.perform { session in
            try await session.connection.send(.liftQuarantine(self.subject, group: self.group))
            var fields = JSONFields()
            fields["subject"] = .string(self.subject)
            fields["result"] = .string("lifted")
            try session.show(fields.value) { [TerminalText.sanitized("\(self.subject) will be retried")] }
        }
    }
}
