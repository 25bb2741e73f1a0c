import CommandLineClient
import CommandParsing
import JSON
import ProcessKit

/// A stored figure of a drill; a hyphen if the drill did not get that far.
private func figure(_ drill: JSONValue, _ name: String, unit: String = "") -> String {
    drill.integer(name).map { "\($0)\(unit)" } ?? "-"
}

struct DrillListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List the drills whose reports the cluster keeps.",
        discussion: "Example:\n  thalweg drill list --context production"
    )

    @OptionGroup var list: ListOptions
    @OptionGroup var common: CommonOptions

    func run() async throws {
        let search = SearchRequest(
            collection: "/drills",
            subject: "drills",
            sortField: "drillKey",
            isDescending: true,
            root: APIRequest.ownRoot
        )
        let columns: [Table.Column] = [
            .key("KEY"), .text("SCENARIO"), .text("STATE"), .time("STARTED"), .text("USER"), .text("RELEASE"),
            .number("LONGEST PAUSE"), .number("LOST"), .number("DOUBLED"),
        ]
        let format = ListFormat(emptyText: "no drills", columns: columns) { drill in
            [
                drill.text("drillKey"), drill.text("scenario"), drill.text("state").lowercased(),
                TerminalText.timestamp(drill.text("startDate")), drill.text("username"), drill.text("version"),
                figure(drill, "longestPauseMilliseconds", unit: " ms"), figure(drill, "lost"), figure(drill, "doubled"),
            ]
        }
        try await self.common.perform { try await $0.list(search, options: self.list, format: format) }
    }
}

struct DrillShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show a report that the cluster keeps.",
        discussion: "Example:\n  thalweg drill show 2251799813685260 --json"
    )

    @Argument(help: "The drill's key.", transform: KeyArgument.argument)
    var key: KeyArgument

    @OptionGroup var watch: WatchOption
    @OptionGroup var common: CommonOptions

    func run() async throws {
        let request = APIRequest(.get, "drills", self.key.text, root: APIRequest.ownRoot, about: "drill \(self.key)")
        try await self.common.perform(self.watch) { session in
            let drill = try await session.connection.send(request)
            try session.show(drill) { Self.lines(drill).map(TerminalText.sanitized) }
        }
    }

    private static func lines(_ drill: JSONValue) -> [String] {
        let report = drill["report"]
        var lines = [
            "\(drill.text("scenario")): \(drill.text("state"))",
            "  started \(drill.text("startDate")) by \(drill.text("username"))",
            "  cluster \(drill.text("clusterId")), release \(drill.text("version"))",
            "  longest pause \(figure(drill, "longestPauseMilliseconds", unit: " ms")), lost \(figure(drill, "lost")), "
                + "doubled \(figure(drill, "doubled"))",
        ]
        if report.isNull, drill.text("state") == "ABANDONED" {
            lines.append("  It died or lost its connection. The next drill deletes its instances.")
        }
        if let reason = report["aborted"].stringValue { lines.append("  not finished: \(reason)") }
        for fault in report["faults"].arrayValue ?? [] {
            let proofs = (fault["proofs"].arrayValue ?? []).map { $0.text("text") }.joined(separator: "; ")
            lines.append(
                "  \(fault.text("fault")) of \(fault.text("target")): \(fault["failure"].stringValue ?? proofs)"
            )
        }
        for verdict in report["expectations"].arrayValue ?? [] {
            let mark = verdict["holds"].boolValue == true ? "ok    " : "FAILED"
            lines.append("  \(mark) \(verdict.text("expectation")): \(verdict.text("found"))")
        }
        return lines
    }
}
