/// A command, and the way to it from the root. Creating one reads no declaration, so unused commands cost nothing.
struct CommandPath {
    /// With more parameters than this, a usage line leaves out the optional ones.
    private static let usageLimit = 12

    let type: any ParsableArguments.Type
    let configuration: CommandConfiguration
    /// The names of the root, of the commands in between, and of this command.
    let names: [String]
    /// The version of this command or of its nearest ancestor that has one.
    let version: String

    private init(_ type: any ParsableArguments.Type, parent: CommandPath?) {
        self.type = type
        self.configuration = (type as? any ParsableCommand.Type)?.configuration ?? CommandConfiguration()
        self.names = (parent?.names ?? []) + [configuration.commandName ?? "\(type)".hyphenated]
        self.version = configuration.version.isEmpty ? parent?.version ?? "" : configuration.version
    }

    init(root: any ParsableArguments.Type) { self.init(root, parent: nil) }

    var name: String { names[names.count - 1] }
    var title: String { names.joined(separator: " ") }
    var isHelp: Bool { type == HelpCommand.self }
    var children: [CommandPath] { configuration.subcommands.map(appending) }
    var defaultChild: CommandPath? { configuration.defaultSubcommand.map(appending) }

    func appending(_ child: any ParsableCommand.Type) -> CommandPath { CommandPath(child, parent: self) }

    /// The subcommand with this name or alias. A root with subcommands also has `help`.
    func child(named word: String) -> CommandPath? {
        let subcommands = configuration.subcommands
        if let child = subcommands.first(where: { $0.commandName == word || $0.configuration.aliases.contains(word) }) {
            return appending(child)
        }
        return word == HelpCommand.commandName && names.count == 1 && !subcommands.isEmpty
            ? appending(HelpCommand.self) : nil
    }

    /// Follows the leading words that name subcommands, and removes them.
    func following(_ words: inout ArraySlice<String>) -> CommandPath {
        guard let child = words.first.flatMap(child(named:)) else { return self }
        words.removeFirst()
        return child.following(&words)
    }

    func descendant(_ wanted: any ParsableCommand.Type) -> CommandPath? {
        type == wanted ? self : children.lazy.compactMap { $0.descendant(wanted) }.first
    }

    /// The parser's own flags that help lists after the command's.
    var standardFlags: [Parameter] {
        func flag(_ names: [String], _ help: ArgumentHelp) -> Parameter {
            Parameter(Declaration(.flag, [], .next, help), names: names, property: "")
        }
        return (version.isEmpty ? [] : [flag(["--version"], "Show the version.")])
            + (isHelp ? [] : [flag(["-h", "--help"], "Show help information.")])
    }

    /// The command's own parameters that help lists.
    func listedParameters(includingHidden: Bool = false) -> [Parameter] {
        type.parameters.filter { $0.isShown || includingHidden && $0.declaration.help.visibility == .hidden }
    }

    func usage(includingHidden: Bool = false) -> String {
        func words(_ parameters: [Parameter]) -> [String] {
            parameters.map { $0.declaration.isOptional ? "[\($0.synopsis)]" : $0.synopsis }
        }
        let parameters = listedParameters(includingHidden: includingHidden)
        var parts = words(parameters)
        if parameters.count > Self.usageLimit {
            let essential = parameters.filter { $0.kind == .positional || !$0.declaration.isOptional }
            parts = (1...Self.usageLimit).contains(essential.count) ? ["[<options>]"] + words(essential) : ["<options>"]
        }
        return (names + parts + (configuration.subcommands.isEmpty ? [] : ["<subcommand>"])).joined(separator: " ")
    }
}

/// `help COMMAND`. ``CommandReader`` answers it, because that knows the root.
struct HelpCommand: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "help", abstract: "Show subcommand help information.")

    @Argument var subcommands: [String] = []

    /// Takes these flags away from the parser, so that `help start --help` is about `start`.
    @Flag(name: [.short, .long, .spelled("-help")], help: .private) var help = false
}
