import Basics
import Foundation
import ProcessEngine
import Records
import SQLite
import TestCatalogue
import Testing

@testable import StateStore

/// How an ended instance gets into the history.
enum WayToHistory: CaseIterable {
    case fromSavedState, fromMemory, packed
}

/// A state and its history, opened by one release.
private struct Group {
    let state: SQLiteState
    let history: HistoryFolder
    let archiver: HistoryArchiver
    let pool: ReaderPool
    let way: WayToHistory

    init(_ folder: String, _ schema: Schema, _ way: WayToHistory) throws {
        self.way = way
        let state = try SQLiteState(folder: folder, schema: schema)
        self.state = state
        let live = try #require(state.file)
        history = try HistoryFolder(path: "\(folder)/history", group: 1, schema: schema)
        let packedFrom = way == .packed ? 1 : 100
        archiver = try HistoryArchiver(live: live, folder: history, retention: .seconds(80), packedFrom: packedFrom)
        pool = ReaderPool(live: live, history: history, readers: 1)
        try state.save { try state.rows(DefinitionRecord.self).put(Sample.definition(1)) }
    }

    /// Runs an instance with some more rows, and moves it to the partition of a time.
    func archive(_ counter: Int64, at time: GroupTime, rows: (Key) throws -> Void) throws {
        try state.begin()
        var instance = Sample.instance(counter)
        instance.awaitingRequest = nil
        try state.insert(instance)
        try rows(instance.key)
        try state.endProcessInstance(instance.key, state: .completed, at: 9)
        state.keep()
        if way == .fromSavedState {
            try state.save {}
            try state.save { try state.removeArchived(instances: try archiver.archive(limit: 9, now: time)) }
        } else {
            let ended = try #require(try state.takeEnded(limit: 9, at: state.position.appliedIndex))
            #expect(try state.forgetEnded(archiver.add([ended], now: time)) == [])
            try state.save {}
        }
        #expect(try state.processInstance(instance.key) == nil)
    }

    func authors(_ filter: SearchFilter = .all([])) throws -> [ViewValue] {
        var request = SearchRequest(view: Note.view, limit: 100)
        request.filter = filter
        return try pool.search(request).rows.map { $0.values[3] }
    }

    func count(_ view: View) throws -> Int { try pool.search(SearchRequest(view: view, limit: 100)).totalItems }
}

@Suite struct HistoryUpgradeTests {
    /// The old release writes an instance into each of two partitions.
    private func writeOld(_ folder: String, _ way: WayToHistory) throws {
        let old = try Group(folder, .old, way)
        for (counter, time) in [(100, 0), (200, 10_000)] as [(Int64, GroupTime)] {
            try old.archive(counter, at: time) {
                try old.state.insert(OldNote(id: Sample.key(counter + 1), instance: $0))
            }
        }
    }

    @Test(arguments: WayToHistory.allCases)
    func `searches read partitions with fewer columns beside those with more`(way: WayToHistory) throws {
        try withFolder { folder in
            try writeOld(folder, way)
            let next = try Group(folder, .next, way)
            let closed = URL(filePath: next.history.path(of: 0))
            let bytes = try Data(contentsOf: closed)
            let byAda = SearchFilter.compare(field: 3, .equal, values: [.text("ada")])
            // The connections stay open while the files change under them.
            #expect(try next.authors() == [.null, .null] && next.authors(byAda) == [] && next.count(Remark.view) == 0)

            try next.archive(300, at: 10_001) { instance in
                try next.state.raiseLevel()
                try next.state.insert(Note(id: Sample.key(301), instance: instance, author: "ada"))
                try next.state.insert(Remark(id: Sample.key(302), instance: instance))
            }
            try next.archive(400, at: 20_000) {
                try next.state.insert(Note(id: Sample.key(401), instance: $0, author: "bo"))
            }
            try next.state.save { try next.state.insert(Note(id: Sample.key(501), instance: Key(5), author: "cy")) }

            #expect(try next.authors() == [.null, .null, .text("ada"), .text("bo"), .text("cy")])
            #expect(try next.authors(byAda) == [.text("ada")] && next.count(Remark.view) == 1)
            #expect(try Data(contentsOf: closed) == bytes)
            let refusal = #expect(throws: StateStoreError.self) {
                try HistoryFolder(path: "\(folder)/history", group: 1, schema: .old)
            }
            #expect(refusal?.code == .newerSchema)
        }
    }

    @Test(arguments: WayToHistory.allCases)
    func `before the level rises the old release goes on with what the next one wrote`(way: WayToHistory) throws {
        try withFolder { folder in
            try writeOld(folder, way)
            do {
                let next = try Group(folder, .next, way)
                try next.archive(300, at: 20_000) { try next.state.insert(Note(id: Sample.key(301), instance: $0)) }
            }
            do {
                let old = try Group(folder, .old, way)
                try old.archive(400, at: 20_001) { try old.state.insert(OldNote(id: Sample.key(401), instance: $0)) }
                #expect(try old.count(.processInstance) == 4)
            }
            #expect(try Group(folder, .next, way).authors().count == 4)
        }
    }

    @Test(arguments: WayToHistory.allCases)
    func `a deleted instance leaves a partition that lacks added tables and columns`(way: WayToHistory) throws {
        try withFolder { folder in
            try writeOld(folder, way)
            let next = try Group(folder, .next, way)
            try next.state.database.execute("INSERT INTO deleted_instance VALUES(1, \(Sample.key(100).rawValue), 5)")

            #expect(try HistoryEraser(live: try #require(next.state.file), folder: next.history).erase() == 1)

            #expect(try next.authors() == [.null] && next.count(.processInstance) == 1)
        }
    }

    @Test func `a pack without values in added columns has the bytes that the old release writes`() {
        var (old, next) = (PackedRowsWriter(Schema.old.noteLayout), PackedRowsWriter(Schema.next.noteLayout))
        var (oldNote, note) = (OldNote(id: Key(1), text: "a"), Note(id: Key(1), text: "a"))
        oldNote.fields(&old)
        note.fields(&next)
        #expect(old.finish() == next.finish() && PackSummary.bytes(of: old) == PackSummary.bytes(of: next))
    }
}

extension Schema {
    fileprivate var noteLayout: PackedLayout { packedLayouts.filter { $0.table.name == "note" }[0] }
}
