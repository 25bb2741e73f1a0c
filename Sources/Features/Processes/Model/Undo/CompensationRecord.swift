package import Records

/// A completed element instance that has a compensation handler, or children with one. The row is removed when
/// compensation starts, or with the process instance.
package struct CompensationRecord: Hashable, Sendable {
    /// Increases in order of completion.
    package var key = Key(0)
    /// The scope in which it completed.
    package var scopeKey = Key(0)
    package var elementInstanceKey = Key(0)
    package var elementID = ""
    /// Whether it has a handler itself, not only its children.
    package var hasHandler = false
    /// True if plain BPMN would not have kept it, so that compensation events pass it over.
    package var isAbortOnly: Bool?
    /// The ended instance that it has called, whose handlers undo it.
    package var calledInstanceKey: Key?
}

extension CompensationRecord: Record {
    package static let scope = Index("compensation_scope", ["scopeKey"])
    package static let element = Index("compensation_element", ["scopeKey", "elementId"])
    package static let table = Table(
        number: 38,
        name: "compensation",
        key: ["compensationKey"],
        owner: .elementInstance(column: "scopeKey"),
        indexes: [scope, element]
    )
    package static let blank = CompensationRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("compensationKey", &key)
        try visitor.field("scopeKey", &scopeKey)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("hasHandler", &hasHandler)
        try visitor.field("isAbortOnly", &isAbortOnly, since: 3)
        try visitor.field("calledInstanceKey", &calledInstanceKey, since: 3)
    }
}

extension RecordStore {
    /// The compensable elements of a scope, in order of completion.
    package func compensations(scope: Key) throws -> [CompensationRecord] {
        try rows(CompensationRecord.self).scan(CompensationRecord.scope, [.key(scope)])
    }

    /// The element instance that completed first in a scope, of those that a compensation event can undo.
    /// - Parameter elementID: the element that is wanted; nil for any.
    package func firstCompensation(scope: Key, elementID: String? = nil) throws -> CompensationRecord? {
        let rows = rows(CompensationRecord.self)
        var limit = 1
        while true {
            let page =
                try elementID.map { try rows.scan(CompensationRecord.element, [.key(scope), .text($0)], limit: limit) }
                ?? rows.scan(CompensationRecord.scope, [.key(scope)], limit: limit)
            let found = page.first { $0.isAbortOnly != true }
            if found != nil || page.count < limit { return found }
            limit *= 8
        }
    }

    /// The element instance that completed last in a scope, of all that an abort undoes.
    func lastCompensation(scope: Key) throws -> CompensationRecord? {
        try rows(CompensationRecord.self).scan(CompensationRecord.scope, [.key(scope)], isReversed: true, limit: 1)
            .first
    }

    /// The last of them that meets a condition.
    func lastCompensation(scope: Key, where isWanted: (CompensationRecord) throws -> Bool) throws -> CompensationRecord?
    {
        var limit = 1
        while true {
            let page = try rows(CompensationRecord.self)
                .scan(CompensationRecord.scope, [.key(scope)], isReversed: true, limit: limit)
            let found = try page.first(where: isWanted)
            if found != nil || page.count < limit { return found }
            limit *= 8
        }
    }
}
