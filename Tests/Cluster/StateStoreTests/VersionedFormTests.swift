import Basics
import ProcessEngine
import Records
import StateMachine
import StateStore
import TestCatalogue
import Testing

/// An event with records in its middle.
private struct NotesWritten<Row: Record>: EventKind, FieldCoded {
    static var number: UInt64 { 9_000 }
    static var blank: Self { Self() }

    var rows: [Row] = []
    var count: Int64 = 0

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("rows", &rows)
        try visitor.field("count", &count)
    }

    func apply(to state: any GroupState) throws { for row in rows { try state.rows(Row.self).put(row) } }
}

private struct WriteNote: CommandKind, FieldCoded {
    static let number: UInt16 = 128
    static let name = "WRITE_NOTE"
    static let blank = Self()

    var text = ""
    var author: String?
    var group: GroupID { 1 }
    var culprit: Culprit { .nobody }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("text", &text)
        try visitor.field("author", &author, since: nextLevel)
    }

    /// A text of "signed" puts a value into the added field of the event alone.
    func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let note = Note(id: transaction.newKey(), text: text, author: text == "signed" ? "system" : author)
        try transaction.emit(NotesWritten(rows: [note]))
        return .done
    }
}

private struct DoNothing: CommandKind, FieldCoded {
    static let number: UInt16 = 4_000
    static let name = "DO_NOTHING"
    static let since = FeatureLevel(nextLevel)
    static let blank = Self()

    var group: GroupID { 1 }
    var culprit: Culprit { .nobody }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {}
    func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? { .done }
}

/// Events and commands, from one release to the next.
@Suite struct VersionedFormTests {
    private static let old = Catalogue([
        Module("notes", eventNumbers: 9_000...9_000, events: [NotesWritten<OldNote>.self])
    ])
    private static let next = Catalogue([
        .clusterState,
        Module(
            "notes",
            eventNumbers: 9_000...9_000,
            records: [Note.self, ProcessInstanceRecord.self],
            events: [NotesWritten<Note>.self],
            commands: [WriteNote.self, DoNothing.self],
            migrations: [
                Migration(level: FeatureLevel(nextLevel), "signs notes") { transaction in
                    var notes = try transaction.state.rows(Note.self).scan(limit: .max)
                    for place in notes.indices { notes[place].author = "unknown" }
                    try transaction.emit(NotesWritten(rows: notes))
                }
            ]
        ),
    ])

    private func bytes(_ write: (inout ByteWriter) -> Void) -> [UInt8] {
        var writer = ByteWriter()
        write(&writer)
        return writer.bytes
    }

    @Test func `a field inside a list of an event raises the level of its catalogue`() {
        let module = Module("notes", eventNumbers: 9_000...9_000, events: [NotesWritten<Note>.self])
        #expect(Self.old.featureLevel == .floor && Catalogue([module]).featureLevel.rawValue == nextLevel)
    }

    @Test func `an event without values in added fields has the bytes of the old release`() throws {
        let old = Event(NotesWritten(rows: [OldNote(text: "a"), OldNote(text: "b")], count: 2))
        let next = Event(NotesWritten(rows: [Note(text: "a"), Note(text: "b")], count: 2))
        #expect(bytes(next.write) == bytes(old.write))
    }

    @Test func `events with and without added fields are read one after the other`() throws {
        let plain = Event(NotesWritten(rows: [Note(text: "a")], count: 1))
        let signed = Event(NotesWritten(rows: [Note(text: "a"), Note(text: "b", author: "ada")], count: 2))
        let entry = bytes { writer in for event in [plain, signed, plain] { event.write(to: &writer) } }

        var reader = ByteReader(entry)
        #expect(
            try (0..<3).map { _ in try Self.next.event(from: &reader) } == [plain, signed, plain] && reader.isAtEnd
        )

        var older = ByteReader(entry)
        _ = try Self.old.event(from: &older)
        #expect(throws: UnknownEventKind.self) { try Self.old.event(from: &older) }
    }

    @Test func `commands come back with their hash, which counts added fields`() throws {
        let commands = [
            Command(WriteNote(text: "a")), Command(WriteNote(text: "a", author: "b")), Command(DoNothing()),
        ]
        for command in commands {
            var reader = ByteReader(bytes(command.write))
            let found = try Self.next.command(from: &reader)
            #expect(found == command && reader.isAtEnd && CommandHash.of(found) == CommandHash.of(command))
        }
        #expect(Set(commands.map(CommandHash.of)).count == 3)
        #expect(CommandHash.of(commands[0]) == StableHash.of([128, 1, UInt8(ascii: "a")]))
    }

    @Test(arguments: [0, 127, 128, 206, 254, 255, 256, 4_000, UInt16.max])
    func `kinds below 255 stay one byte`(kind: UInt16) throws {
        let written = bytes { $0.write(kind: kind) }
        var reader = ByteReader(written)
        #expect(try reader.kind() == kind && reader.isAtEnd)
        #expect((written == [UInt8(truncatingIfNeeded: kind)]) == (kind < 255))
    }

    @Test func `what needs the next level is refused until it has risen, and its migration runs once`() throws {
        let state = try SQLiteState.inMemory(schema: Schema(Self.next))
        let machine = GroupMachine(group: 1, catalogue: Self.next, runtimes: [ClusterState()])
        let memory = try MemoryMachine(machine, on: state, level: FeatureLevel(nextLevel - 1))
        func run(_ input: MachineInput) throws -> Int { try memory.execute(input, at: 0).events.count }
        func submit(_ content: any CommandKind) throws { try memory.send(Command(content), at: 0) }
        let newer: [any CommandKind] = [DoNothing(), WriteNote(author: "ada"), WriteNote(text: "signed")]
        try submit(WriteNote(text: "plain"))
        for content in newer {
            let rejection = #expect(throws: Rejection.self) { try submit(content) }
            let reason = "needs feature level \(nextLevel), but the cluster is at level \(nextLevel - 1)"
            #expect(rejection?.reason.contains(reason) == true)
        }

        let raise = try #require(machine.raise(to: FeatureLevel(nextLevel)))
        #expect(try [run(.scheduled(raise)), run(.scheduled(raise))] == [2, 0])

        for content in newer { try submit(content) }
        #expect(try state.rows(Note.self).scan(limit: 9).map(\.author) == ["unknown", "ada", "system"])
    }

    @Test func `rows of a search travel without added fields that are null`() throws {
        let query = GroupQuery.row(Note.view, Key(1))
        var result = GroupQuery.Result()
        result.page.rows = [ViewValue.null, .text("ada")].map {
            ViewRow(values: [.integer(1), .integer(2), .null, $0])
        }

        let sent = query.trimmed(result)

        var reader = ByteReader(bytes(sent.write))
        #expect(sent.page.rows.map(\.values.count) == [3, 4])
        #expect(try query.result(from: &reader).page.rows == result.page.rows)
    }
}
