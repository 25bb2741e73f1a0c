package import Basics
package import Records

/// An expression that has failed in an instance, which went on with null. Whoever may read the instance may read this,
/// so it has no values.
package struct FailedExpressionRecord: Hashable, Sendable {
    package var key = Key(0)
    package var processInstanceKey = Key(0)
    package var elementID = ""
    /// Of the decision that has the expression, if one has.
    package var decisionID: String?
    /// The variable or argument that has got the null, or the part of the decision. It may be empty.
    package var place = ""
    /// Empty for a decision's, which takes a permission of its own, and for the generated one of a bundle's job.
    package var expression = ""
    package var reason = ""
    /// When it first failed in this way.
    package var time: GroupTime = 0
}

extension FailedExpressionRecord: Record {
    static let process = Index("failed_expression_process", ["processInstanceKey"], servesSearches: true)
    package static let table = Table(
        number: 480,
        name: "failed_expression",
        key: ["failureKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [process],
        since: 4
    )
    package static let blank = FailedExpressionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("failureKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("decisionDefinitionId", &decisionID)
        try visitor.field("place", &place)
        try visitor.field("expression", &expression)
        try visitor.field("reason", &reason)
        try visitor.field("failureDate", &time)
    }
}

extension View {
    package static let failedExpression = View(
        "failedExpression",
        "failed expression",
        of: FailedExpressionRecord.table,
        [
            ViewField("failureKey", .key),
            ViewField("processInstanceKey", .key),
            ViewField("elementId", .string),
            ViewField("decisionDefinitionId", .string, isNullable: true),
            ViewField("place", .string),
            ViewField("expression", .string),
            ViewField("reason", .string),
            ViewField("failureDate", .date, from: .own(followsKey: true)),
            ViewField("processDefinitionId", .string, from: .definition()),
            ViewField("tenantId", .string, from: .instance()),
        ]
    )
}

package struct ExpressionFailed: InsertsRow {
    package static let number: UInt64 = 748
    package var row: FailedExpressionRecord
    package init(_ row: FailedExpressionRecord) { self.row = row }

    package var contentBytes: Int { row.expression.utf8.count + row.reason.utf8.count }
}

extension EngineEvents {
    static let expressions: [any EventKind.Type] = [ExpressionFailed.self]
}
