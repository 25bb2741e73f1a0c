package import Basics
import JSON
import ProcessEngine
package import Records
package import StateMachine

/// How jobs of one tenant reach another system. Its secrets are encrypted before they get here.
package struct ConnectionRecord: Hashable, Sendable {
    package var key = Key(0)
    package var tenantID = ""
    package var name = ""
    package var type = ""
    /// A JSON object of texts, which everybody sees who may list connections.
    package var settings: [UInt8] = []
    package var secretNames: [String] = []
    /// The encrypted secrets; empty if there are none.
    package var sealed = ""
    /// The ids of the processes that may use it; empty for all.
    package var processes: [String] = []
    package var updatedAt: GroupTime = 0
    /// `PROCESS/ELEMENT` of the jobs that got it, the latest last.
    package var usedBy: [String] = []
    package var lastUsedAt: GroupTime?

    /// Why a process may not use it; nil if it may.
    package func refusal(of processID: String) -> String? {
        guard !processes.isEmpty, !processes.contains(processID) else { return nil }
        return "The process '\(processID)' may not use the connection '\(name)'. Add it to the connection's processes"
    }

    /// Secrets open only beside what they were saved with, even for somebody who can change the data folder.
    package var context: [UInt8] {
        JSONValue.array(([tenantID, name, type] + processes).map { .string($0) }).serialized() + settings
    }

    package static func isName(_ text: String) -> Bool { JobConnections.isName(text) }
}

extension Permission {
    /// Granted by the name of a connection.
    package static let listConnection = Permission("SECRET", "READ")
}

extension ConnectionRecord: Record {
    package static let byName = Index("connection_name", ["tenantId", "name"], isUnique: true)
    package static let table = Table(number: 161, name: "connection", key: ["connectionKey"], indexes: [byName])
    package static let blank = ConnectionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("connectionKey", &key)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("name", &name)
        try visitor.field("type", &type)
        try visitor.text("settings", &settings)
        try visitor.list("secretNames", &secretNames)
        try visitor.field("sealed", &sealed)
        try visitor.list("processes", &processes)
        try visitor.field("updatedAt", &updatedAt)
        try visitor.list("usedBy", &usedBy)
        try visitor.field("lastUsedAt", &lastUsedAt)
    }
}

extension View {
    package static let connection = View(
        "connection",
        "connection",
        of: ConnectionRecord.table,
        [
            ViewField("connectionKey", .key),
            ViewField("tenantId", .string),
            ViewField("name", .string),
            ViewField("type", .string),
            ViewField("settings", .json, in: .item),
            ViewField("secretNames", .json, in: .item),
            // For the node alone: no response contains it, and no filter can use it.
            ViewField("sealed", .string, in: []),
            ViewField("processes", .json, in: .item),
            ViewField("updatedAt", .date),
            ViewField("usedBy", .json, in: .item),
            ViewField("lastUsedAt", .date, isNullable: true),
        ],
        isAllInFirstGroup: true
    )
}

package struct ConnectionSaved: ReplacesRow {
    package static let number: UInt64 = 1_610
    package var row: ConnectionRecord
    package init(_ row: ConnectionRecord) { self.row = row }
    package func apply(to state: any GroupState) throws { try state.rows(ConnectionRecord.self).put(row) }
}

struct ConnectionRemoved: RemovesRow {
    typealias Row = ConnectionRecord
    static let number: UInt64 = 1_611
    var key: Key
    init(_ key: Key) { self.key = key }
}

extension GroupState {
    package func connection(_ name: String, tenantID: String) throws -> ConnectionRecord? {
        try rows(ConnectionRecord.self).scan(ConnectionRecord.byName, [.text(tenantID), .text(name)], limit: 1).first
    }
}

/// Creates a connection, or replaces all of it: so nobody can point a secret that they do not know at another address.
package struct SaveConnection: CommandKind, FieldCoded {
    package static let number: UInt16 = 192
    package static let name = "SAVE_CONNECTION"
    package static let blank = Self(.blank)
    private static let tenantLimit = 1_000

    private var row: ConnectionRecord
    private var basedOn: Int64?

    /// - Parameter basedOn: the time of its last change, or 0 if it is new; nil replaces whatever is there.
    package init(_ row: ConnectionRecord, basedOn: Int64? = nil) {
        self.row = row
        self.basedOn = basedOn
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try row.fields(&visitor)
        try visitor.field("basedOn", &basedOn, since: 4)
    }

    package var group: GroupID { 1 }
    package var tenantID: String { row.tenantID }
    package var culprit: Culprit { .command(.command, name: "a connection") }
    package var byteCount: Int { row.settings.count + row.sealed.utf8.count }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.updateSystem)
        try access.require(tenant: row.tenantID)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var row = row
        let old = try transaction.state.connection(row.name, tenantID: row.tenantID)
        if let basedOn, basedOn != (old?.updatedAt.rawValue ?? 0) {
            let event = old == nil ? "removed" : basedOn == 0 ? "created" : "changed"
            throw Rejection(.invalidState, "'\(row.name)' was \(event) meanwhile. Look at it, and save again")
        }
        if let old {
            (row.key, row.usedBy, row.lastUsedAt) = (old.key, old.usedBy, old.lastUsedAt)
        } else {
            let rows = transaction.state.rows(ConnectionRecord.self)
            let others = try rows.scan(ConnectionRecord.byName, [.text(row.tenantID)], limit: Self.tenantLimit)
            guard others.count < Self.tenantLimit else {
                throw Rejection(
                    .invalidState,
                    "A tenant can have at most \(Self.tenantLimit) connections. Remove one first"
                )
            }
            row.key = transaction.newKey()
        }
        // The time serves as a version, so a conditional change never repeats the last one.
        row.updatedAt = max(transaction.now, GroupTime(basedOn ?? 0).later(by: basedOn == nil ? 0 : 1))
        try transaction.emit(ConnectionSaved(row))
        return .done
    }
}

/// Removes a connection; jobs that name it fail from then on.
package struct RemoveConnection: CommandKind, FieldCoded {
    package static let number: UInt16 = 193
    package static let name = "REMOVE_CONNECTION"
    package static let blank = Self("", tenantID: "")

    private var connection: String
    package private(set) var tenantID: String

    package init(_ connection: String, tenantID: String) {
        self.connection = connection
        self.tenantID = tenantID
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &connection)
        try visitor.field("tenantId", &tenantID)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "the removal of a connection") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.updateSystem)
        try access.require(tenant: tenantID)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard let row = try transaction.state.connection(connection, tenantID: tenantID) else {
            throw Rejection(.notFound, "There is no connection '\(connection)'")
        }
        try transaction.emit(ConnectionRemoved(row.key))
        return .done
    }
}

/// A node has given a connection to a job.
package struct NoteConnectionUse: CommandKind, FieldCoded {
    package static let number: UInt16 = 194
    package static let name = "NOTE_CONNECTION_USE"
    package static let blank = Self(Key(0), by: "")
    private static let userLimit = 100

    private var key: Key
    private var user: String

    package init(_ key: Key, by user: String) {
        self.key = key
        self.user = user
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("connectionKey", &key)
        try visitor.field("user", &user)
    }

    package var group: GroupID { 1 }
    package var culprit: Culprit { .command(.command, name: "the use of a connection") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard var row = try transaction.state.rows(ConnectionRecord.self).get(key) else { return .done }
        row.usedBy = row.usedBy.filter { $0 != user }.suffix(Self.userLimit - 1) + [user]
        row.lastUsedAt = transaction.now
        try transaction.emit(ConnectionSaved(row))
        return .done
    }
}
