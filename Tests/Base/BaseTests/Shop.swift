import CommandParsing

/// A program with every kind of declaration.
struct Shop: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Runs a shop.",
        version: "1.2",
        subcommands: [Order.self, Stock.self, SelfTest.self],
        groupedSubcommands: [CommandGroup(name: "Office", subcommands: [Export.self])]
    )

    /// How parsing and running the words ends; nil if the command returns.
    static func ending(_ words: [String]) -> CommandExit? {
        do {
            var command = try parseAsRoot(words)
            try command.run()
            return nil
        } catch {
            return CommandExit(error, of: Shop.self)
        }
    }

    static func ending(_ line: String) -> CommandExit? { ending(line.words) }
}

extension String {
    var words: [String] { split(separator: " ").map(String.init) }
}

enum Speed: String, CaseIterable, ExpressibleByArgument { case slow, fast }

struct Connection: ParsableArguments, Sendable {
    @Option(name: [.customLong("url"), .customLong("server")], help: "The server.") var address: String?
    @Flag(inversion: .prefixedNo, help: "Use the proxy.") var useProxy: Bool?

    mutating func validate() throws {
        if address == "nowhere" { throw ValidationError("There is no such server.") }
        address = address?.lowercased()
    }
}

struct Order: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Order an article.",
        discussion: "The order is sent at once, and cannot be taken back afterwards.\n\nExample:\n  shop order tea"
    )

    @Argument(help: "The article.") var article: String
    @Option(help: "How many.") var count = 1
    @Option(help: "How to ship.") var speed = Speed.slow
    @Option(name: .shortAndLong, help: ArgumentHelp("A note for the packer.", valueName: "text")) var note: String?
    @Flag(name: .shortAndLong, help: "Wrap it.") var gift = false
    @Flag(name: .shortAndLong) var quiet = false
    @Option(parsing: .unconditional, help: .hidden) var maxHTTPOffset: Int?
    @Flag(help: .private) var trace = false
    @OptionGroup(title: "Connection") var connection: Connection

    func validate() throws {
        if count == 0 { throw ValidationError("--count must not be 0.") }
    }

    func run() throws {
        if article == "nothing" { throw ExitCode(3) }
    }
}

struct Stock: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Look after the stock.",
        subcommands: [List.self, Remove.self],
        defaultSubcommand: List.self
    )

    struct List: ParsableCommand {
        @Option var shelf = [1, 2]
        @Option(help: "The catalogue's version.") var version: Int?

        func run() {}
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Remove articles.", aliases: ["rm"])

        @Argument(help: "Their numbers.", transform: number) var numbers: [Int]
        @Option(transform: number) var batch: Int?

        static func number(_ word: String) throws -> Int {
            guard let number = Int(word) else { throw ValidationError("Use digits") }
            return number
        }

        func run() {}
    }
}

struct Export: ParsableCommand {
    @Argument(completion: .directory) var folder = "."
    @Option(completion: .file(extensions: ["csv"])) var prices: String

    func run() {}
}

struct SelfTest: ParsableCommand {
    static let configuration = CommandConfiguration(shouldDisplay: false, subcommands: [Export.self])
}
