package import Basics
package import Records

/// Records that a model's rules allowed an action. A denial changes nothing in the group, and is in the audit log
/// instead.
package struct AuthorizationDecisionRecord: Hashable, Sendable {
    package var key = Key(0)
    package var processInstanceKey = Key(0)
    package var time: GroupTime = 0
    package var actorID = ""
    package var action = ""
    package var rules: [String] = []
    /// JSON: the state that the conditions read.
    package var facts = Array("{}".utf8)
}

extension AuthorizationDecisionRecord: Record {
    package static let process = Index("authorization_decision_process", ["processInstanceKey"], servesSearches: true)
    package static let table = Table(
        number: 260,
        name: "authorization_decision",
        key: ["authorizationDecisionKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [process],
        since: 2
    )
    package static let blank = AuthorizationDecisionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("authorizationDecisionKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("decisionDate", &time)
        try visitor.field("actorId", &actorID)
        try visitor.field("operation", &action)
        try visitor.list("rules", &rules)
        try visitor.text("facts", &facts)
    }
}

extension View {
    package static let authorizationDecision = View(
        "authorizationDecision",
        "authorization decision",
        of: AuthorizationDecisionRecord.table,
        [
            ViewField("authorizationDecisionKey", .key),
            ViewField("processInstanceKey", .key),
            ViewField("decisionDate", .date),
            ViewField("actorId", .string),
            ViewField("operation", .string),
            ViewField("rules", .json, in: .item),
            ViewField("facts", .json, in: .item),
            ViewField("processDefinitionId", .string, from: .definition()),
            ViewField("tenantId", .string, from: .instance()),
        ]
    )
}

struct AuthorizationDecided: InsertsRow {
    static let number: UInt64 = 870
    var row: AuthorizationDecisionRecord
    init(_ row: AuthorizationDecisionRecord) { self.row = row }
}

/// Who created a batch operation: a model's rules are checked for them at each item, and it ends with their
/// permission.
package struct BatchAuthorRecord: Hashable, Sendable {
    var operationKey = Key(0)
    var subject = ""
    var userName: String?
    var groups: [String] = []
    var roles: [String] = []
    /// `Person.entries`, one in each line.
    var person: String?
    /// All that they might do at that time. It takes the place of the fields above.
    var saved: SavedAccess?

    var access: Access {
        if let saved { return saved.access }
        // Without their grants, the check of the operation itself has to do.
        let entries = (person ?? "").split(separator: "\n").map(String.init)
        return Access(
            subject: subject,
            grants: [.roleMembership: roles, .person: entries, .modifyInstance: [Access.everything]],
            userName: userName,
            groups: groups
        )
    }
}

extension BatchAuthorRecord: Record {
    package static let table = Table(number: 261, name: "batch_author", key: ["batchOperationKey"], since: 2)
    package static let blank = BatchAuthorRecord()
    package var id: Key { operationKey }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchOperationKey", &operationKey)
        try visitor.field("subject", &subject)
        try visitor.field("userName", &userName)
        try visitor.list("groupIds", &groups)
        try visitor.list("roleIds", &roles)
        try visitor.field("person", &person, since: 4)
        try visitor.field("access", &saved, since: 6)
    }
}

/// Permissions as one value of a row.
struct SavedAccess: FieldValue {
    static var columnType: ColumnType { .blob }

    let access: Access
    var heldBytes: Int { access.grants.values.joined().reduce(256) { $0 + $1.utf8.count } }

    init(_ access: Access) { self.access = access }
    init(from reader: inout ByteReader) throws { access = try Access(from: &reader) }
    func write(to writer: inout ByteWriter) { access.write(to: &writer) }

    init(column: inout some ColumnReader) throws {
        var reader = ByteReader(try column.bytes())
        try self.init(from: &reader)
    }

    func write(column: inout some ColumnWriter) throws {
        var writer = ByteWriter()
        write(to: &writer)
        try column.write(blob: writer.bytes)
    }
}

struct BatchAuthorNoted: InsertsRow {
    static let number: UInt64 = 871
    var row: BatchAuthorRecord
    init(_ row: BatchAuthorRecord) { self.row = row }
}

struct BatchAuthorRemoved: RemovesRow {
    typealias Row = BatchAuthorRecord
    static let number: UInt64 = 872
    var key: Key
    init(_ key: Key) { self.key = key }
}

extension InstanceAuthorization {
    func noteAuthor(ofBatch key: Key, _ kind: BatchOperationKind) throws {
        guard let access = transaction.access else { return }
        guard transaction.featureLevel < 6 else {
            return try emit(BatchAuthorNoted(BatchAuthorRecord(operationKey: key, saved: SavedAccess(access))))
        }
        guard !access.isAdministrator, [.cancel, .modify, .migrate].contains(kind) else { return }
        let entries = access.person.entries.filter { !$0.contains(where: \.isNewline) }
        let author = BatchAuthorRecord(
            operationKey: key,
            subject: access.subject,
            userName: access.userName,
            groups: access.groups,
            roles: access.roles,
            person: access.hasOtherNames ? entries.joined(separator: "\n") : nil
        )
        try emit(BatchAuthorNoted(author))
    }

    func author(ofBatch key: Key) throws -> BatchAuthorRecord? { try state.rows(BatchAuthorRecord.self).get(key) }
}
