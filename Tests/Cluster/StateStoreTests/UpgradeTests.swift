import Basics
import Foundation
import ProcessEngine
import Records
import SQLite
import SimulatedDisk
import StateMachine
import Synchronization
import TestCatalogue
import Testing

@testable import StateStore

extension SQLiteState {
    /// Changes rows and saves them durably.
    func save(_ change: () throws -> Void) throws {
        try begin()
        try change()
        requestDurableCommit()
        var next = position
        next.appliedIndex = position.appliedIndex.next
        try commit(next)
    }

    func raiseLevel(to level: UInt32 = nextLevel) throws {
        try FeatureLevelRaised(level: FeatureLevel(level)).apply(to: self)
    }

    fileprivate func expectSoundDigest(sourceLocation: SourceLocation = #_sourceLocation) throws {
        #expect(try Self.recomputeDigest(database, schema: schema) == digest, sourceLocation: sourceLocation)
    }
}

/// The state of a group, from one release to the next.
@Suite struct UpgradeTests {
    private func open(_ schema: Schema, on disk: SimulatedDisk) throws -> SQLiteState {
        try SQLiteState(folder: "state", schema: schema, options: StateOptions(vfs: disk.name))
    }

    private func fill(_ state: SQLiteState, notes: Int64 = 300) throws {
        try state.save {
            for number in 1...notes { try state.insert(OldNote(id: Key(number), instance: Key(1), text: "n\(number)")) }
            try state.insert(OldLabel(name: "a", notes: [OldNote(text: "inner")]))
            try state.insert(OldLabel(name: "b", value: "set"))
        }
    }

    /// The files of the old release after a clean stop.
    private func oldFiles() throws -> (image: DiskImage, digest: StateDigest) {
        let disk = SimulatedDisk()
        var digest = StateDigest()
        do {
            let state = try open(.old, on: disk)
            try fill(state)
            digest = state.digest
        }
        return (disk.afterPowerCut(.losesNothing), digest)
    }

    @Test func `tables and indexes are added at the start, and the old release still opens the file`() throws {
        let (image, digest) = try oldFiles()
        let disk = SimulatedDisk(image)
        var changed = StateDigest()
        do {
            let state = try open(.next, on: disk)
            let stored = try StoredSchema(state.database)
            #expect(stored.columns["remark"] != nil && stored.indexes.contains("note_text"))
            #expect(stored.columns["note"]?.count == 3 && !stored.indexes.contains("note_author"))
            #expect(state.digest == digest)
            #expect(
                try state.rows(Note.self).scan(Note.text, ["n7"]) == [Note(id: Key(7), instance: Key(1), text: "n7")]
            )
            #expect(try state.rows(Note.self).scan(Note.author, ["ada"]) == [])
            try state.save {
                try state.insert(Note(id: Key(999), instance: Key(1), text: "new"))
                try state.insert(Label(name: "c", notes: [Note(text: "inner")]))
                try state.rows(Label.self).update(TextID("a")) { $0.value = "changed" }
            }
            changed = state.digest
        }

        let back = try open(.old, on: disk)
        #expect(try back.rows(OldNote.self).get(Key(999))?.text == "new")
        #expect(try back.rows(OldLabel.self).get(TextID("c"))?.notes == [OldNote(text: "inner")])
        #expect(back.digest == changed)
        try back.expectSoundDigest()
    }

    @Test func `both releases have the same digest for the same rows, saved or not`() throws {
        let (old, next) = (try SQLiteState.inMemory(schema: .old), try SQLiteState.inMemory(schema: .next))
        for state in [old, next] { try state.begin() }
        try old.insert(OldNote(id: Key(1), text: "a"))
        try next.insert(Note(id: Key(1), text: "a"))
        try old.insert(OldLabel(name: "a"))
        try next.insert(Label(name: "a"))
        #expect(old.digest == next.digest)
        for state in [old, next] { try state.commit(Sample.position(1)) }
        #expect(old.savedDigest == next.savedDigest)
    }

    @Test func `columns are added when the level rises, and the old release then refuses the file`() throws {
        let disk = SimulatedDisk(try oldFiles().image)
        let label = Label(name: "c", notes: [Note(text: "x"), Note(author: "ada")], weight: 5)
        do {
            let state = try open(.next, on: disk)
            var unsaved = StateDigest()
            try state.save {
                try state.raiseLevel()
                try state.rows(Note.self).update(Key(7)) { $0.author = "ada" }
                try state.rows(Note.self).remove(Key(8))
                try state.rows(Label.self).update(TextID("a")) { $0.colour = "red" }
                try state.rows(Label.self).remove(TextID("b"))
                try state.insert(label)
                try state.insert(Remark(id: Key(1), instance: Key(1)))
                unsaved = state.digest
            }
            #expect(state.savedDigest == unsaved)
            try state.expectSoundDigest()
            state.forgetRecentRows()
            #expect(try state.rows(Note.self).scan(Note.author, ["ada"]).map(\.id) == [Key(7)])
            #expect(try state.rows(Label.self).get(TextID("c")) == label)
        }
        let files = disk.image

        let refusal = try #require(throws: StateStoreError.self) { try open(.old, on: disk) }
        #expect(refusal.code == .newerSchema && refusal.description.contains("newer version"))
        #expect(disk.image.contents(of: "state/state.db") == files.contents(of: "state/state.db"))
        let state = try open(.next, on: disk)
        try state.save { try state.rows(Label.self).update(TextID("a")) { $0.colour = nil } }
        try state.expectSoundDigest()
    }

    @Test func `a value in an added field before its level is never dropped silently`() throws {
        let state = try SQLiteState.inMemory(schema: .next)
        let error = try #require(throws: StateStoreError.self) {
            try state.save { try state.insert(Note(id: Key(1), author: "early")) }
        }
        #expect(error.description.contains("note.author has a value before feature level \(nextLevel)"))
    }

    @Test func `adding a column writes as many pages for many rows as for few`() throws {
        let written = try [10, 20_000].map { (rows: Int64) in
            let disk = SimulatedDisk()
            try fill(try open(.old, on: disk), notes: rows)
            let state = try open(.next, on: disk)
            let before = disk.operationCount(.write)
            try state.save { try state.raiseLevel() }
            return disk.operationCount(.write) - before
        }
        #expect(written[0] == written[1])
    }

    // MARK: Bad days

    @Test func `a kill or a power cut at any step of an upgrade leaves a file that either release opens`() throws {
        let (image, digest) = try oldFiles()
        let disk = SimulatedDisk(image)
        disk.startRecording()
        let state = try open(.next, on: disk)
        try state.save {
            try state.raiseLevel()
            try state.rows(Note.self).update(Key(7)) { $0.author = "ada" }
        }
        let recording = try #require(disk.recording)

        var outcomes: Set<Bool> = []
        try recording.forEachStep { done, image in
            for loss in [DiskImage.Loss.losesNothing, .losesAll, .random(seed: UInt64(done))] {
                let found = try open(.next, on: SimulatedDisk(image.afterPowerCut(loss)))
                let isRaised = try found.featureLevel()?.rawValue == nextLevel
                outcomes.insert(isRaised)
                #expect(found.digest == (isRaised ? state.digest : digest), "step \(done), \(loss)")
                #expect(
                    try Int(found.database.userVersion()) == (isRaised ? 19 + Int(nextLevel) : 20),
                    "step \(done), \(loss)"
                )
                try found.expectSoundDigest()
                if !isRaised { #expect(try open(.old, on: SimulatedDisk(image.afterPowerCut(loss))).digest == digest) }
            }
        }
        #expect(outcomes == [false, true])
    }

    @Test func `a full disk at the start is named, and leaves the data as it was`() throws {
        let (image, digest) = try oldFiles()
        var messages: [String] = []
        for room in stride(from: 0, to: 1 << 20, by: 4_096) {
            let disk = SimulatedDisk(image)
            disk.limit(toBytes: image.totalBytes + room)
            do {
                _ = try open(.next, on: disk)
                break
            } catch let failure as any StorageFailure {
                #expect(failure.isOutOfSpace, "\(failure)")
                messages.append("\(failure)")
            }
            disk.limit(toBytes: .max)
            #expect(try StoredSchema(open(.old, on: disk).database).columns["remark"] == nil)
            #expect(try open(.next, on: disk).digest == digest)
        }
        #expect(messages.count < 256 && messages.last?.contains("the disk is full. Its data is unchanged") == true)
    }

    @Test func `a full disk while the level rises loses nothing, and the next save finishes the upgrade`() throws {
        let (image, _) = try oldFiles()
        var failures = 0
        for writes in 0..<1_000 {
            let disk = SimulatedDisk(image)
            let state = try open(.next, on: disk)
            disk.fail(.write, with: .full, after: writes)
            let saved: Void? = try? state.save {
                try state.raiseLevel()
                try state.rows(Note.self).update(Key(7)) { $0.author = "ada" }
            }
            if saved != nil { break }
            failures += 1
            disk.heal()

            #expect(try state.rows(Note.self).get(Key(200))?.text == "n200")
            try state.save {}
            #expect(try state.database.text("SELECT author FROM note WHERE noteKey = 7") == "ada")
            try state.expectSoundDigest()
        }
        #expect(failures > 1 && failures < 1_000)
    }

    @Test func `a damaged page is named, and the file is left as it is`() throws {
        let disk = SimulatedDisk(try oldFiles().image)
        let root = try open(.old, on: disk).database.int64("SELECT rootpage FROM sqlite_schema WHERE name = 'note'")
        disk.flipBit(of: "state/state.db", at: (Int(try #require(root)) * 4_096 - 100) * 8)
        let bytes = disk.image.contents(of: "state/state.db")

        let failure = try #require(throws: UpgradeFailure.self) { try open(.next, on: disk) }

        #expect(failure.isDamage && failure.description.contains("is damaged"))
        #expect(disk.image.contents(of: "state/state.db") == bytes)
    }

    @Test(arguments: ["DROP TABLE job", "ALTER TABLE job DROP COLUMN deniedReason"])
    func `what every release has written is not made anew when it is missing`(damage: String) throws {
        let disk = SimulatedDisk(try oldFiles().image)
        let options = DatabaseOptions(vfs: disk.name)
        try Database(path: "state/state.db", options: options).execute(damage)

        let error = try #require(throws: StateStoreError.self) { try open(.next, on: disk) }

        #expect(error.isDamage && error.description.contains("is damaged: the table job"))
        #expect(try StoredSchema(Database(path: "state/state.db", options: options)).columns["remark"] == nil)
    }

    // MARK: What the operator sees

    @Test(arguments: [Duration.zero, .seconds(3_600)])
    func `only an upgrade that takes long reports progress`(interval: Duration) throws {
        let disk = SimulatedDisk()
        try fill(try open(.old, on: disk), notes: 5_000)
        let lines = Mutex<[String]>([])
        var options = StateOptions(vfs: disk.name)
        options.progress = UpgradeProgress(every: interval) { line in lines.withLock { $0.append(line) } }

        _ = try SQLiteState(folder: "state", schema: .next, options: options)

        let said = lines.withLock { $0 }
        guard interval == .zero else { return #expect(said == []) }
        #expect(said.contains { $0.contains("adding index note_text (step 1 of 3") })
        #expect(said.last?.contains("all steps done") == true)
    }

    @Test(arguments: [false, true])
    func `a plan names each step and enough space, and changes no file`(wasKilled: Bool) throws {
        try withFolder { running in
            try withFolder { folder in
                do {
                    let state = try SQLiteState(folder: wasKilled ? running : folder, schema: .old)
                    try state.save { try state.raiseLevel(to: nextLevel - 1) }
                    try fill(state, notes: 5_000)
                    for name in wasKilled ? ["state.db", "state.db-wal"] : [] {
                        try FileManager.default.copyItem(atPath: "\(running)/\(name)", toPath: "\(folder)/\(name)")
                    }
                    withExtendedLifetime(state) {}
                }
                func files() throws -> [String: Data] {
                    let names = try FileManager.default.contentsOfDirectory(atPath: folder)
                    return try names.reduce(into: [:]) {
                        $0[$1] = try Data(contentsOf: URL(filePath: "\(folder)/\($1)"))
                    }
                }
                let before = try files()

                let plan = try UpgradePlan(StateFile(path: "\(folder)/state.db", schema: .next), isInUse: false)

                #expect(try files() == before)
                let (atStart, later) = (plan.steps.filter(\.isAtStart), plan.steps.filter { !$0.isAtStart })
                #expect(atStart.map(\.subject) == ["index note_text", "table remark", "index remark_process"])
                #expect(
                    later.map(\.subject) == [
                        "column note.author", "index note_author", "column label.colour", "column label.weight",
                    ]
                )
                let state = try SQLiteState(folder: folder, schema: .next)
                if !wasKilled { #expect(2 * UInt64(state.walBytes) <= atStart.map(\.byteCount).reduce(0, +)) }
            }
        }
    }

    // MARK: Snapshots

    @Test(arguments: [false, true])
    func `before the level rises each release installs the snapshots of the other`(isFromOld: Bool) throws {
        try withFolder { path in
            let (sender, receiver): (Schema, Schema) = isFromOld ? (.old, .next) : (.next, .old)
            try fill(try SQLiteState(folder: path, schema: .old))
            let state = try SQLiteState(folder: path, schema: sender)
            let folder = try StateFolder(path: path, historyPath: nil, group: 1, schema: receiver)
            let incoming = try folder.makeIncoming()
            let manifest = try SnapshotMaker.make(group: 1, from: try #require(state.file), history: nil, in: incoming)

            try SnapshotInstaller.install(manifest, from: incoming, as: 1, current: 0, in: folder)

            let installed = try folder.open(1, mayCreate: false)
            #expect(installed.digest == state.digest)
            try installed.expectSoundDigest()
        }
    }

    // MARK: Room

    @Test func `a state holds a thousand more tables`() throws {
        let digits: [any Digit.Type] = [
            D0.self, D1.self, D2.self, D3.self, D4.self, D5.self, D6.self, D7.self, D8.self, D9.self,
        ]
        func record<A: Digit, B: Digit, C: Digit>(_: A.Type, _: B.Type, _: C.Type) -> any Record.Type {
            Filler<A, B, C>.self
        }
        var records: [any Record.Type] = []
        for a in digits { for b in digits { for c in digits { records.append(record(a, b, c)) } } }
        let state = try SQLiteState.inMemory(schema: Schema(adding: records))
        let last = state.rows(Filler<D9, D9, D9>.self)

        try state.begin()
        try last.insert(Filler(id: Key(1)))
        try state.rollback()
        try state.save { try last.insert(Filler(id: Key(2))) }

        #expect(try last.scan(limit: 9).map(\.id) == [Key(2)])
        try state.expectSoundDigest()
    }
}

private protocol Digit: SendableMetatype { static var value: UInt64 { get } }
private enum D0: Digit { static let value: UInt64 = 0 }
private enum D1: Digit { static let value: UInt64 = 1 }
private enum D2: Digit { static let value: UInt64 = 2 }
private enum D3: Digit { static let value: UInt64 = 3 }
private enum D4: Digit { static let value: UInt64 = 4 }
private enum D5: Digit { static let value: UInt64 = 5 }
private enum D6: Digit { static let value: UInt64 = 6 }
private enum D7: Digit { static let value: UInt64 = 7 }
private enum D8: Digit { static let value: UInt64 = 8 }
private enum D9: Digit { static let value: UInt64 = 9 }

/// One table for each three digits.
private struct Filler<A: Digit, B: Digit, C: Digit>: Record {
    static var table: Table {
        let number = 2_000 + A.value * 100 + B.value * 10 + C.value
        return Table(number: number, name: "filler_\(number)", key: ["id"])
    }
    static var blank: Self { Self() }

    var id = Key(0)

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("id", &id)
    }
}
