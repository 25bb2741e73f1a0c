/// One expectation and what was found.
struct Verdict: Hashable, Sendable {
    var expectation: String
    var found: String
    var holds: Bool

    /// All expectations of a drill's scenario, most important first. Pure.
    static func all(of record: DrillRecord) -> [Verdict] {
        guard record.isAudited else { return record.cleanup.map { [$0] } ?? [] }
        let expected = record.scenario.expectations
        var result = [Self.effect(record)]
        if expected.nothingLost {
            let beyond = record.faults.contains { $0.loss != nil } ? " beyond what was announced" : ""
            result.append(Self.findings(record, .lost, "nothing acknowledged is lost\(beyond)"))
        }
        if expected.nothingDoubled { result.append(Self.findings(record, .doubled, "nothing is done twice")) }
        let limit = Figures.seconds(expected.finishAll)
        result.append(Self.findings(record, .stuck, "all instances end within \(limit) after the load"))
        result.append(Self.findings(record, .wrong, "every node shows what clients were told"))
        if expected.linearizable, record.scenario.load.registers > 0 {
            let found = record.registers
            result.append(Verdict(expectation: "registers are linearizable", found: found.text, holds: found.holds))
        }
        if expected.digestsEqual, record.nodeNames.count > 1 { result.append(Self.digests(record)) }
        result += Self.recovery(record) + Self.alarms(record)
        if let least = expected.availability {
            let availability = record.timeline.availability
            result.append(
                Verdict(
                    expectation: "in \(Figures.percent(least)) of all 100 ms something is acknowledged",
                    found: Figures.percent(availability),
                    holds: availability >= least
                )
            )
        }
        if let limit = expected.jobDelay { result.append(Self.jobDelay(record, limit)) }
        if expected.refusesWithoutQuorum { result.append(Self.quorum(record)) }
        if let cleanup = record.cleanup { result.append(cleanup) }
        // Nothing watches the processes of a running cluster.
        guard !record.isOfRunningCluster else { return result }
        result.append(
            Verdict(
                expectation: "no process ends by itself",
                found: record.crashes.isEmpty ? "none did" : record.crashes.joined(separator: "; "),
                holds: record.crashes.isEmpty
            )
        )
        return result
    }

    private static func effect(_ record: DrillRecord) -> Verdict {
        let proven = record.faults.count { $0.isProven }
        let planned = record.scenario.faults.isEmpty ? 0 : 1
        return Verdict(
            expectation: "every fault takes effect, seen from outside",
            found: "\(proven) of \(record.faults.count) strikes",
            holds: proven == record.faults.count && record.faults.count >= planned
        )
    }

    private static func findings(_ record: DrillRecord, _ kind: Finding.Kind, _ expectation: String) -> Verdict {
        let texts = record.findings.filter { $0.kind == kind }.map { $0.text }
        let more = texts.count > 3 ? " and \(texts.count - 3) more" : ""
        return Verdict(
            expectation: expectation,
            found: texts.isEmpty ? "yes" : texts.prefix(3).joined(separator: "; ") + more,
            holds: texts.isEmpty
        )
    }

    private static func digests(_ record: DrillRecord) -> Verdict {
        let known = record.digests.compactMap { $0 }
        let count = record.nodeNames.count - record.absentNodes
        return Verdict(
            expectation: "all nodes have the same state",
            found: known.count < count
                ? "\(known.count) of \(count) nodes told a recent digest"
                : Set(known).count == 1 ? "digest \(known[0])" : "digests \(known.joined(separator: ", "))",
            holds: known.count == count && Set(known).count == 1
        )
    }

    private static func recovery(_ record: DrillRecord) -> [Verdict] {
        let expected = record.scenario.expectations
        let values = record.recoveries
        let distribution = Distribution(values.map { $0 ?? .infinity })
        func verdict(_ limit: Double?, _ found: Double?, _ name: String) -> Verdict? {
            guard let limit else { return nil }
            let isFinite = found?.isFinite ?? false
            return Verdict(
                expectation: "\(name) time from a fault to the next acknowledged command at most "
                    + Figures.milliseconds(limit),
                found: isFinite ? Figures.milliseconds(found ?? 0) : "nothing was acknowledged any more",
                holds: isFinite && (found ?? .infinity) <= limit
            )
        }
        return [
            verdict(expected.recoveryMedian, distribution.median, "median"),
            verdict(expected.recoveryMaximum, distribution.maximum, "longest"),
        ].compactMap { $0 }
    }

    private static func jobDelay(_ record: DrillRecord, _ limit: Double) -> Verdict {
        Verdict(
            expectation: "longest delay of a job of 'thalweg work' at most \(Figures.milliseconds(limit))",
            found: record.jobDelayText ?? "the load had no such job",
            holds: record.jobDelays.max() ?? .infinity <= limit
        )
    }

    private static func alarms(_ record: DrillRecord) -> [Verdict] {
        let expected = record.scenario.expectations
        var result = record.alarms.map {
            Verdict(expectation: "alarm: \($0.text)", found: $0.holds ? "seen" : "not seen", holds: $0.holds)
        }
        let sent = record.faults.compactMap(\.alarm)
        if let shown = sent.first(where: { !$0.holds }) ?? sent.last {
            let expectation = "an alarm marked as a drill is raised, and reaches every channel that takes it"
            result.append(Verdict(expectation: expectation, found: shown.text, holds: shown.holds))
        }
        if let limit = expected.detectionMaximum {
            let longest = record.faults.compactMap(\.detection).max()
            result.append(
                Verdict(
                    expectation: "longest time from a fault to its alarm at most \(Figures.milliseconds(limit))",
                    found: longest.map(Figures.milliseconds) ?? "no alarm",
                    holds: longest ?? .infinity <= limit
                )
            )
        }
        if !expected.noAlarms.isEmpty {
            result.append(
                Verdict(
                    expectation: "no alarm \(expected.noAlarms.joined(separator: " or "))",
                    found: record.falseAlarms.first ?? "none was raised",
                    holds: record.falseAlarms.isEmpty
                )
            )
        }
        return result
    }

    private static func quorum(_ record: DrillRecord) -> Verdict {
        let failed = record.quorum.filter { !$0.holds }
        return Verdict(
            expectation: "without a majority: clear refusals, stale reads",
            found: record.quorum.isEmpty
                ? "never asked"
                : (failed.isEmpty ? record.quorum : failed).prefix(2).map { $0.text }.joined(separator: "; "),
            holds: failed.isEmpty && !record.quorum.isEmpty
        )
    }
}
