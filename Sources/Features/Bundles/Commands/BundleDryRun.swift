import CommandLineClient
import JSON
import ProcessesFeature
import Synchronization

/// `thalweg bundles run --dry-run`.
struct BundleDryRun {
    /// Wider values are cut in the table of rows. `--json` has more of them.
    private static let cellLimit = 40
    /// After so long, a job that no runner has taken is worth a hint.
    private static let patience = Duration.seconds(5)

    let session: Session

    func run(_ file: [UInt8], named name: String, variables: JSONValue) async throws {
        let connection = self.session.connection
        var message = DryRunRequest(name: name, content: Self.text(of: file), tenantID: connection.tenant)
        message.variables = .init(given: variables)
        let body = JSONFields(message)
        let start = APIRequest(.post, "dry-runs", root: APIRequest.ownRoot, body: body, about: "the dry run")
        let key = try await connection.send(start).read(as: InstanceStartResult.self).key
        let answer = try await self.report(of: key)
        let report = answer.read(as: ShownDryRun.self)
        let steps = report.steps.map { $0.read(as: ShownDryRunStep.self) }
        try self.session.show(answer) {
            (steps.flatMap(self.lines(of:)) + Self.summary(of: report, steps)).map { TerminalText.sanitized($0) }
        }
        if report.state == "CANCELED" { throw ClientFailure.refused("dry run \(key) was cancelled") }
        guard let failed = steps.first(where: { $0.outcome == "FAILED" }) else { return }
        throw ClientFailure.refused("dry run \(key) has failed at \(failed.elementID): \(failed.reason ?? "")")
    }

    /// A bundle may be in UTF-16, with a byte order mark.
    private static func text(of file: [UInt8]) -> String {
        guard file.starts(with: [0xFF, 0xFE]) || file.starts(with: [0xFE, 0xFF]) else {
            return String(decoding: file, as: UTF8.self)
        }
        let high = file[0] == 0xFF ? 1 : 0
        let units = stride(from: 2, to: file.count - 1, by: 2).map {
            UInt16(file[$0 + high]) << 8 | UInt16(file[$0 + 1 - high])
        }
        return String(decoding: units, as: UTF16.self)
    }

    private func report(of key: String) async throws -> JSONValue {
        let request = APIRequest(.get, "dry-runs", key, root: APIRequest.ownRoot, about: "dry run \(key)")
        let label = Mutex("dry run \(key)")
        var waiting = (step: "", since: ContinuousClock.now, isTold: false)
        return try await self.session.withProgress({ label.withLock { $0 } }) {
            while true {
                let answer = try await self.session.connection.send(request)
                let report = answer.read(as: ShownDryRun.self)
                guard report.state == "RUNNING" else { return answer }
                let step = report.latestJob?.elementID ?? ""
                label.withLock { $0 = "dry run \(key)" + (step.isEmpty ? "" : " is at \(step)") }
                if step != waiting.step || report.latestJob?.hasRunner != false {
                    waiting = (step, .now, false)
                } else if !waiting.isTold, waiting.since.duration(to: .now) > Self.patience {
                    waiting.isTold = true
                    Console.note(
                        "\(step) waits for a runner. A dry run needs one of this release, with the step's label, that "
                            + "may work on thalweg:dry-run. To give up: thalweg cancel \(key)"
                    )
                }
                try await Task.sleep(for: .milliseconds(200))
            }
        }
    }

    private static func summary(of report: ShownDryRun, _ steps: [ShownDryRunStep]) -> [String] {
        var lines: [String] = []
        if !report.outputs.isNull { lines.append("outputs: \(report.outputs.compactText)") }
        if report.isTruncated {
            lines.append("The figures cover only the first executions of the steps. Try it with less data.")
        }
        let stop = steps.first { $0.outcome == "STOPPED" }.map {
            " It has stopped at \($0.elementID), because later steps need that step."
        }
        return lines + ["Dry run \(report.key): nothing was written.\(stop ?? "")"]
    }

    private func lines(of step: ShownDryRunStep) -> [String] {
        var facts = Self.numbers(step.counts).map { "\($0.name) \(TerminalText.grouped($0.count))" }
        if step.previewed > 1 { facts.insert("\(TerminalText.grouped(step.previewed)) times", at: 0) }
        let times = step.skipped > 1 ? " \(TerminalText.grouped(step.skipped)) times" : ""
        switch step.outcome {
        case "FAILED": facts.append("failed")
        case "STOPPED": facts.append("stopped here: \(step.reason ?? "")")
        default: if step.skipped > 0 { facts.append("skipped\(times): \(step.reason ?? "")") }
        }
        let action = step.action.isEmpty ? "" : " (\(step.action))"
        var lines = ["\(step.elementID)\(action): \(facts.isEmpty ? "done" : facts.joined(separator: ", "))"]
        lines += step.targets.flatMap(self.lines(ofTarget:)).map {
            $0.isEmpty ? "" : "  " + $0
        }
        if step.hasMoreTargets { lines.append("  and further targets") }
        return lines + [""]
    }

    private func lines(ofTarget target: ShownDryRunTarget) -> [String] {
        let (total, bytes, columns) = (target.rowCount, target.bytes, target.columns)
        var sizes = bytes.map { ["\(TerminalText.grouped($0)) bytes"] } ?? []
        if total > 0 || bytes == nil {
            sizes.insert("\(TerminalText.grouped(total)) row\(total == 1 ? "" : "s")", at: 0)
        }
        var lines = ["to \(target.name): \(sizes.joined(separator: ", "))"]
        if let note = target.note, !note.isEmpty { lines.append(note) }
        guard !columns.isEmpty else { return lines }
        var rows = Table(columns.map { .text($0.name) })
        for row in target.rows {
            rows.append(columns.map { Self.cell(row.member($0.name)) })
        }
        var census = Table([.key("COLUMN"), .text("TYPES"), .number("NULL"), .number("EMPTY")])
        for column in columns {
            let types = Self.numbers(column.types)
            let named = types.map { types.count == 1 ? $0.name : "\($0.name) (\(TerminalText.grouped($0.count)))" }
            let shares = [column.nulls, column.empty].map { Self.share($0, of: total) }
            census.append([column.name, named.joined(separator: ", ")] + shares)
        }
        let width = self.session.terminal.width.map { $0 - 2 }
        return lines + [""] + rows.lines(fitting: width) + [""] + census.lines(fitting: width)
    }

    private static func numbers(_ object: JSONValue) -> [(name: String, count: Int)] {
        (object.objectValue?.members ?? []).map { ($0.key, $0.value.integerValue ?? 0) }
    }

    /// As JSON, so that `"7"` differs from `7`, and an empty text from null.
    private static func cell(_ value: JSONValue?) -> String {
        let text = (value ?? .null).compactText
        return text.count > Self.cellLimit ? text.prefix(Self.cellLimit - 1) + "…" : text
    }

    /// Only none is 0%, and only all is 100%.
    private static func share(_ count: Int, of total: Int) -> String {
        guard count > 0 else { return "0%" }
        let percent = count == total ? 100 : min(99, (200 * count + total) / (2 * total))
        return "\(percent == 0 ? "<1" : String(percent))% (\(TerminalText.grouped(count)))"
    }
}
