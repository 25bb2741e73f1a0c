import Basics
import Foundation
import ProcessEngine
import SQLite
import TestCatalogue
import Testing

@testable import StateStore

/// A history that has lost something says so, before anybody misses it.
@Suite struct HistoryDamageTests {
    /// A history in several transactions, and the folder of a process that was killed while it had them.
    private struct Killed {
        let world: SearchWorld
        let path: String
        let step: Int64

        var partition: String { "\(self.path)/1/0/0.db" }

        func open(step: Int64? = nil) throws -> HistoryFolder {
            try HistoryFolder(path: self.path, group: 1, step: step ?? self.step)
        }

        func pool(_ folder: HistoryFolder) -> ReaderPool { ReaderPool(live: self.world.live, history: folder) }
    }

    private static func killed(partitions: Int = 1) throws -> Killed {
        let world = try SearchWorld(seed: 21)
        for _ in 0..<30 { try world.addInstance() }
        let folder = try HistoryFolder(path: world.historyPath, group: 1)
        let archiver = try HistoryArchiver(live: world.live, folder: folder, retention: .seconds(80))
        for round in 0..<6 {
            let now = GroupTime(Int64(round * partitions / 6) * 10_000)
            let index = UInt64(round * 3)
            try archiver.append(entries: Self.entries(index + 1...index + 3), now: now)
            try world.remove(try archiver.archive(limit: 4, now: now))
        }
        let path = world.folder + "/killed"
        try FileManager.default.copyItem(atPath: world.historyPath, toPath: path)
        return Killed(world: world, path: path, step: archiver.step)
    }

    private static func entries(_ range: ClosedRange<UInt64>) -> [HistoryEntry] {
        range.map { HistoryEntry(index: LogIndex($0), term: 1, time: GroupTime(Int64($0)), payload: [UInt8($0)]) }
    }

    private static func change(_ path: String, _ body: (inout [UInt8]) -> Void) throws {
        var bytes = [UInt8](try Data(contentsOf: URL(fileURLWithPath: path)))
        body(&bytes)
        try Data(bytes).write(to: URL(fileURLWithPath: path))
    }

    @Test func `what a killed process has left is found sound`() throws {
        let killed = try Self.killed()

        let folder = try killed.open()

        #expect(folder.damages == [])
        #expect(killed.step == 12)
        #expect(try killed.pool(folder).entries(after: 0, limit: 100) == Self.entries(1...18))
    }

    @Test func `a changed bit in a write-ahead part is found before SQLite forgets what is behind it`() throws {
        let killed = try Self.killed()
        let whole = try Data(contentsOf: URL(fileURLWithPath: killed.partition + "-wal"))
        try Self.change(killed.partition + "-wal") { $0[32 + 24 + 5] ^= 4 }

        let folder = try killed.open(step: 0)

        #expect(folder.damages.map(\.partition) == [0])
        #expect(folder.damages.first?.description.contains("frame 1 of") == true)
        // Whoever asks is told, and the file stays as it was found.
        #expect(throws: HistoryDamage.self) {
            try killed.pool(folder).search(SearchRequest(view: .processInstance, limit: 10))
        }
        #expect(try Data(contentsOf: URL(fileURLWithPath: killed.partition + "-wal")).count == whole.count)
        let archiver = try HistoryArchiver(live: killed.world.live, folder: folder, retention: .seconds(80))
        #expect(archiver.damage?.partition == 0)
        #expect(archiver.nextExpiry == nil)
        #expect(throws: HistoryDamage.self) { try archiver.append(entries: Self.entries(19...19), now: 1) }
        #expect(throws: HistoryDamage.self) { try archiver.archive(limit: 1, now: 1) }
    }

    @Test func `a lost transaction that looks like a crash is missed by the state that rests on it`() throws {
        let killed = try Self.killed()
        // The last frame is wrong, so that SQLite takes the transaction for one that never ended.
        try Self.change(killed.partition + "-wal") { $0[$0.count - 100] ^= 1 }
        let copy = killed.world.folder + "/copy"
        try FileManager.default.copyItem(atPath: killed.path, toPath: copy)

        let folder = try killed.open()
        let restsOnLess = try HistoryFolder(path: copy, group: 1, step: killed.step - 1)

        #expect(folder.damages.count == 1)
        #expect(folder.damages.first?.reason.contains("the newest were lost") == true)
        #expect(restsOnLess.damages == [])
    }

    @Test func `an emptied partition is damage, and keeps its write-ahead file`() throws {
        let killed = try Self.killed()
        try Self.change(killed.partition) { $0.removeAll() }

        #expect(try killed.open().damages.first?.reason.contains("is empty") == true)
        #expect(FileManager.default.fileExists(atPath: killed.partition + "-wal"))
    }

    @Test func `a partition that is missing is missed, and so is the whole history`() throws {
        let killed = try Self.killed(partitions: 3)
        let before = try killed.open()
        #expect(before.partitions.map(\.start) == [0, 10_000, 20_000])
        for suffix in ["", "-wal", "-shm"] {
            try? FileManager.default.removeItem(atPath: "\(killed.path)/1/0/10000.db\(suffix)")
        }

        let folder = try killed.open()
        #expect(folder.damages.map(\.partition) == [10_000])
        #expect(throws: HistoryDamage.self) { try killed.pool(folder).entries(after: 0, limit: 100) }

        try FileManager.default.removeItem(atPath: "\(killed.path)/1/0/20000.db")
        try? FileManager.default.removeItem(atPath: "\(killed.path)/1/0/20000.db-wal")
        #expect(try killed.open().damages.count == 1)

        try FileManager.default.removeItem(atPath: killed.path)
        let empty = try killed.open()
        #expect(empty.damages.map(\.partition) == [0])
        #expect(throws: HistoryDamage.self) {
            try killed.pool(empty).search(SearchRequest(view: .processInstance, limit: 10))
        }
    }

    @Test func `a partition that became an empty file is missed`() throws {
        let killed = try Self.killed(partitions: 3)
        try? FileManager.default.removeItem(atPath: "\(killed.path)/1/0/0.db-wal")
        try Self.change("\(killed.path)/1/0/0.db") { $0 = [] }

        #expect(try killed.open().damages.map(\.partition) == [0])
    }

    @Test func `a removal that was cut short is finished and missed by nobody`() throws {
        let killed = try Self.killed(partitions: 3)
        let path = "\(killed.path)/1/0/0.db"
        let saved = try Data(contentsOf: URL(fileURLWithPath: path))
        do {
            let folder = try killed.open()
            let archiver = try HistoryArchiver(live: killed.world.live, folder: folder, retention: .seconds(80))
            #expect(try archiver.dropExpired(now: 95_000, readers: nil).map(\.start) == [0])
        }
        try saved.write(to: URL(fileURLWithPath: path))

        let folder = try killed.open()

        #expect(folder.damages == [])
        #expect(folder.partitions.map(\.start) == [10_000, 20_000])
        #expect(!FileManager.default.fileExists(atPath: path))
    }

    @Test func `the event stream takes no entry that does not follow upon the last`() throws {
        let world = try SearchWorld(seed: 22)
        let folder = try HistoryFolder(path: world.historyPath, group: 1)
        let archiver = try HistoryArchiver(live: world.live, folder: folder, retention: .seconds(80))
        try archiver.begin(after: 1, now: 0)
        try archiver.append(entries: Self.entries(2...5), now: 0)

        let gap = #expect(throws: StateStoreError.self) { try archiver.append(entries: Self.entries(7...9), now: 0) }
        let inside = #expect(throws: StateStoreError.self) {
            try archiver.append(entries: Self.entries(6...6) + Self.entries(8...8), now: 0)
        }
        let second = #expect(throws: StateStoreError.self) { try archiver.begin(after: 9, now: 0) }

        #expect([gap?.code, inside?.code, second?.code] == [.gap, .gap, .gap])
        #expect(archiver.appliedIndex == 5)
        try archiver.append(entries: Self.entries(4...6), now: 0)
        #expect(archiver.appliedIndex == 6)
    }

    @Test func `the state notes how far the history is that it rests on`() throws {
        try withFolder { folder in
            do {
                let state = try SQLiteState(folder: folder)
                #expect(state.historyStep == 0)
                state.historyStep = 7
                try state.begin()
                try state.removeArchived(instances: [])
                try state.commit(Sample.position(1))
                state.historyStep = 9
            }
            #expect(try SQLiteState(folder: folder).historyStep == 7)
        }
    }
}
