package import Basics
package import Records
package import StateMachine

/// A file that one person is editing.
struct EditorDraftRecord: Record, Hashable {
    static let named = Index("editor_draft_name", ["person", "name"])
    static let table = Table(number: 630, name: "editor_draft", key: ["draftKey"], indexes: [named], since: 4)
    static let blank = EditorDraftRecord()

    var id = Key(0)
    var person = ""
    var name = ""
    /// A new key for each save, so that no version comes again after a removal.
    var version = Key(0)
    var changedAt: GroupTime = 0
    /// A JSON object, which only the editors read.
    var details = ""
    var text = ""

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("draftKey", &id)
        try visitor.field("person", &person)
        try visitor.field("name", &name)
        try visitor.field("version", &version)
        try visitor.field("changeDate", &changedAt)
        try visitor.field("details", &details)
        try visitor.field("text", &text)
    }
}

extension View {
    private static let editorDraftFields = [
        ViewField("draftKey", .key), ViewField("person", .string, in: []), ViewField("name", .string),
        ViewField("version", .key), ViewField("changeDate", .date), ViewField("details", .json, in: .item),
    ]

    package static let editorDraft = View(
        "editorDraft",
        "draft",
        of: EditorDraftRecord.table,
        editorDraftFields,
        isAllInFirstGroup: true
    )

    package static let editorDraftText = View(
        "editorDraftText",
        "draft",
        of: EditorDraftRecord.table,
        editorDraftFields + [ViewField("text", .string, in: .item)],
        isAllInFirstGroup: true
    )
}

struct EditorDraftSaved: ReplacesRow {
    static let number: UInt64 = 6_300
    var row: EditorDraftRecord
    init(_ row: EditorDraftRecord) { self.row = row }

    var contentBytes: Int { row.text.utf8.count + row.details.utf8.count }
    func apply(to state: any GroupState) throws { try state.rows(EditorDraftRecord.self).put(row) }
}

struct EditorDraftRemoved: RemovesRow {
    typealias Row = EditorDraftRecord
    static let number: UInt64 = 6_301
    var key: Key
    init(_ key: Key) { self.key = key }
}

/// Stores or removes somebody's draft. The answer has its new version.
package struct SaveEditorDraft: CommandKind, FieldCoded {
    package static let number: UInt16 = 6_300
    package static let name = "SAVE_EDITOR_DRAFT"
    package static let blank = Self("", of: "", text: nil, basedOn: nil)
    package static let textBytes = 3 << 20
    package static let countLimit = 50

    private var person: String
    private var draftName: String
    private var details: String
    private var text: String?
    private var basedOn: Key?

    /// - Parameters:
    ///   - text: nil removes the draft.
    ///   - basedOn: the only version that may be replaced; 0 for none, and nil for any.
    package init(_ name: String, of person: String, text: String?, details: String = "{}", basedOn: Key?) {
        self.draftName = name
        self.person = person
        self.text = text
        self.details = details
        self.basedOn = basedOn
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("person", &person)
        try visitor.field("name", &draftName)
        try visitor.field("details", &details)
        try visitor.field("text", &text)
        try visitor.field("basedOn", &basedOn)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "a draft") }
    package var byteCount: Int { details.utf8.count + (text?.utf8.count ?? 0) }

    package func authorize(_ access: Access, in state: any GroupState) throws { try access.require(.deploy) }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let rows = transaction.state.rows(EditorDraftRecord.self)
        let earlier = try rows.scan(EditorDraftRecord.named, [.text(person), .text(draftName)], limit: 1).first
        if let earlier, let basedOn, earlier.version != basedOn {
            throw Rejection(.invalidState, "The draft was changed meanwhile. Read it, and save again")
        }
        guard let text else {
            guard let earlier else { throw Rejection(.notFound, "You have no draft '\(draftName.prefix(100))'") }
            try transaction.emit(EditorDraftRemoved(earlier.id))
            return .done
        }
        if earlier == nil,
            try rows.scan(EditorDraftRecord.named, [.text(person)], limit: Self.countLimit).count == Self.countLimit
        {
            throw Rejection(.invalidArgument, "A person can have \(Self.countLimit) drafts. Deploy or discard one")
        }
        let version = transaction.newKey()
        let row = EditorDraftRecord(
            id: earlier?.id ?? version,
            person: person,
            name: draftName,
            version: version,
            changedAt: transaction.now,
            details: details,
            text: text
        )
        try transaction.emit(EditorDraftSaved(row))
        return .made(key: version, tenantID: tenantID)
    }
}
