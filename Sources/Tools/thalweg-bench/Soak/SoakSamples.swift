import Glibc
import ProcessKit

/// What a soak measures in each interval, and how that has changed by its end.
struct SoakSamples {
    /// Nothing should grow; this allows for noise.
    private static let growthAim = Aim(direction: .atMost, limit: 10)

    private let cluster: ThalwegCluster
    private let backups: String
    private var rounds = Rounds()
    /// The totals at the last sample.
    private var tally = SoakLoad.Tally()
    private var consumption: Consumption
    private var seconds = 0.0

    init(_ cluster: ThalwegCluster, backups: String) {
        self.cluster = cluster
        self.backups = backups
        self.consumption = Consumption.current(servers: cluster.processIDs)
    }

    /// Prints and keeps the figures of the time since the last call.
    /// - Throws: when a node has exited.
    mutating func take(_ load: SoakLoad) throws {
        let consumption = Consumption.current(servers: self.cluster.processIDs)
        let used = (consumption - self.consumption).serverProcessorSeconds
        let creation = load.tally.creation.since(self.tally.creation)
        let rate = Double(creation.count) / (load.seconds - self.seconds)
        let time = used * 1e6 / Double(max(1, creation.count))
        let memory = ProcessFacts(processID: getpid()).residentBytes ?? 0
        self.note(
            "load",
            [
                Measurement(id: "rate", title: "instances", value: rate, unit: .perSecond),
                Self.figure("processor", "processor time of each", time, .microseconds),
                Self.size("memory", "generator's memory", memory),
            ]
        )
        self.note(
            "latency",
            Self.latencies("creation", creation)
                + Self.latencies("completion", load.tally.completion.since(self.tally.completion))
                + Self.latencies("active", load.tally.activeSearch.since(self.tally.activeSearch))
                + Self.latencies("ended", load.tally.endedSearch.since(self.tally.endedSearch))
        )
        for node in self.cluster.nodes { self.note("node \(node.number)", try Self.figures(of: node)) }
        let copies = Self.bytes(in: self.backups) { $0.hasSuffix("/\(ThalwegCluster.group)/state.db") }
        self.note("backups", [Self.audited(copies.matching), Self.size("rest", "the rest", copies.other)])
        self.tally = load.tally
        self.consumption = consumption
        self.seconds = load.seconds
    }

    /// Adds each figure's growth from the second quarter to the last, with its samples.
    func add(to report: inout Report) {
        for samples in self.rounds.all {
            let (figure, values) = (samples[0], samples.map(\.value))
            guard let quarters = Self.quarters(values), quarters.second > 0 else {
                report.omit(figure.id, "there are too few samples above 0")
                continue
            }
            let percent = (quarters.last / quarters.second - 1) * 100
            var growth = Measurement(id: figure.id, title: "growth, \(figure.title)", value: percent, unit: .percent)
            growth.aim = figure.aim
            growth.add("second quarter", quarters.second, figure.unit)
            growth.add("last quarter", quarters.last, figure.unit)
            growth.add("highest", values.max() ?? 0, figure.unit)
            growth.samples = values
            report.add(growth)
        }
    }

    /// The medians of the second and the last quarter of values in the order of time; nil if there are too few to say.
    static func quarters(_ values: [Double]) -> (second: Double, last: Double)? {
        guard values.count >= 8 else { return nil }
        let size = values.count / 4
        let second = values[size..<(2 * size)].sorted()
        let last = values.suffix(size).sorted()
        return (second[size / 2], last[size / 2])
    }

    /// The disk space of the files whose paths match, and of the others. Hard links to one file count once.
    static func bytes(in folder: String, matching isMatch: (String) -> Bool) -> (matching: Int, other: Int) {
        var seen: Set<ino_t> = []
        var total = (matching: 0, other: 0)
        Files.walk(folder) { path, status in
            guard status.st_mode & S_IFMT == S_IFREG, seen.insert(status.st_ino).inserted else { return }
            let bytes = Int(status.st_blocks) * 512
            if isMatch(path) { total.matching += bytes } else { total.other += bytes }
        }
        return total
    }

    private mutating func note(_ subject: String, _ figures: [Measurement]) {
        Progress.line(
            "  \(subject): " + figures.map { "\($0.title) \($0.unit.text($0.value))" }.joined(separator: " · ")
        )
        for figure in figures {
            let id = "soak.\(subject.filter { $0 != " " }).\(figure.id)"
            let title = "\(subject): \(figure.title)"
            self.rounds.add(Measurement(id: id, title: title, value: figure.value, unit: figure.unit, aim: figure.aim))
        }
    }

    private static func figures(of node: ThalwegCluster.Node) throws -> [Measurement] {
        guard let facts = node.server.map({ ProcessFacts(processID: $0.processID) }), let memory = facts.residentBytes
        else {
            let log = (Files.text(node.logPath) ?? "").suffix(4_000)
            throw BenchError("Node \(node.number) has exited. The end of its log:\n\(log)")
        }
        let state = Self.bytes(in: node.data + "/state") { $0.hasPrefix("\(node.data)/state/\(ThalwegCluster.group)/") }
        let folder = Self.bytes(in: node.data) { $0.hasPrefix(node.data + "/state/") }
        return [
            Self.size("memory", "memory", memory),
            Self.figure("descriptors", "descriptors", Double(facts.descriptors), .count),
            Self.figure("threads", "threads", Double(facts.threads), .count),
            Self.size("log", "log", Files.allocatedBytes(in: node.data + "/log")),
            Self.size("history", "history and events", Files.allocatedBytes(in: node.data + "/history")),
            Self.audited(state.matching),
            Self.size("state", "other state", state.other),
            Self.size("folder", "data folder without state", folder.other),
        ]
    }

    /// Has no aim, because the audit log grows until it has 500,000 entries.
    private static func audited(_ bytes: Int) -> Measurement {
        Measurement(id: "audit", title: "state with the audit log", value: Double(bytes) / 1e6, unit: .megabytes)
    }

    private static func latencies(_ name: String, _ times: LatencyHistogram) -> [Measurement] {
        [("p50", times.median), ("p99", times.p99)].map { quantile, time in
            Self.figure("\(name).\(quantile)", "\(name) \(quantile)", Double(time) / 1e6, .milliseconds)
        }
    }

    private static func size(_ id: String, _ title: String, _ bytes: Int) -> Measurement {
        Self.figure(id, title, Double(bytes) / 1e6, .megabytes)
    }

    /// Its aim is that of its growth.
    private static func figure(_ id: String, _ title: String, _ value: Double, _ unit: Unit) -> Measurement {
        Measurement(id: id, title: title, value: value, unit: unit, aim: Self.growthAim)
    }
}
