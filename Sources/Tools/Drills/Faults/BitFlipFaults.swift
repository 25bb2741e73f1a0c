import Glibc
import ProcessKit

extension FaultInjector {
    /// How long a node may take to notice, and then to be repaired, in seconds.
    private static let noticeLimit = 60.0
    /// Half the rate of the background scan, which leaves it time to checksum the rows.
    private static let scannedBytesPerSecond = Double(1 << 20)

    /// Flips bits at random places in one kind of file while the node runs. It passes when the node reports the damage
    /// and is repaired, or when two scans of all its files find nothing because the changed bytes were rewritten or
    /// unused. A damaged log may stop its node before it is repaired, so that node is always replaced.
    func flipBits(_ plan: FaultPlan, _ targets: [Int], _ record: inout FaultRecord) throws {
        let node = targets[0]
        let file = self.flips.next()
        var round = FlipTally.Round(file: file, isLeader: plan.target == .leader)
        guard let before = waitFor(seconds: 15, { self.flipMetrics(of: node) }) else {
            throw DrillFailure("Node \(node + 1) does not respond to a request for its metrics")
        }
        self.begin(&record)
        // A node that cannot read what it has acknowledged exits, which is correct.
        if file.isLog { self.cluster.markUnwanted(node) }
        let places = self.flip(plan.bits, file, of: node)
        round.bits = places.count
        record.prove("\(places.count) bits of \(file.rawValue) of node \(node + 1) flipped", !places.isEmpty)
        let flipped = self.stopwatch.seconds
        round.finding = self.awaitFinding(node, file, before)
        round.found = self.stopwatch.seconds - flipped
        switch round.finding {
        case .harmless, .none: break
        case .files, .work, .ended: try self.repair(node, file, round.finding, before, &record)
        }
        round.mended = self.stopwatch.seconds - flipped
        record.prove("found: \(round.finding.rawValue)", round.finding != .none)
        self.flips.add(round)
        try self.awaitReturn(targets, &record)
        if self.flips.count == plan.times { for line in self.flips.table { self.note(line) } }
    }

    /// Waits until the node reports the damage or exits.
    private func awaitFinding(_ node: Int, _ file: FlippedFile, _ before: FlipMetrics) -> FlipTally.Finding {
        // Only two complete scans show that damage is harmless, and the files grow throughout the drill.
        let scanSeconds = Double(Files.allocatedBytes(in: self.cluster.member(node).data)) / Self.scannedBytesPerSecond
        let found: FlipTally.Finding? = waitFor(seconds: Self.noticeLimit + 2 * scanSeconds, every: 0.02) {
            if self.isAborted.value { return FlipTally.Finding.none }
            if self.cluster.process(node)?.isRunning != true { return .ended }
            guard let now = self.flipMetrics(of: node) else { return nil }
            if now.findings > before.findings { return .files }
            if now.damages > before.damages { return .work }
            return now.passes >= before.passes + 2 ? .harmless : nil
        }
        return found ?? .none
    }

    /// Takes the steps that repair the node.
    private func repair(
        _ node: Int,
        _ file: FlippedFile,
        _ finding: FlipTally.Finding,
        _ before: FlipMetrics,
        _ record: inout FaultRecord
    ) throws {
        if file.isLog {
            if let process = self.cluster.process(node), process.isRunning {
                self.cluster.markUnwanted(node)
                process.signal(SIGKILL)
                _ = process.waitForEnd(seconds: 10)
            }
            Files.removeTree(self.cluster.member(node).data)
            return try self.joinAnew(node, &record)
        }
        if finding == .ended { try self.cluster.start(node) }
        let isSound: Bool? = waitFor(seconds: Self.noticeLimit, every: 0.02) {
            guard let now = self.flipMetrics(of: node), now.present == 0 else { return nil }
            return finding == .ended || now.repairs > before.repairs ? true : nil
        }
        record.prove("another member's files took the place of those of node \(node + 1)", isSound == true)
    }

    /// Nil when the node does not respond.
    private func flipMetrics(of node: Int) -> FlipMetrics? {
        let address = self.cluster.addresses[node]
        guard let reply = try? HTTPConnection.send(.get("/metrics"), to: address, timeoutSeconds: 2) else { return nil }
        let text = String(decoding: reply.body, as: UTF8.self)
        return FlipMetrics(
            findings: MetricMonitor.sum(of: "thalweg_damage_findings_total", in: text),
            present: MetricMonitor.sum(of: "thalweg_damage", in: text),
            damages: MetricMonitor.sum(of: "thalweg_state_damages_total", in: text),
            repairs: MetricMonitor.sum(of: "thalweg_state_repairs_total", in: text),
            passes: MetricMonitor.sum(of: "thalweg_scan_passes_total", in: text)
        )
    }

    /// Flips bits in the newest file of a kind; waits a moment for one that is empty.
    private func flip(_ count: Int, _ file: FlippedFile, of node: Int) -> [Int] {
        let path: String? = waitFor(seconds: 30, every: 0.2) {
            let path = file.path(in: self.cluster.member(node).data)
            return path.flatMap { file.usedBytes(of: $0) > 4_096 ? $0 : nil }
        }
        guard let path else { return [] }
        let size = file.usedBytes(of: path)
        let descriptor = open(path, O_RDWR | O_CLOEXEC)
        guard descriptor >= 0, size > 0 else { return [] }
        defer { close(descriptor) }
        var places: [Int] = []
        for _ in 0..<count {
            let place = Int.random(in: 0..<size)
            var byte: UInt8 = 0
            guard pread(descriptor, &byte, 1, off_t(place)) == 1 else { continue }
            byte ^= 1 << UInt8.random(in: 0..<8)
            if pwrite(descriptor, &byte, 1, off_t(place)) == 1 { places.append(place) }
        }
        return places
    }
}

enum FlippedFile: String, CaseIterable, Sendable {
    case state = "state.db"
    case stateWriteAhead = "state.db-wal"
    case history = "history"
    case historyWriteAhead = "history-wal"
    case log = "segment"

    var isLog: Bool { self == .log }

    /// Nil where there is none.
    func path(in data: String) -> String? {
        switch self {
        case .log:
            return Files.names(in: "\(data)/log").filter { $0.hasSuffix(".log") }.max().map { "\(data)/log/\($0)" }
        case .state, .stateWriteAhead: return Self.newest("\(data)/state/1").map { "\($0)/\(self.rawValue)" }
        case .history, .historyWriteAhead:
            let ending = self == .history ? ".db" : ".db-wal"
            guard let folder = Self.newest("\(data)/history/1") else { return nil }
            let name = Files.names(in: folder).filter { $0.hasSuffix(ending) }.max()
            return name.map { "\(folder)/\($0)" }
        }
    }

    /// How much of a file may be in use. A segment of the log has preallocated space after that.
    func usedBytes(of path: String) -> Int {
        guard self.isLog else { return Files.size(path) ?? 0 }
        return Files.contents(path)?.lastIndex { $0 != 0 }.map { $0 + 1 } ?? 0
    }

    private static func newest(_ folder: String) -> String? {
        Files.names(in: folder).compactMap { UInt64($0) }.max().map { "\(folder)/\($0)" }
    }
}
