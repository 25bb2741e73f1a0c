import Glibc

/// The text of `--help`.
struct HelpPage {
    /// The column in which the descriptions of parameters and subcommands start.
    private static let indent = 26

    let command: CommandPath
    var width = terminalWidth
    var includesHidden = false

    /// `COLUMNS`, or else the width of the terminal on standard output, or else 80.
    static var terminalWidth: Int {
        if let columns = getenv("COLUMNS").flatMap({ Int(String(cString: $0)) }), columns > 0 { return columns }
        var size = winsize()
        return ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0 && size.ws_col > 0 ? Int(size.ws_col) : 80
    }

    var text: String {
        let configuration = command.configuration
        let overview = configuration.abstract.isEmpty ? "" : "OVERVIEW: " + configuration.abstract
        let introduction = [overview, configuration.discussion].filter { !$0.isEmpty }.joined(separator: "\n\n")
        var blocks = introduction.isEmpty ? [] : [Self.wrapped(introduction, to: width).joined(separator: "\n")]
        blocks.append("USAGE: " + command.usage(includingHidden: includesHidden))
        for (title, entries) in parameterSections + subcommandSections where !entries.isEmpty {
            blocks.append(([title.uppercased() + ":"] + entries).joined(separator: "\n"))
        }
        guard !configuration.subcommands.isEmpty else { return blocks.joined(separator: "\n\n") + "\n" }
        let helpCommand = ([command.names[0], "help"] + command.names.dropFirst()).joined(separator: " ")
        return (blocks + ["  See '\(helpCommand) <subcommand>' for detailed help."]).joined(separator: "\n\n")
    }

    private var parameterSections: [(title: String, entries: [String])] {
        let parameters = command.listedParameters(includingHidden: includesHidden) + command.standardFlags
        var titles: [String] = []
        for title in parameters.compactMap(\.section) where !titles.contains(title) { titles.append(title) }
        let untitled = parameters.filter { $0.section == nil }
        return [("Arguments", entries(untitled.filter { $0.kind == .positional }))]
            + titles.map { title in (title, entries(parameters.filter { $0.section == title })) }
            + [("Options", entries(untitled.filter { $0.kind != .positional }))]
    }

    private var subcommandSections: [(title: String, entries: [String])] {
        func entries(_ commands: [any ParsableCommand.Type]) -> [String] {
            commands.filter { $0.configuration.shouldDisplay }.map { child in
                let names = ([child.commandName] + child.configuration.aliases).joined(separator: ", ")
                let isDefault = child == command.configuration.defaultSubcommand
                return entry(names + (isDefault ? " (default)" : ""), child.configuration.abstract)
            }
        }
        return [("Subcommands", entries(command.configuration.ungroupedSubcommands))]
            + command.configuration.groupedSubcommands.map { ("\($0.name) subcommands", entries($0.subcommands)) }
    }

    private func entries(_ parameters: [Parameter]) -> [String] {
        parameters.filter(\.flagValue).map { parameter in
            let declaration = parameter.declaration
            // Single letters come first, and a flag shares its entry with its inverse.
            let names = parameters.filter { $0.declaration === declaration }
                .map { $0.names.sorted { $0.count == 2 && $1.count > 2 }.joined(separator: ", ") }
                .joined(separator: "/")
            let values =
                declaration.allValues.isEmpty ? nil : "values: " + declaration.allValues.joined(separator: ", ")
            let usual = declaration.defaultText.flatMap { $0.isEmpty ? nil : "default: " + $0 }
            let notes = [values, usual].compactMap { $0 }
            let parts = [parameter.abstract, notes.isEmpty ? "" : "(\(notes.joined(separator: "; ")))"]
            let label = parameter.spelling(name: names.isEmpty ? nil : names)
            return entry(label, parts.filter { !$0.isEmpty }.joined(separator: " "))
        }
    }

    private func entry(_ label: String, _ description: String) -> String {
        let label = "  " + label
        guard !description.isEmpty else { return label }
        let margin = String(repeating: " ", count: Self.indent)
        let lines = Self.wrapped(description, to: width - Self.indent).map { $0.isEmpty ? "" : margin + $0 }
        let text = lines.joined(separator: "\n")
        return label.count < Self.indent ? label + text.dropFirst(label.count) : label + "\n" + text
    }

    /// Breaks lines at spaces. Only the last one may touch the right edge, and a word is never split.
    static func wrapped(_ text: String, to width: Int) -> [Substring] {
        let width = max(width, 1)
        var lines: [Substring] = []
        for var line in text.split(separator: "\n", omittingEmptySubsequences: false) {
            let limit = line.endIndex == text.endIndex ? width : width - 1
            while line.count > limit, let space = line.prefix(width).lastIndex(of: " ") ?? line.firstIndex(of: " ") {
                lines.append(line[..<space])
                line = line[space...].dropFirst()
            }
            lines.append(line)
        }
        return lines
    }
}
