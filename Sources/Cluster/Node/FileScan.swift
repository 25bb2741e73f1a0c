import Basics
import Foundation
import RaftLog
import SQLite
import StateMachine
import StateStore
import Synchronization
import System

/// Slowly reads all state, history and log files on a background thread, verifying each page's checksum and each
/// state's digest. This finds damage in unused data while other replicas can still repair it.
final class FileScan: Sendable {
    /// Returns each group's current files.
    typealias Sources = @Sendable () -> [GroupID: SnapshotExchange.Source]

    struct Pace: Sendable {
        /// 2 MiB a second: a gibibyte in nine minutes, for less than a hundredth of one core.
        var bytesPerSecond = 2 << 20
        /// The minimum time between the starts of two passes.
        var secondsBetweenPasses = 60.0
        /// Seconds to pause for each second spent reading rows.
        var rowsRest = 4.0
        /// The time limit for reading rows, because the state's write-ahead log cannot be reset meanwhile.
        var rowsSeconds = 5.0
    }

    struct Progress: Sendable {
        var passes: UInt64 = 0
        var bytes: UInt64 = 0
        /// Bytes of the current pass.
        var bytesOfPass: UInt64 = 0
        var bytesOfLastPass: UInt64 = 0
        var secondsOfLastPass = 0.0
    }

    private struct Stopped: Error {}

    /// The digest of a larger state is not verified.
    private static let summedBytes: Int64 = 128 << 20
    private static let rowsPerStep = 500
    /// How long a pass waits for groups to compact unreadable entries. The next pass continues the repair.
    private static let repairSeconds = 30

    private let log: any DurableLog
    private let sources: Sources
    private let damages: DamageMonitor
    private let logger: Logger
    private let pace: Pace
    private let signal = StopSignal()
    private let known = Mutex(Progress())
    private let finished = DispatchSemaphore(value: 0)

    init(log: any DurableLog, sources: @escaping Sources, damages: DamageMonitor, logger: Logger, pace: Pace = Pace()) {
        self.log = log
        self.sources = sources
        self.damages = damages
        self.logger = logger
        self.pace = pace
    }

    var progress: Progress { known.withLock { $0 } }

    func start() {
        startThread("scan") { [self] in
            while signal.rest(seconds: pace.secondsBetweenPasses) {
                do { try pass() } catch is Stopped { break } catch {
                    logger.warning("cannot scan the files for damage; retrying", metadata: ["error": "\(error)"])
                }
            }
            finished.signal()
        }
    }

    func stop() {
        signal.stop()
        finished.wait()
    }

    // MARK: A pass

    /// Scans every file once.
    private func pass() throws {
        let started = ContinuousClock.now
        known.withLock { $0.bytesOfPass = 0 }
        let all = sources().sorted { $0.key < $1.key }
        for (group, source) in all {
            try scan(group, source)
            // Opening a small group's files costs more than reading them.
            if NodeGroups.areMany(all.count), !signal.rest(seconds: 0.5) { throw Stopped() }
        }
        try scanLog()
        let seconds = (ContinuousClock.now - started) / .seconds(1)
        known.withLock { progress in
            progress.passes += 1
            progress.bytesOfLastPass = progress.bytesOfPass
            progress.secondsOfLastPass = seconds
        }
    }

    private func scan(_ group: GroupID, _ source: SnapshotExchange.Source) throws {
        let state = source.folder.file(of: source.generation)
        var found = try findings(in: state.path, vfs: state.vfs)
        if found.isEmpty {
            do {
                if let difference = try differenceOfRows(state) { found = [difference] }
            } catch let error as SQLiteError where error.isCorrupt {
                found = [error.damage?.description ?? error.description]
            }
        }
        guard sources()[group]?.generation == source.generation else { return }
        notify(found, about: .state(group: group))
        guard let history = source.history else { return }
        found = history.damages.map(\.reason)
        let damaged = Set(history.damages.map(\.partition))
        for partition in history.partitions where !damaged.contains(partition.start) {
            found += try findings(in: history.path(of: partition.start), vfs: nil)
        }
        guard sources()[group]?.generation == source.generation else { return }
        notify(found, about: .history(group: group))
    }

    /// A damaged log is repaired in place (`docs/internals/raft.md`).
    private func scanLog() throws {
        let findings = try log.inspect(pause: pause)
        notify(findings, about: .log)
        guard !findings.isEmpty else { return }
        for _ in 0..<FileScan.repairSeconds {
            let isSound = try log.repair { try wait(seconds: 0.005) }
            if isSound { return damages.foundSound(.log) }
            try wait(seconds: 1)
        }
    }

    private func notify(_ findings: [String], about subject: DamageMonitor.Subject) {
        if findings.isEmpty { return damages.foundSound(subject) }
        for finding in findings { damages.note(subject, finding) }
    }

    /// Verifies the page checksums of a database and its write-ahead file.
    private func findings(in path: String, vfs: String?) throws -> [String] {
        guard let file = try StoredFile(database: path, vfs: vfs) else { return [] }
        let result = try PageInspection.inspect(file, path: path, pause: pause) { Thread.sleep(forTimeInterval: 0.05) }
        return result.damaged.map(\.description)
    }

    /// Compares the rows of a state with its digest.
    private func differenceOfRows(_ file: StateFile) throws -> String? {
        guard let stored = try StoredFile(database: file.path, vfs: file.vfs),
            try stored.byteCount() <= FileScan.summedBytes
        else { return nil }
        let scan = try DigestScan(try file.openReader(cacheBytes: 1 << 20), schema: file.schema)
        let end = ContinuousClock.now + .seconds(pace.rowsSeconds)
        while ContinuousClock.now < end {
            let started = ContinuousClock.now
            if let digest = try scan.advance(rows: FileScan.rowsPerStep) {
                guard digest != scan.expected else { return nil }
                return "the rows of '\(file.path)' do not sum up to what is kept of them at entry "
                    + "\(scan.position.appliedIndex)"
            }
            let seconds = (ContinuousClock.now - started) / .seconds(1)
            try wait(seconds: seconds * pace.rowsRest)
        }
        return nil
    }

    // MARK: Throttling

    private func pause(_ bytes: Int) throws {
        known.withLock { progress in
            progress.bytes += UInt64(bytes)
            progress.bytesOfPass += UInt64(bytes)
        }
        try wait(seconds: Double(bytes) / Double(pace.bytesPerSecond))
    }

    private func wait(seconds: Double) throws {
        guard signal.rest(seconds: seconds) else { throw Stopped() }
    }

    /// In the Prometheus text format.
    var metricsText: String {
        let progress = self.progress
        let figures: [(name: String, kind: String, help: String, value: String)] = [
            ("thalweg_scan_passes_total", "counter", "Complete scans of this node's files.", "\(progress.passes)"),
            ("thalweg_scan_bytes_total", "counter", "Bytes that were compared with their sums.", "\(progress.bytes)"),
            ("thalweg_scan_pass_bytes", "gauge", "Bytes of the present scan so far.", "\(progress.bytesOfPass)"),
            (
                "thalweg_scan_last_pass_bytes", "gauge", "Bytes of the last complete scan.",
                "\(progress.bytesOfLastPass)"
            ),
            (
                "thalweg_scan_last_pass_seconds", "gauge", "How long the last complete scan took.",
                "\(progress.secondsOfLastPass)"
            ),
        ]
        return figures.map { figure in
            """
            # HELP \(figure.name) \(figure.help)
            # TYPE \(figure.name) \(figure.kind)
            \(figure.name) \(figure.value)

            """
        }.joined()
    }
}
