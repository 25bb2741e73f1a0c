import Basics
import ProcessEngine
import Records
import StateStore
import TestCatalogue

/// The feature level of the release after this one.
let nextLevel = Catalogue.installed.featureLevel.rawValue + 1

/// A table of instances as one release declares it.
struct OldNote: Record {
    static let process = Index("note_process", ["processInstanceKey"], servesSearches: true)
    static let table = Table(
        number: 900,
        name: "note",
        key: ["noteKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [process]
    )
    static let blank = Self()

    var id = Key(0)
    var instance = Key(0)
    var text = ""

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("noteKey", &id)
        try visitor.field("processInstanceKey", &instance)
        try visitor.field("text", &text)
    }
}

/// The same table in the next release: with another field, and indexes of an old and of the new column.
struct Note: Record {
    static let text = Index("note_text", ["text"])
    static let author = Index("note_author", ["author"], where: .isPresent("author"), servesSearches: true)
    static let table = Table(
        number: 900,
        name: "note",
        key: ["noteKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [OldNote.process, text, author]
    )
    static let blank = Self()
    static let view = View(
        "note",
        "note",
        of: table,
        [
            ViewField("noteKey", .key), ViewField("processInstanceKey", .key), ViewField("text", .string),
            ViewField("author", .string, isAdded: true),
        ]
    )

    var id = Key(0)
    var instance = Key(0)
    var text = ""
    var author: String?

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("noteKey", &id)
        try visitor.field("processInstanceKey", &instance)
        try visitor.field("text", &text)
        try visitor.field("author", &author, since: nextLevel)
    }
}

/// A table without row ids, whose rows the digest hashes in another way.
struct OldLabel: Record {
    static let table = Table(number: 901, name: "label", key: ["name"])
    static let blank = Self()

    var name = ""
    var value: String?
    var notes: [OldNote] = []
    var id: TextID { TextID(name) }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
        try visitor.packed("notes", &notes)
        try visitor.field("value", &value)
    }
}

struct Label: Record {
    static let table = OldLabel.table
    static let blank = Self()

    var name = ""
    var value: String?
    var notes: [Note] = []
    var colour: String?
    var weight: Int64?
    var id: TextID { TextID(name) }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
        try visitor.packed("notes", &notes)
        try visitor.field("value", &value)
        try visitor.field("colour", &colour, since: nextLevel)
        try visitor.field("weight", &weight, since: nextLevel)
    }
}

/// A table of instances that only the next release has.
struct Remark: Record {
    static let table = Table(
        number: 1_500,
        name: "remark",
        key: ["remarkKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [Index("remark_process", ["processInstanceKey"], servesSearches: true)],
        since: nextLevel
    )
    static let blank = Self()
    static let view = View(
        "remark",
        "remark",
        of: table,
        [ViewField("remarkKey", .key), ViewField("processInstanceKey", .key)]
    )

    var id = Key(0)
    var instance = Key(0)

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("remarkKey", &id)
        try visitor.field("processInstanceKey", &instance)
    }
}

extension Schema {
    static let old = Schema(adding: [OldNote.self, OldLabel.self])
    static let next = Schema(adding: [Note.self, Label.self, Remark.self])

    convenience init(adding records: [any Record.Type]) {
        let module = Module("notes", eventNumbers: 9_000...9_099, records: records)
        self.init(Catalogue(Catalogue.installed.modules.dropFirst() + [module]))
    }
}
