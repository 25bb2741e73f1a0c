/// The tables that all forms of a report show.
struct ReportTables {
    struct Table: Hashable {
        var title: String
        var heading: [String]
        var rows: [[String]]
    }

    let record: DrillRecord

    var summary: String {
        if let reason = self.record.aborted { return "NOT FINISHED: \(reason)" }
        return self.record.hasPassed ? "PASSED" : "FAILED"
    }

    /// One sentence with the numbers that matter most.
    var sentence: String {
        let recoveries = Distribution(self.record.recoveries.compactMap { $0 })
        var text = "\(self.record.acknowledgements.count) commands acknowledged"
        if !self.record.faults.isEmpty {
            text += ", \(self.record.faults.count) faults"
            if let median = recoveries.median, let maximum = recoveries.maximum {
                text += "; next command after \(Figures.milliseconds(median)) (median), "
                text += "\(Figures.milliseconds(maximum)) (longest)"
            }
        }
        let pause = self.record.longestPause
        if pause > 0 { text += "; longest pause: \(Figures.milliseconds(pause))" }
        return text
    }

    /// The table of outages: time to detection, time to recovery, and losses. Empty for a drill that waited for no
    /// alarm and restored nothing.
    var outage: Table {
        let faults = zip(self.record.faults, self.record.recoveries).filter {
            $0.0.detection != nil || $0.0.loss != nil
        }
        func figure(_ seconds: [Double]) -> String {
            let all = Distribution(seconds)
            guard let median = all.median, let maximum = all.maximum else { return "-" }
            let longest = Figures.milliseconds(maximum)
            return seconds.count == 1 ? longest : "\(Figures.milliseconds(median)) (median), \(longest) (longest)"
        }
        let isAllKnown = !self.record.findings.contains { $0.kind == .lost }
        var lost = isAllKnown ? self.record.excused.text : "MORE THAN WAS ANNOUNCED"
        for (fault, _) in faults {
            guard let since = fault.loss?.since.values.min() else { continue }
            let distance = Figures.milliseconds(abs(fault.began - since))
            lost += "; announced: all from \(distance) \(since <= fault.began ? "before" : "after") the fault on"
        }
        let serving = faults.compactMap { fault, time in time.map { $0 + fault.recoveryBase - fault.began } }
        let rows = [
            ["detected after", figure(faults.compactMap { $0.0.detection })],
            ["serving again after", figure(serving)],
            ["all nodes back after", figure(faults.map { ($0.0.ended ?? $0.0.began) - $0.0.began })],
            ["data lost", lost],
        ]
        return Table(title: "Outage", heading: ["what", "how much"], rows: faults.isEmpty ? [] : rows)
    }

    private var facts: Table {
        let origin = self.record.origin
        let cluster = origin.clusterName.map { "\($0) (\(origin.clusterID))" } ?? origin.clusterID
        let rows = [
            ["date", origin.date], ["cluster", cluster + (self.record.isOfRunningCluster ? "" : " (temporary)")],
            ["release", origin.version], ["user", origin.user],
            ["longest pause", Figures.milliseconds(self.record.longestPause)], ["lost", "\(self.record.lost)"],
            ["doubled", "\(self.record.doubled)"],
        ]
        return Table(title: "Summary", heading: ["what", "value"], rows: rows)
    }

    var all: [Table] { [self.facts, self.verdicts, self.outage, self.faults, self.load, self.gaps] + self.findings }

    private var verdicts: Table {
        Table(
            title: "Expectations",
            heading: ["", "expected", "found"],
            rows: self.record.verdicts.map { [$0.holds ? "ok" : "FAILED", $0.expectation, $0.found] }
        )
    }

    private var faults: Table {
        let recoveries = self.record.recoveries
        return Table(
            title: "Faults",
            heading: ["at", "fault", "target", "lasted", "next command after", "seen from outside"],
            rows: zip(self.record.faults, recoveries).map { fault, recovery in
                var proofs = fault.proofs.map { ($0.holds ? "" : "NOT PROVEN: ") + $0.text }
                if let failure = fault.failure { proofs.append("FAILED: \(failure)") }
                return [
                    Figures.seconds(fault.began - self.record.loadBegan), fault.kind.rawValue, fault.target,
                    Figures.seconds((fault.ended ?? fault.began) - fault.began),
                    recovery.map { Figures.milliseconds($0) } ?? "never",
                    proofs.joined(separator: "; "),
                ]
            }
        )
    }

    private var load: Table {
        let seconds = max(0.001, self.record.loadEnded - self.record.loadBegan)
        var rows = [
            ["duration", Figures.seconds(seconds)],
            ["acknowledged commands", "\(self.record.acknowledgements.count)"],
            ["100 ms with an acknowledged command", Figures.percent(self.record.timeline.availability)],
        ]
        for model in LoadModel.allCases {
            if let count = self.record.instances[model] { rows.append(["instances of \(model.rawValue)", "\(count)"]) }
        }
        rows.append(["jobs completed", "\(self.record.jobsCompleted)"])
        if let delay = self.record.jobDelayText { rows.append(["delay of a job of 'thalweg work'", delay]) }
        rows.append(["messages published", "\(self.record.messagesPublished)"])
        rows.append(["operations on registers", "\(self.record.registerOperations)"])
        for (reason, count) in self.record.repeats.sorted(by: { $0.key < $1.key }) {
            rows.append(["sent again because: \(reason)", "\(count)"])
        }
        rows.append(["network", self.record.network])
        return Table(title: "Load", heading: ["what", "how much"], rows: rows)
    }

    private var gaps: Table {
        Table(
            title: "Longest times without an acknowledged command",
            heading: ["from", "length"],
            rows: self.record.timeline.gaps.prefix(10).map { gap in
                [Figures.seconds(gap.from - self.record.loadBegan), Figures.milliseconds(gap.length)]
            }
        )
    }

    private var findings: [Table] {
        guard !self.record.findings.isEmpty else { return [] }
        let rows = self.record.findings.map { [$0.kind.rawValue, $0.text] }
        return [Table(title: "Findings", heading: ["kind", "what"], rows: rows)]
    }
}
