import CommandLineClient
package import CommandParsing
import JSON

package struct InsightCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "insight",
        abstract: "Show the durations, the bottleneck and the most common paths of a process.",
        discussion: """
            It analyzes the ended instances in the history. --json adds throughput and durations over time.

            Examples:
              thalweg insight claim
              thalweg insight claim --process-version 2 --from 7d
            """
    )

    @Argument(help: "The id of the process.")
    var process: String

    @Option(help: ArgumentHelp("Only this version. By default all.", valueName: "number"))
    var processVersion: Int?

    @OptionGroup var period: PeriodOptions
    @OptionGroup var common: CommonOptions

    package init() {}

    package func run() async throws {
        try await common.perform { session in
            let key = try await definitionKey(session)
            let query = period.query(and: [("allVersions", processVersion == nil ? "true" : nil)])
            let request = APIRequest(
                method: .get,
                root: APIRequest.ownRoot,
                path: "/process-definitions/\(key)/insight" + query,
                timeout: .seconds(120),
                subject: "process \(process)"
            )
            let report = try await session.withProgress({ "analyzing" }) { try await session.connection.send(request) }
            try session.show(report) {
                Self.lines(of: report.read(as: ProcessInsight.self), width: session.terminal.width)
            }
        }
    }

    private func definitionKey(_ session: Session) async throws -> String {
        var search = SearchRequest(collection: "/process-definitions", subject: "processes")
        search.filter["processDefinitionId"] = .string(process)
        search.filter["version"] = processVersion.map { .integer($0) }
        if processVersion == nil { search.filter["isLatestVersion"] = .bool(true) }
        let items = try SearchPage(try await session.connection.send(search.page(limit: 2))).items
        let subject = "process \(process)" + (processVersion.map { ", version \($0)," } ?? "")
        guard let item = items.first else {
            throw ClientFailure.refused("\(subject) was not found; 'thalweg processes' lists what is deployed")
        }
        guard items.count == 1 else {
            throw ClientFailure.usage("\(subject) is deployed in several tenants; choose one with --tenant")
        }
        return item.text("processDefinitionKey")
    }

    private static func lines(of report: ProcessInsight, width: Int?) -> [String] {
        let newest = report.isTruncated ? " (only the newest)" : ""
        let counts = [report.completed, report.terminated].map { TerminalText.grouped($0) }
        var lines = ["\(counts[0]) completed, \(counts[1]) canceled\(newest)"]
        guard let duration = report.duration else { return lines }
        lines.append(
            "Duration: median \(duration.p50.roughDuration), 90 % within \(duration.p90.roughDuration), 99 % within "
                + duration.p99.roughDuration
        )
        let elements = report.elements.filter { $0.waiting.total != 0 }
        if let first = elements.first {
            let analyzed = TerminalText.counted(report.analyzed, "completed instance")
            lines += [TerminalText.sanitized("Bottleneck in \(analyzed): \(first.name)"), ""]
            lines += table(ofElements: elements).lines(fitting: width)
        }
        lines += [""] + table(ofPaths: report.paths).lines(fitting: width)
        return lines + (report.accuracy.map { [""] + $0.lines } ?? [])
    }

    private static func table(ofElements elements: [InsightElement]) -> Table {
        var table = Table([
            .text("ELEMENT"), .number("SHARE"), .number("VISITS"), .number("MEAN"), .number("MEDIAN"), .number("P90"),
        ])
        let total = elements.reduce(0.0) { $0 + Double($1.waiting.total) }
        for element in elements {
            let times = element.waiting
            let share = Int((100 * Double(times.total) / total).rounded())
            let head = [element.id, "\(share) %", String(times.count)]
            table.append(head + [times.mean, times.p50, times.p90].map(\.roughDuration))
        }
        return table
    }

    private static func table(ofPaths paths: [InsightPath]) -> Table {
        var table = Table([.number("INSTANCES"), .number("MEDIAN"), .message("PATH")])
        for path in paths {
            let steps = path.ids.map { $0 + (path.repeatedIDs.contains($0) ? "+" : "") }
            table.append([String(path.duration.count), path.duration.p50.roughDuration, steps.joined(separator: " > ")])
        }
        return table
    }
}
