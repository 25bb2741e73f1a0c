package import Basics
package import Records
package import StateMachine

/// The audit log has four trails. Each has its own chain of hashes and its own capacity, so that a flood of one kind
/// of entries evicts none of another.
package enum AuditTrail: String, SpelledWord, CaseIterable {
    /// Changes of identities and of the cluster.
    case administration = "ADMINISTRATION"
    /// Deployments, and changes of instances and tasks.
    case processes = "PROCESSES"
    /// Logins, what users do to their own accounts, and all requests that failed.
    case access = "ACCESS"
    /// What workers and runners do. Below feature level 6 it goes to `processes`.
    case jobs = "JOBS"
}

/// One request, or several of the same kind. Of a request's body it has only the reason for a change.
package struct AuditRecord: Hashable, Sendable {
    package var key = Key(0)
    package var trail = AuditTrail.access
    /// Counts the entries of the trail from 1.
    package var sequence: Int64 = 0
    /// By the clock of the node that received the request.
    package var time: GroupTime = 0
    package var actorID: String?
    /// `USER`, `CLIENT` or `ANONYMOUS`.
    package var actorType = ""
    /// The address that the request came from.
    package var source = ""
    /// The method and the pattern of the path.
    package var operation = ""
    /// In Camunda 8's words, as is the next and the category.
    package var operationType = ""
    package var entityType = ""
    package var category = ""
    /// The key or id of the entity that was requested or created; empty if there is none.
    package var entityKey = ""
    /// The member, the owner, or the user of a token.
    package var relatedEntityKey: String?
    package var tenantID: String?
    /// `SUCCESS` or `FAIL`.
    package var result = ""
    /// Of the HTTP response.
    package var status: Int64 = 0
    /// How many requests it stands for.
    package var count: Int64 = 1
    package var previousHash = ""
    package var chainHash = ""
    /// The reason for a change, or the rule of a model that has denied it.
    package var entityDescription: String?

    /// The entry as searches show it.
    var row: ViewRow {
        func text(_ text: String?) -> ViewValue { text.map { .text($0) } ?? .null }
        return ViewRow(values: [
            .integer(key.rawValue), .text(trail.rawValue), .integer(sequence), .integer(time.rawValue), text(actorID),
            .text(actorType), .text(source), .text(operation), .text(operationType), .text(entityType), .text(category),
            .text(entityKey), text(relatedEntityKey), text(tenantID), .text(result), .integer(status), .integer(count),
            .text(previousHash), .text(chainHash), text(entityDescription),
        ])
    }

    static let hashField = View.auditLog.position("hash")

    /// SHA-256 of the fields before the entry's own hash, and of the added ones that have a value. Each goes in with
    /// its type and length, so no two entries have the same bytes.
    static func hash(of row: ViewRow) -> [UInt8] {
        var writer = ByteWriter(reserving: 512)
        for value in row.values[..<hashField] { value.write(to: &writer) }
        for value in row.values[(hashField + 1)...] where value != .null { value.write(to: &writer) }
        return Digest.of(writer.bytes)
    }
}

extension AuditRecord: Record {
    package static let byTrail = Index("audit_log_trail", ["trail"])
    package static let table = Table(number: 145, name: "audit_log", key: ["auditLogKey"], indexes: [byTrail])
    package static let blank = AuditRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("auditLogKey", &key)
        try visitor.field("trail", &trail)
        try visitor.field("sequence", &sequence)
        try visitor.field("timestamp", &time)
        try visitor.field("actorId", &actorID)
        try visitor.field("actorType", &actorType)
        try visitor.field("source", &source)
        try visitor.field("operation", &operation)
        try visitor.field("operationType", &operationType)
        try visitor.field("entityType", &entityType)
        try visitor.field("category", &category)
        try visitor.field("entityKey", &entityKey)
        try visitor.field("relatedEntityKey", &relatedEntityKey)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("result", &result)
        try visitor.field("status", &status)
        try visitor.field("count", &count)
        try visitor.field("previousHash", &previousHash)
        try visitor.field("hash", &chainHash)
        try visitor.field("entityDescription", &entityDescription, since: 2)
    }
}

extension View {
    /// Documented, but not recorded: `entityKey` says what an entry is about.
    private static let absentAuditItems = """
        batchOperationKey batchOperationType agentElementId processDefinitionId processDefinitionKey processInstanceKey
        rootProcessInstanceKey elementInstanceKey jobKey userTaskKey decisionRequirementsId decisionRequirementsKey
        decisionDefinitionId decisionDefinitionKey decisionEvaluationKey deploymentKey formKey resourceKey
        relatedEntityType inboundChannelToolName
        """.split(whereSeparator: \.isWhitespace).map(String.init)

    /// Only the first group of instances has it, which is where searches for what is in every group go.
    package static let auditLog = View(
        "auditLog",
        "audit log entry",
        of: AuditRecord.table,
        [
            ViewField("auditLogKey", .key),
            ViewField("trail", .string),
            ViewField("sequence", .integer),
            ViewField("timestamp", .date),
            ViewField("actorId", .string, isNullable: true),
            ViewField("actorType", .string, in: [.all, .words]),
            ViewField("source", .string),
            ViewField("operation", .string),
            ViewField("operationType", .string, in: [.all, .words]),
            ViewField("entityType", .string, in: [.all, .words]),
            ViewField("category", .string, in: [.all, .words]),
            ViewField("entityKey", .string),
            ViewField("relatedEntityKey", .string, isNullable: true),
            ViewField("tenantId", .string, isNullable: true),
            ViewField("result", .string, in: [.all, .words]),
            ViewField("status", .integer),
            ViewField("count", .integer),
            ViewField("previousHash", .string, in: .item),
            ViewField("hash", .string, in: [.filter, .item]),
            ViewField("entityDescription", .string, isAdded: true),
        ],
        filters: absentAuditItems.map { ($0, .unsupported) },
        items: absentAuditItems.map { ($0, .null) } + [("inboundChannelType", .text("REST"))],
        isAllInFirstGroup: true
    )
}
