import CommandParsing

/// The page of `thalweg --help`. The parser's own gives each command a line, which takes several screens.
enum Overview {
    private static let width = 80
    private static let indent = 13

    /// The overview if `help` is the root command's page; otherwise `help`.
    static func replacing(_ help: String, of root: any ParsableCommand.Type) -> String {
        guard help.hasPrefix("OVERVIEW"), help == root.helpMessage() else { return help }
        return """
            OVERVIEW: \(root.configuration.abstract)

            USAGE: thalweg <command> [<options>]        thalweg --version

            COMMANDS:
            \(root.configuration.groupedSubcommands.flatMap(lines).joined(separator: "\n"))

            See 'thalweg help COMMAND' for options and examples. To start: 'thalweg serve'.

            Server       --url or THALWEG_URL; the default is \(ServerAddress.standard).
            Login        THALWEG_TOKEN; THALWEG_USER and THALWEG_PASSWORD; or a 'context'.
            Durations    500ms, 30s, 5m, 1h30m, or ISO 8601 (PT30S).
            --json       Prints one JSON document per line. An error goes to standard error,
                         with the fields error, exitCode and, for an HTTP error, status.
            Exit codes   0 success; 1 rejected by the server (status: unhealthy or down);
                         2 invalid arguments, files or JSON; 3 server unreachable or without
                         a leader, nothing changed; 4 outcome unknown; 130 second interrupt.
            """
    }

    private static func lines(of group: CommandGroup) -> [String] {
        var lines = [TerminalText.padded("  \(group.name)", to: indent - 1)]
        let names = group.subcommands.filter { $0.configuration.shouldDisplay }.map { $0.commandName }
        for (index, name) in names.enumerated() {
            let word = " \(name)\(index == names.count - 1 ? "" : ",")"
            if lines[lines.count - 1].count + word.count > width {
                lines.append(String(repeating: " ", count: indent - 1))
            }
            lines[lines.count - 1] += word
        }
        return lines
    }
}
