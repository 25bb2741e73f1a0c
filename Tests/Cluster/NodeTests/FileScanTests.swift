import Basics
import Foundation
import ProcessEngine
import RaftCore
import RaftLog
import StateStore
import Synchronization
import System
import TestCatalogue
import Testing

@testable import Node

/// What nobody asks for is looked at all the same, and what is found is told.
@Suite struct FileScanTests {
    /// A group's files in a folder that is gone afterwards.
    private final class Files: Sendable {
        let path: String
        let source: SnapshotExchange.Source
        let log: any DurableLog
        let repairs = Mutex<[String]>([])

        init() throws {
            self.path = FileManager.default.temporaryDirectory.appendingPathComponent("scan-\(UUID().uuidString)").path
            for name in ["state", "history", "log"] {
                try FileManager.default.createDirectory(
                    atPath: "\(self.path)/\(name)",
                    withIntermediateDirectories: true
                )
            }
            let folder = try StateFolder(path: "\(self.path)/state", historyPath: "\(self.path)/history", group: 1)
            do {
                let state = try folder.open(0, mayCreate: true)
                try state.begin()
                try state.setMembership([1, 2, 3])
                try state.commit(StatePosition(appliedIndex: 3))
            }
            let history = try folder.openHistory(0)
            if let history {
                let live = folder.file(of: 0)
                let archiver = try HistoryArchiver(live: live, folder: history, retention: .seconds(80))
                try archiver.begin(after: 1, now: 0)
            }
            self.source = SnapshotExchange.Source(folder: folder, generation: 0, history: history)
            self.log = try SegmentRaftLog(
                path: "\(self.path)/log",
                identity: LogIdentity(node: NodeID(1), directory: 1),
                options: RaftLogOptions(preallocates: false, segmentBytes: 8192)
            )
            for group in 1...40 as ClosedRange<UInt32> {
                try self.log.createGroup(GroupID(group), incarnation: IncarnationID(1), configuration: .init())
            }
        }

        deinit { try? FileManager.default.removeItem(atPath: self.path) }

        func scan() -> (FileScan, DamageMonitor) {
            let damages = DamageMonitor(logger: .silent) { [self] _, reason in
                self.repairs.withLock { $0.append(reason) }
            }
            let scan = FileScan(
                log: self.log,
                sources: { [source] in [1: source] },
                damages: damages,
                logger: .silent,
                pace: FileScan.Pace(bytesPerSecond: 1 << 30, secondsBetweenPasses: 0.001, rowsRest: 0)
            )
            return (scan, damages)
        }

        func flip(_ file: String, byte: Int) throws {
            let url = URL(fileURLWithPath: "\(self.path)/\(file)")
            var bytes = try Data(contentsOf: url)
            bytes[byte] ^= 8
            let handle = try FileHandle(forWritingTo: url)
            try handle.seek(toOffset: UInt64(byte))
            try handle.write(contentsOf: bytes[byte...byte])
            try handle.close()
        }
    }

    /// Lets a scan run until it has made some passes more.
    private func passes(_ count: UInt64, of scan: FileScan) async throws {
        let target = scan.progress.passes + count
        let end = ContinuousClock.now + .seconds(30)
        while scan.progress.passes < target, ContinuousClock.now < end { try await Task.sleep(for: .milliseconds(2)) }
        #expect(scan.progress.passes >= target)
    }

    @Test func `sound files are looked at in full, again and again, and nothing is told`() async throws {
        let files = try Files()
        let (scan, damages) = files.scan()

        scan.start()
        try await self.passes(3, of: scan)
        scan.stop()

        #expect(damages.trouble == nil)
        #expect(scan.progress.bytesOfLastPass > 50_000)
        #expect(scan.progress.bytes >= 3 * scan.progress.bytesOfLastPass)
        #expect(scan.metricsText.contains("thalweg_scan_passes_total"))
        #expect(damages.metricsText.contains("thalweg_damage{kind=\"state\"} 0"))
    }

    @Test func `a damaged log is told of once, and repaired while it is open`() async throws {
        let files = try Files()
        let (scan, damages) = files.scan()
        let names = try FileManager.default.contentsOfDirectory(atPath: "\(files.path)/log")
        let newest = try #require(names.filter { $0.hasSuffix(".log") }.max())
        try files.flip("log/\(newest)", byte: 100)

        scan.start()
        try await self.passes(3, of: scan)
        scan.stop()

        #expect(damages.metricsText.contains("thalweg_damage_findings_total{kind=\"log\"} 1\n"))
        #expect(damages.trouble == nil)
        #expect(!FileManager.default.fileExists(atPath: "\(files.path)/log/\(newest)"))
        #expect(try files.log.groups().count == 40)
    }

    @Test(arguments: [("state/1/0/state.db", "state"), ("history/1/0/0.db", "history")])
    func `a changed bit is told once, has the group repaired, and is forgotten when it is gone`(
        file: String,
        kind: String
    ) async throws {
        let files = try Files()
        let (scan, damages) = files.scan()
        try files.flip(file, byte: 4096 * 2 + 77)

        scan.start()
        try await self.passes(3, of: scan)

        #expect(damages.trouble?.contains("page 3 of") == true)
        #expect(damages.metricsText.contains("thalweg_damage{kind=\"\(kind)\"} 1\n"))
        #expect(damages.metricsText.contains("thalweg_damage_findings_total{kind=\"\(kind)\"} 1\n"))
        #expect(files.repairs.withLock { $0.first?.contains("page 3 of") } == true)

        try files.flip(file, byte: 4096 * 2 + 77)
        try await self.passes(3, of: scan)
        scan.stop()
        #expect(damages.trouble == nil)
    }
}
