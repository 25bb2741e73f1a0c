package import Records

/// A complex gateway that has fired, and waits for the remaining tokens before it resets.
package struct ComplexGatewayRecord: Hashable, Sendable {
    package var key = Key(0)
    package var scopeKey = Key(0)
    /// The gateway's position in the definition's layout (`ProcessLayoutRecord`).
    package var gateway: Int32 = 0
    /// The flows from which it consumed a token when it fired, by their positions in the layout.
    package var flows: [Int32] = []
    /// The element instance that leaves the gateway when it resets.
    package var resetKey: Key?
}

extension ComplexGatewayRecord: Record {
    package static let scope = Index("complex_gateway_scope", ["scopeKey"])

    package static let table = Table(
        number: 31,
        name: "complex_gateway",
        key: ["complexGatewayKey"],
        owner: .elementInstance(column: "scopeKey"),
        indexes: [scope]
    )
    package static let blank = ComplexGatewayRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("complexGatewayKey", &key)
        try visitor.field("scopeKey", &scopeKey)
        try visitor.field("gateway", &gateway)
        try visitor.packed("flows", &flows)
        try visitor.field("resetKey", &resetKey)
    }
}

extension RecordStore {
    package func complexGateways(scope: Key) throws -> [ComplexGatewayRecord] {
        try rows(ComplexGatewayRecord.self).scan(ComplexGatewayRecord.scope, [.key(scope)])
    }
}
