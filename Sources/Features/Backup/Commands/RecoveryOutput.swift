import ClusterAdminFeature
import CommandLineClient
import CommandParsing
import FileStores
import JSON
import ProcessKit
import Synchronization

/// What `backup list`, `backup verify`, `restore`, `recover` and `take-over` print, from reports in JSON.
final class RecoveryOutput: Sendable {
    private let isJSON: Bool
    private let terminal = Terminal.current()
    private let lastProgress = Mutex((purpose: "", time: ContinuousClock.now))

    init(isJSON: Bool) { self.isJSON = isJSON }

    /// Runs a command; a failure becomes a message on standard error and exit code 1.
    func perform(_ body: (RecoveryOutput) async throws -> Void) async throws {
        Interrupts.ignoreBrokenPipes()
        // With --json, standard error is for the one document of a failure.
        for use in isJSON ? [] : [StoreUse.backup, .objects] {
            StoreOutages.observe(use) { failure in
                if let failure { Console.note(TerminalText.sanitized("retrying: \(failure)")) }
            }
        }
        do {
            try await body(self)
        } catch {
            let failure = error as? ClientFailure ?? .refused("\(error)")
            CommonOptions.report(failure, isJSON: isJSON)
            throw ExitCode(failure.code.rawValue)
        }
    }

    /// Shows each new step on a terminal. Text after a comma is detail, shown at most every two seconds.
    func progress(_ text: String) {
        guard terminal.showsProgress else { return }
        let purpose = String(text.prefix { $0 != "," })
        lastProgress.withLock { last in
            guard purpose != last.purpose || last.time.duration(to: .now) > .seconds(2) else { return }
            last = (purpose, .now)
            Console.note(text)
        }
    }

    /// Prints the backups of a folder; throws if some cannot be read.
    func list(_ report: [UInt8]) throws {
        let list = try show(report) { list in
            let items = list["items"].arrayValue ?? []
            let hasKeys = items.contains { $0["keyId"].stringValue != nil }
            var table = Table(
                [.key("BACKUP"), .key("CLUSTER"), .key("RESTORES UNTIL"), .number("MIB")]
                    + (hasKeys ? [.key("KEY")] : [])
            )
            for item in items {
                let key = hasKeys ? [item["keyId"].stringValue ?? "-"] : []
                let size = TerminalText.mebibytes(item.member("bytes")?.int64Value ?? 0)
                table.append(["name", "clusterId", "until"].map(item.text) + [size] + key)
            }
            let renamed = (list["renamed"].arrayValue ?? []).compactMap(\.stringValue).map {
                "'\($0)' is a renamed backup. It does not expire, and is restored only if you name its folder."
            }
            let lines = (items.isEmpty ? [] : table.lines(fitting: terminal.width)) + renamed + Self.historyLines(list)
            return lines.isEmpty && list["faults"].arrayValue == [] ? ["no backups"] : lines
        }
        let faults = (list["faults"].arrayValue ?? []).compactMap(\.stringValue)
        guard faults.isEmpty else { throw ClientFailure.refused(faults.joined(separator: "\n")) }
    }

    /// Prints the result of a trial restore.
    func verified(_ report: [UInt8]) throws {
        try show(report) { ["\($0.text("backup")) is intact."] + Self.reach($0) + [""] + groupLines($0) }
    }

    /// Prints the result of a restore, and what to do next.
    func restored(_ report: [UInt8], authority: String?) throws {
        try show(report) { report in
            let head =
                ["Restored \(report.text("backup"))."] + Self.reach(report) + Self.holdLines(report)
                + Self.historyLines(report) + [""]
            return head + groupLines(report) + Self.lostLines(report["lostPeriod"])
                + NextSteps(report: report, authority: authority).lines
        }
    }

    /// Prints the result of a recovery, and what to do next.
    func recovered(_ report: [UInt8], authority: String?) throws {
        try show(report) {
            [
                "Recovered. Stop the other survivors now; they belong to the old cluster.",
                "What the lost entries did outside the cluster is unknown.",
                "Once it runs, 'thalweg hold lift --retire-original' keeps the lost machines from working again.",
            ] + Self.historyLines($0, least: 1) + NextSteps(report: $0, authority: authority).lines
        }
    }

    /// Shows what a recovery would keep and lose, and throws unless the operator confirms with the cluster's id.
    func confirmRecovery(_ report: [UInt8], answer: String?) throws {
        let plan = try JSONParser.parse(report)
        let id = plan.text("oldClusterId")
        if !isJSON || answer == nil { try show(report, or: planLines) }
        let typed = answer ?? (isJSON ? nil : Console.answer(to: "To give up cluster \(id), type its id: "))
        guard typed == id else {
            throw ClientFailure.usage("not confirmed, so nothing was recovered; type the id, or add --confirm \(id)")
        }
    }

    /// Shows how stale the standby site is, and throws unless the operator confirms with the cluster's id.
    func confirmTakeover(_ plan: [UInt8], of id: String, answer: String?) throws {
        try show(plan) { plan in
            [Self.silence(plan), "Each group would continue after this entry:", ""] + groupLines(plan, isTakeover: true)
                + Self.lossLines(plan) + [""]
        }
        let question = "Whatever the standby site has not received will be lost. To take over, type \(id): "
        guard answer ?? (isJSON ? nil : Console.answer(to: question)) == id else {
            throw ClientFailure.usage("not confirmed, so nothing was changed; type the id, or add --confirm \(id)")
        }
    }

    /// Prints what a takeover has kept and lost.
    func tookOver(_ report: [UInt8]) throws {
        try show(report) { report in
            func nodes(_ name: String) -> String {
                (report[name].arrayValue ?? []).compactMap(\.integerValue).map(String.init).joined(separator: ", ")
            }
            let head = [
                "This site has taken over.", Self.silence(report), "Each group continues after this entry:", "",
            ]
            return head + groupLines(report, isTakeover: true) + [
                "", "Whatever the old main site acknowledged after these entries is lost. Its nodes keep",
                "it in the subfolder \(report.text("keptIn")) when they rejoin; see 'thalweg log show'.",
            ] + Self.lossLines(report) + [
                "", "No response from nodes \(nodes("lostNodes")). If they still run, keep clients away from them.",
                "Nodes \(nodes("voters")) vote once they have the data; follow that with 'thalweg cluster plan'.",
            ]
        }
    }

    private static func silence(_ report: JSONValue) -> String {
        guard let seconds = report["silenceSeconds"].int64Value else {
            return "This node has not heard from the main site since it started."
        }
        return "This node last heard from the main site \(seconds) seconds ago."
    }

    private static func lossLines(_ report: JSONValue) -> [String] {
        let forks = (report["forkedGroups"].arrayValue ?? []).compactMap(\.integerValue).map {
            "The log of group \($0) goes on with entries of another history, which are left out."
        }
        guard let broken = report["brokenTransfers"].int64Value, broken > 0 else { return forks }
        return forks + [
            "Messages, subscriptions or signals that only one of two groups has recorded: \(broken).",
            "The instances involved may miss a message or get it twice.",
        ]
    }

    private func planLines(_ plan: JSONValue) -> [String] {
        var table = Table([
            .number("GROUP"), .number("SURVIVOR"), .number("TERM"), .number("ENTRY"), .key("LAST CHANGE"),
            .text("BEST"),
        ])
        for row in plan["survivors"].arrayValue ?? [] {
            let numbers = ["group", "nodeId", "term", "index"].map(row.digits)
            table.append(numbers + [row["time"].stringValue ?? "-", row["isBest"].boolValue == true ? "yes" : "no"])
        }
        let lost = (plan["lostNodes"].arrayValue ?? []).compactMap(\.integerValue).map { "node \($0)" }
        var lines = table.lines(fitting: terminal.width) + ["", "The new cluster would start from:"] + groupLines(plan)
        lines += [
            "", "No response from \(lost.joined(separator: ", ")).",
            "Whatever was acknowledged after these entries will be lost. If those nodes are",
            "only partitioned, two clusters will do the same work: shut them down.",
        ]
        return lines + Self.lossLines(plan) + Self.historyLines(plan, least: 1) + [""]
    }

    private func groupLines(_ report: JSONValue, isTakeover: Bool = false) -> [String] {
        var table = Table([.number("GROUP"), .number("ENTRY"), .key("LAST CHANGE"), .text("DIGEST")])
        for row in report["groups"].arrayValue ?? [] {
            table.append([row.digits("group"), row.digits("index"), row["time"].stringValue ?? "-", row.text("digest")])
        }
        let lost = (report["lostObjects"].arrayValue ?? []).compactMap(\.stringValue)
        let heading =
            isTakeover
            ? "Objects whose content only the main site has: \(lost.count). They can be read once it returns:"
            : "Objects whose content is missing or damaged: \(lost.count). Put them again, or delete them:"
        let warning = ["", heading]
        return table.lines(fitting: terminal.width) + (lost.isEmpty ? [] : warning + lost.prefix(20).map { "  " + $0 })
    }

    private static func reach(_ report: JSONValue) -> [String] {
        var lines = ["It has everything acknowledged before \(report.text("until"))."]
        if let level = report["endsBeforeFeatureLevel"].int64Value {
            lines.append(
                "Then the cluster rose to feature level \(level). Only a newer version restores what followed."
            )
        }
        let newer = report["passedOver"].arrayValue ?? []
        lines += newer.suffix(5).reversed().map {
            TerminalText.sanitized("Passed over the newer backup \($0.text("backup")): \($0.text("reason")).")
        }
        return lines + (newer.count > 5 ? ["Passed over \(newer.count - 5) more; --json lists them."] : [])
    }

    private static func historyLines(_ report: JSONValue, least: Int = 2) -> [String] {
        let histories = report["histories"].arrayValue ?? []
        guard histories.count >= least else { return [] }
        let notes = [
            ("isRestored", "the restored history"), ("isAbandoned", "given up"),
            ("reachesFurther", "has work that the survivors lack; 'thalweg restore' gets it back"),
        ]
        let heading = histories.count == 1 ? "The backups have one history:" : "The backups have several histories:"
        return ["", heading]
            + histories.map { history in
                let marks = notes.filter { history[$0.0].boolValue == true }.map { " (\($0.1))" }
                return "  \(history.text("backup")) reaches \(history.text("until"))" + marks.joined()
            }
    }

    private static func holdLines(_ report: JSONValue) -> [String] {
        switch report.text("hold") {
        case "TRIAL":
            [
                "This is a trial: the server does nothing outside the cluster until 'thalweg hold lift'.",
                "It has none of the original's settings for backups, alarms or the lake.",
            ]
        case "ORIGINAL_RUNS":
            ["The original still runs, so the new server is held. Stop the original, then run 'thalweg hold lift'."]
        default: ["The new server starts its work unless it sees the original running. For a mere copy, use --trial."]
        }
    }

    private static func lostLines(_ lost: JSONValue) -> [String] {
        let (effects, known, limit) = (lost["effects"].arrayValue ?? [], lost["knownUntil"].stringValue, 50)
        var lines = [""]
        if !effects.isEmpty {
            lines.append("These effects outside the cluster happened in the lost period, and are not undone:")
            for effect in effects.prefix(limit) {
                let count = effect.digits("count")
                lines.append("  " + effect.text("effect") + (count == "1" ? "" : " (\(count) times)"))
            }
            if effects.count > limit { lines.append("  and \(effects.count - limit) more") }
            if let file = lost["file"].stringValue { lines.append("The whole list is in \(file).") }
        } else if let known {
            lines.append("The archived log shows no effects outside the cluster up to \(known).")
        }
        return lines + [
            "Effects outside the cluster after \(known ?? lost.text("from")) are unknown: the archived log ends there.",
            "Check the .done and .failed folders of drop folders, mailboxes, watched tables, and what jobs call.",
        ]
    }

    @discardableResult
    private func show(_ report: [UInt8], or lines: (JSONValue) -> [String]) throws -> JSONValue {
        let document = try JSONParser.parse(report)
        try Console.lines(isJSON ? [document.compactText] : lines(document).map(TerminalText.sanitized))
        return document
    }
}
