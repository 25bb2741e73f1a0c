import Basics
import Foundation
import ProcessEngine
import SQLite
import StateStore
import TestCatalogue
import Testing
import Tiers

/// Changes bits of files at random, as a disk does. Whatever is changed, nobody gets a wrong answer: what is found is
/// what was stored, an older state that the log brings forward, or an error.
@Suite struct BitFlipTests {
    private static let count = Tier.isLong ? 1_000 : 40

    /// What became of the changes.
    private struct Tally {
        var refused = 0
        var found = 0
        var older = 0
        var harmless = 0

        func report(_ kind: String) {
            print(
                "\(kind): refused when opened \(self.refused), found when read \(self.found), "
                    + "older and replayed \(self.older), harmless \(self.harmless)"
            )
        }
    }

    private static func flip(_ bit: Int, of path: String) throws {
        var bytes = [UInt8](try Data(contentsOf: URL(fileURLWithPath: path)))
        bytes[bit / 8] ^= 1 << UInt8(bit % 8)
        try Data(bytes).write(to: URL(fileURLWithPath: path))
    }

    private static func isAboutDamage(_ error: any Error) -> Bool {
        switch error {
        case let error as SQLiteError: error.isCorrupt
        case let error as StateStoreError: error.code != .gap
        default: error is HistoryDamage
        }
    }

    // MARK: State

    /// A state in several transactions, as a killed process leaves it, and what it was after each of them.
    private struct KilledState {
        var folder: String
        var digests: [UInt64: StateDigest] = [:]
        var rows: [UInt64: [ViewRow]] = [:]
        var last: UInt64 = 0
    }

    private static func killedState(in folder: String, checkpoints: Bool) throws -> KilledState {
        let live = folder + "/live"
        try FileManager.default.createDirectory(atPath: live, withIntermediateDirectories: true)
        var options = StateOptions()
        options.checkpointBytes = checkpoints ? 4096 : 1 << 30
        let state = try SQLiteState(folder: live, options: options)
        var killed = KilledState(folder: folder + "/killed")
        // If all of it is lost the log brings a new state forward; it is asked whether it can.
        killed.digests[0] = state.digest
        killed.rows[0] = []
        for index in 1...12 as ClosedRange<UInt64> {
            if index % 4 == 0 { state.requestDurableCommit() }
            try state.begin()
            if index == 1 { try state.insert(Sample.definition(1)) }
            for number in 0..<12 {
                let key = Int64(index) * 10_000 + Int64(number) * 10
                try state.insert(Sample.instance(key))
                try state.insert(Sample.element(key + 1, instance: key))
                try state.insert(Sample.job(key + 2, instance: key))
            }
            try state.commit(Sample.position(index))
            killed.digests[index] = state.digest
            killed.rows[index] = try Self.rows(live)
        }
        if checkpoints { try state.checkpointIfNeeded() }
        killed.last = 12
        try FileManager.default.copyItem(atPath: live, toPath: killed.folder)
        return killed
    }

    private static func rows(_ folder: String) throws -> [ViewRow] {
        let pool = ReaderPool(live: StateFile(path: "\(folder)/\(StateFile.name)"), history: nil)
        defer { pool.close() }
        return try [View.processInstance, .elementInstance, .job].flatMap {
            try pool.search(SearchRequest(view: $0, limit: 1_000)).rows
        }
    }

    @Test(arguments: [false, true])
    func `no changed bit of a state gives a wrong answer`(inWriteAheadPart: Bool) throws {
        try withFolder { folder in
            let killed = try Self.killedState(in: folder, checkpoints: !inWriteAheadPart)
            let name = StateFile.name + (inWriteAheadPart ? "-wal" : "")
            let size = try Data(contentsOf: URL(fileURLWithPath: "\(killed.folder)/\(name)")).count
            var generator = SplitMix64(seed: inWriteAheadPart ? 1 : 2)
            var tally = Tally()
            for _ in 0..<Self.count {
                let bit = Int.random(in: 0..<size * 8, using: &generator)
                let target = folder + "/flipped"
                try? FileManager.default.removeItem(atPath: target)
                try FileManager.default.copyItem(atPath: killed.folder, toPath: target)
                try Self.flip(bit, of: "\(target)/\(name)")
                try Self.judge(target, killed, &tally, "bit \(bit) of \(name)")
            }
            tally.report("state, \(inWriteAheadPart ? "write-ahead file" : "database file")")
            #expect(tally.refused + tally.found + tally.older > Self.count / 4)
        }
    }

    private static func judge(_ folder: String, _ killed: KilledState, _ tally: inout Tally, _ place: String) throws {
        var state: SQLiteState?
        do {
            let opened = try SQLiteState(folder: folder)
            state = opened
            let index = opened.position.appliedIndex.rawValue
            #expect(opened.durableAppliedIndex.rawValue <= index, "\(place)")
            #expect(opened.digest == killed.digests[index], "\(place)")
            #expect(try Self.rows(folder) == killed.rows[index], "\(place)")
            #expect(try SQLiteState.recomputeDigest(opened.openReader()) == opened.digest, "\(place)")
            if index == killed.last { tally.harmless += 1 } else { tally.older += 1 }
        } catch {
            #expect(Self.isAboutDamage(error), "\(place): \(error)")
            if state == nil { tally.refused += 1 } else { tally.found += 1 }
        }
    }

    // MARK: History

    @Test(arguments: [false, true])
    func `no changed bit of a history gives a wrong answer`(inWriteAheadPart: Bool) throws {
        // given: all but a few instances are in the history alone
        let world = try SearchWorld(seed: 31)
        for _ in 0..<40 { try world.addInstance() }
        let source = try HistoryFolder(path: world.historyPath, group: 1)
        let archiver = try HistoryArchiver(live: world.live, folder: source, retention: .seconds(80))
        for index in 1...8 as ClosedRange<UInt64> {
            try archiver.append(
                entries: [
                    HistoryEntry(index: LogIndex(index), term: 1, time: 1, payload: [UInt8](repeating: 7, count: 900))
                ],
                now: 0
            )
            try world.remove(try archiver.archive(limit: 5, now: 0))
        }
        if !inWriteAheadPart { try Database(path: source.path(of: 0)).checkpoint(.truncate) }
        let killed = world.folder + "/killed"
        try FileManager.default.copyItem(atPath: world.historyPath, toPath: killed)
        let name = "1/0/0.db" + (inWriteAheadPart ? "-wal" : "")
        let size = try Data(contentsOf: URL(fileURLWithPath: "\(killed)/\(name)")).count
        var generator = SplitMix64(seed: inWriteAheadPart ? 3 : 4)
        var tally = Tally()

        // when
        for _ in 0..<Self.count {
            let bit = Int.random(in: 0..<size * 8, using: &generator)
            let target = world.folder + "/flipped"
            try? FileManager.default.removeItem(atPath: target)
            try FileManager.default.copyItem(atPath: killed, toPath: target)
            try Self.flip(bit, of: "\(target)/\(name)")
            let folder = try HistoryFolder(path: target, group: 1, step: archiver.step)
            if folder.damages.isEmpty {
                Self.judge(folder, world, &tally, "bit \(bit) of \(name)")
            } else {
                #expect(throws: HistoryDamage.self) {
                    try ReaderPool(live: world.live, history: folder).entries(after: 0, limit: 100)
                }
                tally.refused += 1
            }
        }

        // then
        tally.report("history, \(inWriteAheadPart ? "write-ahead file" : "database file")")
        #expect(tally.refused + tally.found > Self.count / 4)
    }

    private static func judge(_ folder: HistoryFolder, _ world: SearchWorld, _ tally: inout Tally, _ place: String) {
        let pool = ReaderPool(live: world.live, history: folder)
        defer { pool.close() }
        do {
            for view in EngineRecords.views {
                let page = try pool.search(SearchRequest(view: view, limit: 10_000))
                #expect(page.rows == world.rows[view]?.map { $0.row }, "\(place)")
            }
            let entries = try pool.entries(after: 0, limit: 100)
            #expect(
                entries.map(\.index.rawValue) == Array(1...8) && entries.allSatisfy { $0.payload.count == 900 },
                "\(place)"
            )
            #expect(entries.allSatisfy { $0.payload.allSatisfy { $0 == 7 } }, "\(place)")
            tally.harmless += 1
        } catch {
            #expect(Self.isAboutDamage(error), "\(place): \(error)")
            tally.found += 1
        }
    }
}
