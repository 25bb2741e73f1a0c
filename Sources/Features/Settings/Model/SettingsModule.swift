package import Basics
package import Records
package import StateMachine

extension Module {
    /// The cluster's settings are one row in group 0.
    package static let settings = Module(
        "settings",
        eventNumbers: 4_700...4_799,
        records: [SettingsRecord.self],
        events: [SettingsSaved.self],
        commands: [SaveSettings.self]
    )
}

/// All settings together, because they are valid only together.
package struct SettingsRecord: Record, Hashable {
    package static let table = Table(number: 470, name: "serve_settings", key: ["settingsKey"], since: 4)
    package static let blank = SettingsRecord()

    package var id = Key(1)
    /// Counts the changes.
    package var version: Int64 = 0
    /// The JSON of `StoredSettings`, with credentials encrypted.
    package var document = ""

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("settingsKey", &id)
        try visitor.field("version", &version)
        try visitor.field("document", &document)
    }

    /// Blank if nothing was ever set.
    package static func current(in state: any GroupState) throws -> SettingsRecord {
        try state.rows(SettingsRecord.self).get(blank.id) ?? blank
    }
}

struct SettingsSaved: ReplacesRow {
    static let number: UInt64 = 4_700
    var row: SettingsRecord
    init(_ row: SettingsRecord) { self.row = row }
    func apply(to state: any GroupState) throws { try state.rows(SettingsRecord.self).put(row) }
}

/// Stores the next version of the settings. It is rejected if they have changed since the nodes checked it.
package struct SaveSettings: CommandKind, FieldCoded {
    package static let number: UInt16 = 4_700
    package static let name = "SAVE_SETTINGS"
    package static let blank = Self("", version: 0)

    private var document: String
    private var version: Int64

    package init(_ document: String, version: Int64) {
        self.document = document
        self.version = version
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("document", &document)
        try visitor.field("version", &version)
    }

    package var group: GroupID { .cluster }
    package var culprit: Culprit { .command(.command, name: "a change of settings") }
    package var byteCount: Int { document.utf8.count }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        guard access.isAdministrator else { throw access.refusal("the role 'admin'") }
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard try SettingsRecord.current(in: transaction.state).version + 1 == version else {
            throw Rejection(.invalidState, "The settings were changed at the same time. Look at them, and try again")
        }
        try transaction.emit(SettingsSaved(SettingsRecord(version: version, document: document)))
        return .done
    }
}
