package import Basics
import JSON
package import Records
package import StateMachine

extension Module {
    /// Secrets are in group 1.
    package static let connectors = Module(
        "connectors",
        eventNumbers: 3_200...3_299,
        records: [SecretRecord.self, AddressCheckStart.self],
        views: [.secret],
        events: [SecretSaved.self, SecretRemoved.self, AddressCheckStarted.self],
        commands: [
            SaveSecret.self, RemoveSecret.self, ShowJobScope.self, ShowAddressCheckStart.self,
            NoteFailedExpressions.self,
        ],
        answers: [JobScope.self, AddressCheckStart.self],
        migrations: [AddressCheckStart.migration]
    )
}

/// What `{{secrets.NAME}}` stands for in one tenant. It is encrypted before it gets here.
package struct SecretRecord: Record, Hashable {
    static let byName = Index("secret_name", ["tenantId", "name"], isUnique: true)
    package static let table = Table(number: 320, name: "secret", key: ["secretKey"], indexes: [byName], since: 2)
    package static let blank = SecretRecord()

    package var id = Key(0)
    package var tenantID = ""
    package var name = ""
    package var sealed = ""
    /// The servers that it may be sent to; empty for those that a model names.
    package var hosts: [String] = []
    /// The ids of the processes that may use it; empty for all.
    package var processes: [String] = []
    package var updatedAt: GroupTime = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("secretKey", &id)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("name", &name)
        try visitor.field("sealed", &sealed)
        try visitor.list("hosts", &hosts)
        try visitor.list("processes", &processes)
        try visitor.field("updatedAt", &updatedAt)
    }
}

extension SecretRecord {
    /// A value decrypts only with the settings that it was saved with, even for somebody who can change the data
    /// folder.
    package var context: [UInt8] {
        let lists = [["secret", tenantID, name], hosts, processes]
        return JSONValue.array(lists.map { .array($0.map { .string($0) }) }).serialized()
    }
}

extension View {
    package static let secret = View(
        "secret",
        "secret",
        of: SecretRecord.table,
        [
            ViewField("secretKey", .key),
            ViewField("tenantId", .string),
            ViewField("name", .string),
            // For the node alone: no response has it, and no filter can ask about it.
            ViewField("sealed", .string, in: []),
            ViewField("hosts", .json, in: .item),
            ViewField("processes", .json, in: .item),
            ViewField("updatedAt", .date),
        ],
        isAllInFirstGroup: true
    )
}

package struct SecretSaved: ReplacesRow {
    package static let number: UInt64 = 3_200
    package var row: SecretRecord
    package init(_ row: SecretRecord) { self.row = row }
    package func apply(to state: any GroupState) throws { try state.rows(SecretRecord.self).put(row) }
}

struct SecretRemoved: RemovesRow {
    typealias Row = SecretRecord
    static let number: UInt64 = 3_201
    var key: Key
    init(_ key: Key) { self.key = key }
}

extension GroupState {
    fileprivate func secret(_ name: String, tenantID: String) throws -> SecretRecord? {
        try rows(SecretRecord.self).scan(SecretRecord.byName, [.text(tenantID), .text(name)], limit: 1).first
    }
}

/// Creates a secret or replaces all of it, so that nobody can add a host to a value that they do not know.
package struct SaveSecret: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_200
    package static let name = "SAVE_SECRET"
    package static let blank = Self(.blank)
    private static let tenantLimit = 1_000

    private var row: SecretRecord

    package init(_ row: SecretRecord) { self.row = row }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try row.fields(&visitor)
    }

    package var group: GroupID { 1 }
    package var tenantID: String { row.tenantID }
    package var culprit: Culprit { .command(.command, name: "a secret") }
    package var byteCount: Int { row.sealed.utf8.count }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.updateSystem)
        try access.require(tenant: row.tenantID)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var row = row
        if let old = try transaction.state.secret(row.name, tenantID: row.tenantID) {
            row.id = old.id
        } else {
            let rows = transaction.state.rows(SecretRecord.self)
            let others = try rows.scan(SecretRecord.byName, [.text(row.tenantID)], limit: Self.tenantLimit)
            guard others.count < Self.tenantLimit else {
                throw Rejection(.invalidState, "A tenant can have \(Self.tenantLimit) secrets. Delete one first")
            }
            row.id = transaction.newKey()
        }
        row.updatedAt = transaction.now
        try transaction.emit(SecretSaved(row))
        return .done
    }
}

package struct RemoveSecret: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_201
    package static let name = "REMOVE_SECRET"
    package static let blank = Self("", tenantID: "")

    private var secret: String
    package private(set) var tenantID: String

    package init(_ secret: String, tenantID: String) { (self.secret, self.tenantID) = (secret, tenantID) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &secret)
        try visitor.field("tenantId", &tenantID)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "the removal of a secret") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.updateSystem)
        try access.require(tenant: tenantID)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard let row = try transaction.state.secret(secret, tenantID: tenantID) else {
            throw Rejection(.notFound, "No secret named '\(secret)' exists. List them with 'thalweg secrets'")
        }
        try transaction.emit(SecretRemoved(row.id))
        return .done
    }
}
