import CommandLineClient
import CommandParsing

struct TopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "top",
        abstract: "Show nodes, groups, throughput and open alarms, live.",
        discussion: """
            Node states: up; stopped (shut down gracefully); crashed (its host refuses connections); silent (no node \
            gets its heartbeats); unreachable (only other nodes get them); unknown (no heartbeat yet). BEHIND is the \
            replication lag in log entries.

            Ctrl-C quits. If the output is not a terminal, one page is printed.

            Example:
              thalweg top --server http://10.0.0.1:8080

            With --json one JSON document is printed, with the fields nodes, alarms and commandsPerSecond.
            """
    )

    @Flag(help: "Print one page and exit.")
    var once = false

    @OptionGroup var common: CommonOptions

    func run() async throws {
        try await common.perform { session in
            let first = try await Self.read(session)
            guard once || session.isJSON || !session.terminal.isOutputTerminal else {
                return try await Self.follow(session, from: first)
            }
            // Throughput needs two samples.
            try await Task.sleep(for: .seconds(1))
            let page = try await Self.read(session)
            let rates = page.rates(since: first)
            try session.show(page.document(rates: rates)) {
                page.lines(rates: rates, width: session.terminal.width, style: session.terminal.style)
            }
        }
    }

    private static func read(_ session: Session) async throws -> TopPage {
        let alarms = AlarmList(document: try await session.connection.send(.alarms(withCleared: false)))
        return TopPage(nodes: try await session.connection.send(.nodes), alarms: alarms, time: .now)
    }

    private static func follow(_ session: Session, from first: TopPage) async throws {
        // Counters arrive with heartbeats, so a rate over one second would jump by a fifth.
        var recent = [first]
        var warning: [String] = []
        while let page = recent.last {
            let terminal = Terminal.current()
            let rates = recent.count > 1 ? page.rates(since: recent[0]) : [:]
            let lines = warning + page.lines(rates: rates, width: terminal.width, style: terminal.style)
            try Console.redraw(lines)
            try await Task.sleep(for: .seconds(1))
            do {
                recent = recent.suffix(4) + [try await read(session)]
                warning = []
            } catch is ClientFailure {
                warning = [
                    terminal.style.bad(
                        "\(session.connection.address.base) is not responding; this view is out of date."
                    ), "",
                ]
            }
        }
    }
}
