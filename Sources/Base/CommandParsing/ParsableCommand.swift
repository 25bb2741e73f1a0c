/// A type whose properties are filled from a command line: ``Argument``, ``Option``, ``Flag`` and ``OptionGroup``.
package protocol ParsableArguments: SendableMetatype {
    init()

    /// Checks what no single value shows. It is called once all properties are filled, for groups first.
    mutating func validate() throws
}

/// A command, or a parent of commands.
package protocol ParsableCommand: ParsableArguments {
    static var configuration: CommandConfiguration { get }

    mutating func run() throws
}

/// A command whose work is asynchronous.
package protocol AsyncParsableCommand: ParsableCommand {
    mutating func run() async throws
}

extension ParsableArguments {
    package mutating func validate() throws {}

    /// Reads `arguments` as those of this type alone, without looking for subcommands.
    package static func parse(_ arguments: [String]) throws -> Self {
        try CommandReader.fill(Self(), from: arguments[...], as: CommandPath(root: Self.self))
    }

    /// Everything that this type and its groups declare, in order.
    package static var parameters: [Parameter] { Parameter.all(of: Self()) }
}

extension ParsableCommand {
    package static var configuration: CommandConfiguration { CommandConfiguration() }

    /// The word that names this command. Unless the configuration has one, it is the type's name with hyphens.
    package static var commandName: String { configuration.commandName ?? "\(Self.self)".hyphenated }

    /// A parent has no work of its own, and shows its help.
    package mutating func run() throws { throw HelpRequest(command: Self.self) }

    /// Finds the command that `arguments` name, and fills it.
    ///
    /// - Throws: ``CommandExit`` if the arguments are wrong or ask for a text such as help. What `validate()`
    ///   throws is passed on, unless it is a ``ValidationError``.
    package static func parseAsRoot(_ arguments: [String]) throws -> any ParsableCommand {
        try CommandReader.read(arguments, root: Self.self)
    }

    /// This command's page of help, by default as wide as the terminal.
    package static func helpMessage(columns: Int? = nil) -> String {
        HelpPage(command: CommandPath(root: Self.self), width: columns ?? HelpPage.terminalWidth).text
    }

    /// Runs the process's command line, and exits. This is the entry point of a program without asynchronous commands.
    package static func main() {
        do {
            var command = try parseAsRoot(Array(CommandLine.arguments.dropFirst()))
            try command.run()
        } catch {
            CommandExit(error, of: Self.self).endProcess()
        }
    }
}

/// A command's name, texts and subcommands.
package struct CommandConfiguration: Sendable {
    package let commandName: String?
    package let abstract: String
    package let discussion: String
    /// What `--version` prints, here and in all subcommands. Without a version there is no such flag.
    package let version: String
    /// Whether the parent's help lists this command.
    package let shouldDisplay: Bool
    let ungroupedSubcommands: [any ParsableCommand.Type]
    package let groupedSubcommands: [CommandGroup]
    /// The subcommand that runs when the command line names none.
    package let defaultSubcommand: (any ParsableCommand.Type)?
    package let aliases: [String]

    package init(
        commandName: String? = nil,
        abstract: String = "",
        discussion: String = "",
        version: String = "",
        shouldDisplay: Bool = true,
        subcommands: [any ParsableCommand.Type] = [],
        groupedSubcommands: [CommandGroup] = [],
        defaultSubcommand: (any ParsableCommand.Type)? = nil,
        aliases: [String] = []
    ) {
        self.commandName = commandName
        self.abstract = abstract
        self.discussion = discussion
        self.version = version
        self.shouldDisplay = shouldDisplay
        self.ungroupedSubcommands = subcommands
        self.groupedSubcommands = groupedSubcommands
        self.defaultSubcommand = defaultSubcommand
        self.aliases = aliases
    }

    /// All subcommands, in a group or not.
    package var subcommands: [any ParsableCommand.Type] {
        ungroupedSubcommands + groupedSubcommands.flatMap(\.subcommands)
    }
}

/// Subcommands that help lists under one heading.
package struct CommandGroup: Sendable {
    package let name: String
    package let subcommands: [any ParsableCommand.Type]

    package init(name: String, subcommands: [any ParsableCommand.Type]) {
        self.name = name
        self.subcommands = subcommands
    }
}
