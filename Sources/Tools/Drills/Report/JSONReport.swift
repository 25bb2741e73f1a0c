import JSON

/// The report for machines. Times are in seconds, from the beginning of the load.
enum JSONReport {
    /// How many faults, findings and intervals the cluster keeps.
    private static let keptItems = 50
    private static let keptIntervals = 600

    static func bytes(_ record: DrillRecord) -> [UInt8] {
        JSONValue.object(Self.members(record)).serializedPretty() + [10]
    }

    /// Small enough for the cluster's log.
    static func abridged(_ record: DrillRecord) -> JSONValue {
        var members = Self.members(record)
        for name in ["faults", "findings"] {
            let items = members[name]?.arrayValue ?? []
            members.set(name, .array(Array(items.prefix(Self.keptItems))))
            members.set("\(name)LeftOut", .int(Int64(max(0, items.count - Self.keptItems))))
        }
        let counts = record.timeline.counts
        let width = max(1, (counts.count + Self.keptIntervals - 1) / Self.keptIntervals)
        let sums = stride(from: 0, to: counts.count, by: width).map { counts[$0...].prefix(width).reduce(0, +) }
        members.set("acknowledgedPerInterval", .array(sums.map { .int(Int64($0)) }))
        members.set("intervalSeconds", Self.number(Timeline.interval * Double(width)))
        return .object(members)
    }

    static func members(_ record: DrillRecord) -> JSONObject {
        let timeline = record.timeline
        let recoveries = Distribution(record.recoveries.compactMap { $0 })
        var members = JSONObject()
        members.set("scenario", .string(record.scenario.name))
        members.set("hypothesis", .string(record.scenario.hypothesis))
        members.set("drillKey", record.origin.key.map { .string($0) } ?? .null)
        members.set("startDate", .string(record.origin.date))
        members.set("clusterId", .string(record.origin.clusterID))
        members.set("clusterName", record.origin.clusterName.map { .string($0) } ?? .null)
        members.set("version", .string(record.origin.version))
        members.set("username", .string(record.origin.user))
        members.set("lost", record.isAudited ? .int(Int64(record.lost)) : .null)
        members.set("doubled", record.isAudited ? .int(Int64(record.doubled)) : .null)
        members.set("isShort", .bool(record.isShort))
        members.set("hasPassed", .bool(record.hasPassed))
        members.set("aborted", record.aborted.map { .string($0) } ?? .null)
        members.set("network", .string(record.network))
        members.set("nodes", .int(Int64(record.nodeNames.count)))
        members.set("loadSeconds", Self.number(record.loadEnded - record.loadBegan))
        members.set("acknowledgedCommands", .int(Int64(record.acknowledgements.count)))
        members.set("availability", Self.number(timeline.availability))
        members.set("longestGapSeconds", Self.number(record.longestPause))
        members.set(
            "recoverySeconds",
            JSONValue(members: [
                "p50": recoveries.median.map { Self.number($0) } ?? .null,
                "p90": recoveries.quantile(0.9).map { Self.number($0) } ?? .null,
                "max": recoveries.maximum.map { Self.number($0) } ?? .null,
                "count": .int(Int64(recoveries.sorted.count)),
            ])
        )
        members.set("expectations", .array(record.verdicts.map(Self.verdict)))
        members.set(
            "faults",
            .array(zip(record.faults, record.recoveries).map { Self.fault($0, $1, record) })
        )
        members.set("findings", .array(record.findings.map(Self.finding)))
        members.set(
            "lostAsAnnounced",
            JSONValue(members: [
                "instances": .int(Int64(record.excused.instances)), "messages": .int(Int64(record.excused.messages)),
                "completions": .int(Int64(record.excused.completions)),
            ])
        )
        var instances = JSONObject()
        for model in LoadModel.allCases {
            if let count = record.instances[model] { instances.set(model.rawValue, .int(Int64(count))) }
        }
        members.set("instances", .object(instances))
        members.set("jobsCompleted", .int(Int64(record.jobsCompleted)))
        members.set("longestJobDelaySeconds", record.jobDelays.max().map { Self.number($0) } ?? .null)
        members.set("messagesPublished", .int(Int64(record.messagesPublished)))
        members.set("registerOperations", .int(Int64(record.registerOperations)))
        members.set("acknowledgedPerInterval", .array(timeline.counts.map { .int(Int64($0)) }))
        members.set("intervalSeconds", Self.number(Timeline.interval))
        return members
    }

    /// Rounds to microseconds.
    private static func number(_ value: Double) -> JSONValue {
        let rounded = (value * 1_000_000).rounded() / 1_000_000
        return JSONNumber(text: "\(rounded)").map { .number($0) } ?? .null
    }

    private static func verdict(_ verdict: Verdict) -> JSONValue {
        JSONValue(members: [
            "expectation": .string(verdict.expectation), "found": .string(verdict.found), "holds": .bool(verdict.holds),
        ])
    }

    private static func finding(_ finding: Finding) -> JSONValue {
        JSONValue(members: ["kind": .string(finding.kind.rawValue), "text": .string(finding.text)])
    }

    private static func fault(_ fault: FaultRecord, _ recovery: Double?, _ record: DrillRecord) -> JSONValue {
        JSONValue(members: [
            "fault": .string(fault.kind.rawValue),
            "target": .string(fault.target),
            "began": Self.number(fault.began - record.loadBegan),
            "ended": fault.ended.map { Self.number($0 - record.loadBegan) } ?? .null,
            "recoverySeconds": recovery.map { Self.number($0) } ?? .null,
            "detectionSeconds": fault.detection.map { Self.number($0) } ?? .null,
            "isProven": .bool(fault.isProven),
            "failure": fault.failure.map { .string($0) } ?? .null,
            "proofs": .array(
                fault.proofs.map { JSONValue(members: ["text": .string($0.text), "holds": .bool($0.holds)]) }
            ),
        ])
    }
}
