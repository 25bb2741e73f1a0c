package import Basics
import JSON
package import Records

/// One change that somebody made to a running instance.
package struct ChangeRecord: Hashable, Sendable {
    package var key = Key(0)
    package var processInstanceKey = Key(0)
    /// `MODEL` for another model; other words for changes of state.
    package var kind = ""
    /// Nil on a server without login.
    package var author: String?
    package var reason = ""
    package var time: GroupTime = 0
    /// Both are the same unless the model was changed.
    package var sourceDefinitionKey = Key(0)
    package var targetDefinitionKey = Key(0)
    package var summary = ""
    /// JSON.
    package var details = Array("{}".utf8)
    package var batchOperationKey: Key?

    /// What the check has warned of, as text.
    var warnings: [String] {
        let found = (try? JSONParser.parse(details))?.objectValue?["warnings"]?.arrayValue ?? []
        return found.map { warning in
            let parts = ["rule", "elementId", "message"].map { warning.objectValue?[$0]?.stringValue ?? "" }
            return "\(parts[0])(\(parts[1])): \(parts[2])"
        }
    }
}

extension ChangeRecord: Record {
    package static let process = Index("instance_change_process", ["processInstanceKey"], servesSearches: true)
    package static let table = Table(
        number: 250,
        name: "instance_change",
        key: ["changeKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [process],
        since: 2
    )
    package static let blank = ChangeRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("changeKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("kind", &kind)
        try visitor.field("author", &author)
        try visitor.field("reason", &reason)
        try visitor.field("changeDate", &time)
        try visitor.field("sourceProcessDefinitionKey", &sourceDefinitionKey)
        try visitor.field("targetProcessDefinitionKey", &targetDefinitionKey)
        try visitor.field("summary", &summary)
        try visitor.text("details", &details)
        try visitor.field("batchOperationKey", &batchOperationKey)
    }
}

extension View {
    package static let instanceChange = View(
        "instanceChange",
        "instance change",
        of: ChangeRecord.table,
        [
            ViewField("changeKey", .key),
            ViewField("processInstanceKey", .key),
            ViewField("kind", .string),
            ViewField("author", .string, isNullable: true),
            ViewField("reason", .string),
            ViewField("changeDate", .date, from: .own(followsKey: true)),
            ViewField("sourceProcessDefinitionKey", .key),
            ViewField("targetProcessDefinitionKey", .key),
            ViewField("summary", .string, in: .item),
            ViewField("details", .json, in: .item),
            ViewField("batchOperationKey", .key, isNullable: true),
            ViewField("processDefinitionId", .string, from: .definition()),
            ViewField("tenantId", .string, from: .instance()),
        ]
    )
}

package struct ChangeRecorded: InsertsRow {
    package static let number: UInt64 = 2_500
    package var row: ChangeRecord
    package init(_ row: ChangeRecord) { self.row = row }

    package var contentBytes: Int { row.reason.utf8.count + row.details.count }
}

/// An active element continues in another scope, because a sub-process was added around it or removed.
package struct ElementMoved: EventKind, FieldCoded {
    package static let number: UInt64 = 2_501
    package static let blank = Self()

    package var key = Key(0)
    package var scope = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.field("scopeKey", &scope)
    }

    package func apply(to state: any GroupState) throws {
        let elements = state.rows(ElementInstanceRecord.self)
        guard let former = try elements.get(key)?.scopeKey else { return }
        try elements.update(key) { $0.scopeKey = scope }
        try elements.update(former) { $0.activeChildren &-= 1 }
        try elements.update(scope) { $0.activeChildren &+= 1 }
    }
}

extension ModelChanges {
    /// Adds to the list of an instance's changes.
    ///
    /// - Parameter instance: as it was before the change.
    @discardableResult
    func recordChange(
        of instance: InstanceContext,
        kind: String,
        summary: String,
        reason: String,
        author: String?,
        batch: Key? = nil,
        details: [UInt8] = Array("{}".utf8)
    ) throws -> Key {
        let source = instance.record.definitionKey
        let record = ChangeRecord(
            key: newKey(),
            processInstanceKey: instance.key,
            kind: kind,
            author: author,
            reason: reason,
            time: now,
            sourceDefinitionKey: source,
            targetDefinitionKey: try state.processInstance(instance.key)?.definitionKey ?? source,
            summary: summary,
            details: details,
            batchOperationKey: batch
        )
        try emit(ChangeRecorded(record))
        return record.key
    }
}
