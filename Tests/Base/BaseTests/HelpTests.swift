import JSON
import Testing

@testable import CommandParsing

@Suite struct HelpTests {
    @Test func `a page has sections, defaults and values, and fits its width`() {
        #expect(
            Order.helpMessage(columns: 60) == """
                OVERVIEW: Order an article.

                The order is sent at once, and cannot be taken back
                afterwards.

                Example:
                  shop order tea

                USAGE: order <article> [--count <count>] [--speed <speed>] [--note <text>] [--gift] [--quiet] \
                [--url <url>] [--use-proxy] [--no-use-proxy]

                ARGUMENTS:
                  <article>               The article.

                CONNECTION:
                  --url, --server <url>   The server.
                  --use-proxy/--no-use-proxy
                                          Use the proxy.

                OPTIONS:
                  --count <count>         How many. (default: 1)
                  --speed <speed>         How to ship. (values: slow, fast;
                                          default: slow)
                  -n, --note <text>       A note for the packer.
                  -g, --gift              Wrap it.
                  -q, --quiet
                  -h, --help              Show help information.

                """
        )
    }

    @Test func `a parent lists the subcommands that are not hidden`() {
        #expect(
            Shop.helpMessage(columns: 80).hasSuffix(
                """
                SUBCOMMANDS:
                  order                   Order an article.
                  stock                   Look after the stock.

                OFFICE SUBCOMMANDS:
                  export

                  See 'shop help <subcommand>' for detailed help.
                """
            )
        )
        #expect(Stock.helpMessage(columns: 80).contains("  list (default)\n  remove, rm              Remove articles."))
    }

    @Test(
        arguments: [
            ("", "shop <subcommand>"), ("help", "shop <subcommand>"), ("help nonsense", "shop <subcommand>"),
            ("--help order", "shop <subcommand>"), ("self-test", "shop self-test <subcommand>"),
            ("order -gh", "shop order <"), ("order --nonsense -help", "shop order <"),
            ("help order --help", "shop order <"), ("help stock rm", "shop stock remove <"),
            ("stock --help", "shop stock <subcommand>"), ("stock --shelf 1 --help", "shop stock list ["),
        ])
    func `help is about the command that is named`(line: String, usage: String) {
        #expect(Shop.ending(line)?.code == .success)
        #expect(Shop.ending(line)?.message.contains("USAGE: " + usage) == true)
    }

    @Test func `hidden options are listed on request, and private ones never`() throws {
        let page = try #require(Shop.ending("order --help-hidden")).message

        #expect(page.contains("--max-http-offset <max-http-offset>") && !page.contains("--trace"))
    }

    @Test func `a long usage line keeps only what is required`() {
        struct Many: ParsableCommand {
            @OptionGroup var order: Order
            @OptionGroup var export: Export
            @OptionGroup var list: Stock.List
        }

        #expect(Many.helpMessage().hasPrefix("USAGE: many [<options>] <article> [<folder>] --prices <prices>\n"))
    }

    @Test(arguments: [Int.min, 0, 1, 5, 30]) func `no word is lost in a narrow terminal`(width: Int) {
        let text = "one extraordinarily long\nword"

        #expect(HelpPage.wrapped(text, to: width).joined(separator: " ") == "one extraordinarily long word")
    }

    @Test func `the description is JSON with every command and parameter`() throws {
        let text = try #require(Shop.ending("--experimental-dump-help")).message
        let commands = try #require(
            JSONParser.parse(text).objectValue?["command"]?.objectValue?["subcommands"]?.arrayValue
        )
        let order = try #require(commands.first?.objectValue)
        let speed = """
            {"abstract": "How to ship.", "allValues": ["slow", "fast"],
            "completionKind": {"list": {"values": ["slow", "fast"]}}, "defaultValue": "slow", "isOptional": true,
            "isRepeating": false, "kind": "option", "names": [{"kind": "long", "name": "speed"}],
            "parsingStrategy": "default", "preferredName": {"kind": "long", "name": "speed"}, "shouldDisplay": true,
            "valueName": "speed"}
            """

        #expect(
            commands.map { $0.objectValue?["commandName"]?.stringValue } == [
                "order", "stock", "self-test", "export", "help",
            ]
        )
        #expect(order["discussion"]?.stringValue == Order.configuration.discussion)
        #expect(order["arguments"]?.arrayValue?.count == 13)
        #expect(try order["arguments"]?.arrayValue?[2] == JSONParser.parse(speed))
    }

    @Test func `a program can ask for its parameters`() {
        #expect(Export.parameters.map(\.preferredName) == [nil, "--prices"])
        #expect(Export.parameters.map(\.completion) == [.directory, .file(extensions: ["csv"])])
    }
}
