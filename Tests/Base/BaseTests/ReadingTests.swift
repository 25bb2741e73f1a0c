import CommandParsing
import Testing

@Suite struct ReadingTests {
    private func read<Command>(_ line: String, as _: Command.Type = Order.self) throws -> Command {
        try #require(try Shop.parseAsRoot(line.words) as? Command)
    }

    @Test func `what is not given has its default`() throws {
        let order = try read("order tea")

        #expect(order.article == "tea" && order.count == 1 && order.speed == .slow && !order.gift)
        #expect(order.note == nil && order.connection.useProxy == nil)
        #expect(try read("stock rm 1", as: Stock.Remove.self).batch == nil)
        #expect(try read("export --prices p", as: Export.self).folder == ".")
    }

    @Test(
        arguments: [
            ("--note a", "a"), ("--note=a=b", "a=b"), ("-n a", "a"), ("-n=a", "a"), ("--note -", "-"),
            ("--note=--gift", "--gift"), ("--note a --note b", "b"), ("--note help", "help"),
            ("--note=\u{301}", "\u{301}"),
        ])
    func `an option takes its value in every spelling`(words: String, note: String) throws {
        #expect(try read("order \(words) tea").note == note)
    }

    @Test func `an equals sign with nothing after it gives an empty value`() throws {
        let order = try read("order --note= tea")

        #expect(order.note == "" && order.article == "tea")
        #expect(Shop.ending("order tea --note= x")?.message == "Unexpected argument 'x'")
    }

    @Test func `a value may start with a dash after two dashes, or where the option allows it`() throws {
        #expect(try read("order -- --help").article == "--help")
        #expect(try read("order tea --max-http-offset -5").maxHTTPOffset == -5)
    }

    @Test func `letters can be joined, and the last of a flag and its inverse wins`() throws {
        let order = try read("order tea -gq --use-proxy --no-use-proxy")

        #expect(order.gift && order.quiet && order.connection.useProxy == false)
        #expect(try read("order tea --no-use-proxy --use-proxy").connection.useProxy == true)
    }

    @Test func `a list replaces its default`() throws {
        #expect(try read("stock", as: Stock.List.self).shelf == [1, 2])
        #expect(try read("stock --shelf 7 --shelf=8", as: Stock.List.self).shelf == [7, 8])
        #expect(try read("stock remove 1 --batch 5 2 -- 3", as: Stock.Remove.self).numbers == [1, 2, 3])
    }

    @Test func `a command's own option hides the parser's`() throws {
        #expect(try read("stock list --version 3", as: Stock.List.self).version == 3)
        #expect(Shop.ending("order --version")?.description == "1.2")
    }

    @Test func `a group keeps what its validation changes`() throws {
        #expect(try read("order tea --server LOUD").connection.address == "loud")
        #expect(try Connection.parse(["--url", "LOUD"]).address == "loud")
    }

    @Test func `a copy of a command is independent`() throws {
        let order = try read("order tea --url a")
        var copy = order
        copy.count = 5
        copy.connection.address = "b"

        #expect(order.count == 1 && order.connection.address == "a")
        #expect(copy.count == 5 && copy.connection.address == "b")
    }

    @Test func `only the command that is named is created`() throws {
        struct Unused: ParsableCommand {
            init() { Issue.record("An unused command was created.") }
        }
        struct Root: ParsableCommand {
            static let configuration = CommandConfiguration(subcommands: [Unused.self, Order.self])
        }

        #expect(try Root.parseAsRoot(["order", "tea"]) is Order)
        #expect(Root.helpMessage().contains("unused"))
    }

    @Test(
        arguments: [
            ("order", "Missing expected argument '<article>'"),
            ("export", "Missing expected argument '--prices <prices>'"),
            ("stock rm", "Missing expected argument '<numbers> ...'"),
            ("order tea --count", "Missing value for '--count <count>'"),
            ("order tea --count -1", "Missing value for '--count <count>'"),
            ("order tea --server --gift", "Missing value for '--server <url>'"),
            ("order tea --count -- 1", "Missing value for '--count <count>'"),
            ("order tea --count=", "The value '' is invalid for '--count <count>'"),
            ("order tea --count x --help", "The value 'x' is invalid for '--count <count>'"),
            (
                "order tea --speed x",
                "The value 'x' is invalid for '--speed <speed>'. Please provide one of 'slow' and 'fast'."
            ),
            ("stock rm 1 x", "The value 'x' is invalid for '<numbers>': Use digits"),
            ("order tea --gift=no", "The option '--gift' does not take any value, but 'no' was specified."),
            ("order tea --gift=", "The option '--gift' does not take any value, but '' was specified."),
            ("order tea --coun 2", "Unknown option '--coun'. Did you mean '--count'?"),
            ("order tea --traced", "Unknown option '--traced'"),
            ("order tea -gx", "Unknown option '-x'"),
            ("order tea -nxxxx", "Unknown option '-nxxxx'\n   or: Missing value for '-n <text>' in '-nxxxx'"),
            ("order tea ---", "Invalid option: ---"),
            ("--gift order tea", "Unknown option '--gift'"),
            ("order tea a b", "2 unexpected arguments: 'a', 'b'"),
            ("stock --shelf 1 list", "Unexpected argument 'list'"),
            ("order tea --count 0", "--count must not be 0."),
            ("order tea --count 0 --url nowhere", "There is no such server."),
        ])
    func `a mistake is named`(line: String, message: String) {
        let ending = Shop.ending(line)

        #expect(ending?.code == .validationFailure)
        #expect(ending?.message == message)
    }

    @Test func `an error shows the parameter's help and the command's usage`() {
        #expect(
            Shop.ending("stock rm")?.description == """
                Error: Missing expected argument '<numbers> ...'
                Help:  <numbers>  Their numbers.
                Usage: shop stock remove <numbers> ... [--batch <batch>]
                  See 'shop stock remove --help' for more information.
                """
        )
    }

    @Test func `an exit code is silent, and any other error is a failure`() {
        struct Broken: Error {}
        let failure = CommandExit(Broken(), of: Shop.self)

        #expect(Shop.ending("order nothing")?.code == ExitCode(3))
        #expect(Shop.ending("order nothing")?.description == "")
        #expect(failure.code == .failure && failure.description == "Error: Broken()")
    }
}
