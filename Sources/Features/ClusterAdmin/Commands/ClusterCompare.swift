import CommandLineClient
import CommandParsing
import JSON
import Synchronization

struct ClusterCompareCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "compare",
        abstract: "List the rows in which the members' states differ.",
        discussion: """
            Each member computes checksums of its tables at the same log entry, and ranges that differ are narrowed \
            down to rows. Nothing is changed, the cluster keeps serving, and you can connect to any node. This also \
            works while replicas have diverged, so use it before "thalweg cluster choose-state". A member whose state \
            is being replaced, or is stalled, cannot be compared.

            For each group, the output shows which state a majority of the voters has. For each member, it shows \
            whether the rows match the member's own digest; if not, they were modified outside Thalweg.

            Exit codes: 0 the states are the same; 1 they differ; 2 they could not be compared.

            Examples:
              thalweg cluster compare --server http://10.0.0.1:8080
              thalweg cluster compare --node 1 --node 3 --rows 20

            With --json one JSON document is printed.
            """
    )

    @Option(
        name: .customLong("node"),
        help: ArgumentHelp("A node to compare; repeatable. Default: all voters.", valueName: "node"),
        transform: NodeArgument.argument
    )
    var nodes: [NodeArgument] = []

    @Option(help: ArgumentHelp("Rows of a table to show, 1 to 1000.", valueName: "number"))
    var rows = 100

    @Option(
        help: ArgumentHelp("How long it may take, up to 10m.", valueName: "duration"),
        transform: DurationArgument.argument
    )
    var timeout = DurationArgument(milliseconds: 120_000)

    @OptionGroup var common: CommonOptions

    func validate() throws {
        try Self.require("--rows", rows, in: 1...1_000)
        guard Set(nodes.map(\.number)).count == nodes.count, nodes.count != 1 else {
            throw ValidationError("Pass --node for two or more different nodes, or omit it to compare all voters.")
        }
    }

    func run() async throws {
        try await common.perform { session in
            let document: JSONValue
            do {
                document = try await compare(session)
            } catch let failure as ClientFailure {
                throw ClientFailure(code: .usage, message: failure.message, status: failure.status)
            }
            let view = ComparisonReport(document)
            try session.show(document) { view.lines(style: session.terminal.style) }
            switch view.verdict {
            case .same: return
            case .different: throw ClientFailure(code: .refused, message: "")
            case .incomparable: throw ClientFailure(code: .usage, message: "")
            }
        }
    }

    private static let pollInterval: Duration = .milliseconds(200)

    private func compare(_ session: Session) async throws -> JSONValue {
        let seconds = max(1, Int(timeout.duration / .seconds(1)))
        let begun = try await session.connection.send(
            .beginComparison(nodes: nodes, rows: rows, seconds: min(seconds, 600))
        )
        let id = begun.read(as: ComparisonMessage.self).comparisonID
        let progress = Mutex("comparing")
        // The server has its own timeout. This deadline only catches a server that does not respond.
        let deadline = ContinuousClock.now + timeout.duration + .seconds(30)
        return try await session.withProgress({ progress.withLock { $0 } }) {
            var silence: ClientFailure?
            while ContinuousClock.now < deadline {
                let document: JSONValue
                do {
                    document = try await session.connection.send(.comparison)
                    silence = nil
                } catch let failure as ClientFailure where failure.code == .unavailable || failure.code == .unknown {
                    // A busy node responds late, and the comparison continues meanwhile.
                    silence = failure
                    try await Task.sleep(for: Self.pollInterval)
                    continue
                }
                let comparison = document.read(as: ComparisonMessage.self)
                guard comparison.comparisonID == id else {
                    throw ClientFailure.refused("another comparison was started on this node; repeat the command")
                }
                if !comparison.isRunning { return document }
                progress.withLock { $0 = ComparisonReport.progress(comparison) }
                try await Task.sleep(for: Self.pollInterval)
            }
            throw silence
                ?? .refused("the comparison timed out; repeat it with a longer --timeout")
        }
    }
}

/// Formats the result of a comparison.
struct ComparisonReport {
    enum Verdict {
        case same, different, incomparable
    }

    private let groups: [ComparedGroup]

    init(_ document: JSONValue) { groups = document.read(as: ComparisonMessage.self).groups }

    /// The worst of all groups; a difference that was found counts more than a group that could not be compared.
    var verdict: Verdict {
        let words = groups.map(\.verdict)
        if words.contains("different") { return .different }
        return !words.isEmpty && words.allSatisfy { $0 == "same" } ? .same : .incomparable
    }

    static func progress(_ comparison: ComparisonMessage) -> String {
        let rows = Int(clamping: comparison.rowsRead)
        let step = TerminalText.sanitized(comparison.step)
        let count = rows > 0 ? ", \(TerminalText.grouped(rows)) rows" : ""
        return "comparing group \(comparison.group): \(step)\(count)"
    }

    func lines(style: TextStyle) -> [String] {
        groups.flatMap { Self.lines($0, style) } + (groups.isEmpty ? ["nothing was compared"] : [])
    }

    private static func lines(_ group: ComparedGroup, _ style: TextStyle) -> [String] {
        let name = "group \(group.group)"
        let compared = group.members.filter { ($0.absence ?? "").isEmpty }
        let nodes = compared.map { String($0.nodeID) }.joined(separator: ", ")
        let index = group.index.map { String($0) } ?? ""
        var lines: [String]
        switch group.verdict {
        case "same":
            lines = ["\(style.good("SAME"))  \(name): nodes \(nodes) have the same state at entry \(index)"]
        case "different":
            lines = ["\(style.bad("DIFFERENT"))  \(name): the states of nodes \(nodes) differ at entry \(index)"]
        default:
            lines = ["\(style.warning("NOT COMPARED"))  \(name): \(TerminalText.sanitized(group.reason ?? ""))"]
        }
        for member in group.members {
            let node = member.nodeID
            let absence = TerminalText.sanitized(member.absence ?? "")
            if !absence.isEmpty { lines.append("  - node \(node) was left out: \(absence)") }
            if member.matchesOwnDigest == false {
                lines.append("  - the rows of node \(node) do not match its digest: they were changed from outside")
            }
        }
        guard group.verdict == "different" else { return lines }
        let majority = group.majority.map { "\($0)" }
        lines.append(
            majority.isEmpty
                ? "  - no state has a majority of the voters"
                : "  - the majority: node \(majority.joined(separator: ", node "))"
        )
        if group.endedInstancesDiffer {
            lines.append("  - rows of instances that have ended differ; they are on their way to the history")
        }
        for table in group.tables { lines += Self.lines(table: table, style) }
        return lines
    }

    private static func lines(table: ComparedTable, _ style: TextStyle) -> [String] {
        let name = TerminalText.sanitized(table.table)
        var lines: [String] = []
        for row in table.rows {
            lines.append("  " + style.strong("\(name) \(TerminalText.sanitized(row.key))"))
            for node in row.missingOn { lines.append("    node \(node) does not have it") }
            for field in row.differences {
                for value in field.values {
                    let text = TerminalText.sanitized(value.value)
                    lines.append(
                        "    \(TerminalText.sanitized(field.field)) on node \(value.nodeID): \(text)"
                    )
                }
            }
        }
        let more = table.moreRows
        if more > 0 { lines.append("  \(name): \(TerminalText.grouped(more)) more rows differ; --rows shows more") }
        let ranges = table.unreadRanges
        if ranges > 0 {
            lines.append("  \(name): more rows differ in \(ranges) parts of the table that were not read row by row")
        }
        return lines
    }
}
