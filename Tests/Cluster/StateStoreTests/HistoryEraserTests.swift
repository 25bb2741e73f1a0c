import Basics
import Foundation
import ProcessEngine
import SQLite
import TestCatalogue
import Testing

@testable import StateStore

/// Deleted instances leave the history of each member.
@Suite struct HistoryEraserTests {
    private struct Fixture {
        let world: SearchWorld
        let folder: HistoryFolder
        let archiver: HistoryArchiver
        let eraser: HistoryEraser
        let pool: ReaderPool

        init(instances: Int = 40) throws {
            world = try SearchWorld(seed: 7)
            for _ in 0..<instances { try world.addInstance() }
            folder = try HistoryFolder(path: world.historyPath, group: 1)
            archiver = try HistoryArchiver(live: world.live, folder: folder, retention: .seconds(80))
            eraser = HistoryEraser(live: world.live, folder: folder)
            pool = ReaderPool(live: world.live, history: folder)
        }

        /// Ended instances that nobody called, half of them in an older partition.
        func roots() throws -> [Int64] {
            let select = try world.database.prepare(
                """
                SELECT processInstanceKey FROM process_instance JOIN finished_instance USING(processInstanceKey) \
                WHERE parentProcessInstanceKey IS NULL ORDER BY 1
                """
            )
            var keys: [Int64] = []
            while try select.step() { keys.append(select.int64(0)) }
            return keys
        }

        func delete(_ instance: Int64) throws {
            try world.database.execute("INSERT INTO deleted_instance VALUES(\(world.nextKey()), \(instance), 5)")
        }

        /// Keys of all rows of a view that belong to one of these instances.
        func rows(_ view: View, of instances: Set<Int64>) throws -> Int {
            let field = view.position("processInstanceKey")
            let page = try pool.search(SearchRequest(view: view, limit: 10_000))
            return page.rows.count { row in
                if case .integer(let key) = row.values[field] { instances.contains(key) } else { false }
            }
        }

        func path(_ number: Int) -> String { folder.path(of: folder.partitions[number].start) }
    }

    @Test(arguments: [false, true])
    func `all rows of a deleted instance go, whichever partition has them, and no others`(arePacked: Bool) throws {
        let fixture = try Fixture()
        let roots = try fixture.roots()
        let first = try fixture.archiver.archive(limit: 15, now: 1_000)
        let second = try fixture.archiver.archive(limit: 1_000, now: 11_000)
        try fixture.world.remove(first + second)
        #expect(fixture.folder.partitions.count == 2)
        if arePacked { try fixture.folder.pack { _ in true } }
        let wanted = Set([roots[0], roots[roots.count - 1]])
        let before = try fixture.pool.search(SearchRequest(view: .processInstance, limit: 10_000)).rows.count
        #expect(try fixture.rows(.elementInstance, of: wanted) + fixture.rows(.variable, of: wanted) > 0)

        for instance in wanted.sorted() { try fixture.delete(instance) }
        #expect(try fixture.eraser.erase() == 2)

        for view in [View.processInstance, .elementInstance, .variable, .job, .incident, .userTask] {
            #expect(try fixture.rows(view, of: wanted) == 0, "\(view)")
        }
        let after = try fixture.pool.search(SearchRequest(view: .processInstance, limit: 10_000)).rows
        #expect(after.count <= before - 2)
        let root = View.processInstance.position("rootProcessInstanceKey")
        let others = Set(after.map { $0.values[root] })
        #expect(roots.allSatisfy { wanted.contains($0) != others.contains(.integer($0)) })
        #expect(try fixture.eraser.erase() == 0)
    }

    @Test func `what the state still has is waited for, and goes when it has moved`() throws {
        let fixture = try Fixture()
        let instance = try #require(try fixture.roots().first)
        let moved = try fixture.archiver.archive(limit: 1_000, now: 1_000)
        try fixture.delete(instance)
        #expect(try fixture.eraser.erase() == 0)

        try fixture.world.remove(moved)

        #expect(try fixture.eraser.erase() == 1)
        #expect(try fixture.rows(.processInstance, of: [instance]) == 0)
    }

    @Test func `what a crash has brought back goes again`() throws {
        let fixture = try Fixture()
        let instance = try #require(try fixture.roots().first)
        try fixture.world.remove(try fixture.archiver.archive(limit: 1_000, now: 1_000))
        let other = fixture.world.folder + "/other"
        let start = fixture.folder.partitions[0].start
        try FileManager.default.createDirectory(atPath: other + "/1/0", withIntermediateDirectories: true)
        try HistorySchema.openReader(fixture.path(0), vfs: nil).copy(to: "\(other)/1/0/\(start).db", vfs: nil)
        try fixture.delete(instance)
        #expect(try fixture.eraser.erase() == 1)

        // The history of a member that was not as far takes its place.
        let folder = try HistoryFolder(path: other, group: 1)
        let pool = ReaderPool(live: fixture.world.live, history: folder)
        #expect(try pool.row(.processInstance, key: Key(instance)) != nil)
        fixture.eraser.switchTo(live: fixture.world.live, folder: folder)

        #expect(try fixture.eraser.erase() == 1)
        #expect(try pool.row(.processInstance, key: Key(instance)) == nil)
    }

    @Test func `a damaged partition is reported once, and keeps no other from being gone through`() throws {
        let fixture = try Fixture()
        let roots = try fixture.roots()
        let first = try fixture.archiver.archive(limit: 15, now: 1_000)
        let second = try fixture.archiver.archive(limit: 1_000, now: 11_000)
        try fixture.world.remove(first + second)
        let older = try #require(roots.first { first.contains(Key($0)) })
        let younger = try #require(roots.first { second.contains(Key($0)) })
        for instance in [older, younger] { try fixture.delete(instance) }
        let file = try FileHandle(forWritingTo: URL(filePath: fixture.path(0)))
        try file.write(contentsOf: Data("This is no database.".utf8))
        try file.close()

        let failure = #expect(throws: SQLiteError.self) { try fixture.eraser.erase() }

        #expect(failure?.isCorrupt == true)
        let left = try HistorySchema.openReader(fixture.path(1), vfs: nil)
        #expect(try left.int64("SELECT 1 FROM process_instance WHERE processInstanceKey = \(younger)") == nil)
        #expect(try fixture.eraser.erase() == 0)
    }

    @Test func `many deletions are carried out in several calls`() throws {
        let fixture = try Fixture()
        let roots = try fixture.roots()
        let first = try fixture.archiver.archive(limit: 15, now: 1_000)
        let second = try fixture.archiver.archive(limit: 1_000, now: 11_000)
        try fixture.world.remove(first + second)
        for instance in roots { try fixture.delete(instance) }
        let eraser = HistoryEraser(live: fixture.world.live, folder: fixture.folder, workLimit: 1)

        #expect(try eraser.erase() == 0)
        #expect(try fixture.rows(.processInstance, of: Set(roots)) > 0)
        var calls = 1
        while try eraser.erase() == 0, calls < 10 { calls += 1 }

        #expect(calls < 10)
        #expect(try fixture.rows(.processInstance, of: Set(roots)) == 0)
    }

    @Test func `what is deleted all the time gets into the file of its partition all the same`() throws {
        let fixture = try Fixture()
        let roots = try fixture.roots()
        let moved = try fixture.archiver.archive(limit: 1_000, now: 1_000)
        _ = try fixture.archiver.archive(limit: 1, now: 11_000)
        try fixture.world.remove(moved)
        let now = ContinuousClock.now

        try fixture.delete(roots[0])
        try fixture.eraser.erase(now: now)
        #expect(try Folder.size(of: fixture.path(0) + "-wal") ?? 0 > 0)
        try fixture.delete(roots[1])
        try fixture.eraser.erase(now: now + .seconds(6))
        #expect(try Folder.size(of: fixture.path(0) + "-wal") ?? 0 > 0)
        try fixture.delete(roots[2])
        try fixture.eraser.erase(now: now + .seconds(12))

        #expect(try Folder.size(of: fixture.path(0) + "-wal") ?? 0 == 0)
    }

    @Test func `a file that a snapshot shares stays as it is until the snapshot is gone`() throws {
        let fixture = try Fixture()
        let instance = try #require(try fixture.roots().first)
        let moved = try fixture.archiver.archive(limit: 1_000, now: 1_000)
        _ = try fixture.archiver.archive(limit: 1, now: 11_000)
        try fixture.world.remove(moved)
        let shared = fixture.world.folder + "/shared.db"
        #expect(link(fixture.path(0), shared) == 0)
        let bytes = try Data(contentsOf: URL(filePath: shared))
        try fixture.delete(instance)
        let now = ContinuousClock.now

        try fixture.eraser.erase(now: now)
        try fixture.eraser.erase(now: now + .seconds(60))

        #expect(try fixture.rows(.processInstance, of: [instance]) == 0)
        #expect(try Data(contentsOf: URL(filePath: shared)) == bytes)
        #expect(try Folder.size(of: fixture.path(0) + "-wal") ?? 0 > 0)

        try Folder.remove(shared)
        try fixture.eraser.erase(now: now + .seconds(120))

        #expect(try Folder.size(of: fixture.path(0) + "-wal") ?? 0 == 0)
        #expect(try Data(contentsOf: URL(filePath: fixture.path(0))) != bytes)
    }
}
