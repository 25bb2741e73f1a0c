package import Records

/// A complex gateway that has gone on and waits for the rest of what can still come before it begins anew.
package struct ComplexGatewayRecord: Hashable, Sendable {
    package var key = Key(0)
    package var scopeKey = Key(0)
    /// The gateway's place in the definition's layout (`ProcessLayoutRecord`).
    package var gateway: Int32 = 0
    /// The flows of which it has used one up when it went on, by their places in the layout.
    package var flows: [Int32] = []
    /// The element instance that leaves it a second time, now that the rest is there.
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
