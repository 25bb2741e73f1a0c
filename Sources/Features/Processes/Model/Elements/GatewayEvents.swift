import Records

extension EngineEvents {
    static let gateways: [any EventKind.Type] = [
        ComplexGatewayActivated.self, ComplexGatewayResetting.self, ComplexGatewayReset.self,
    ]
}

package struct ComplexGatewayActivated: InsertsRow {
    package static let number: UInt64 = 302
    package var row: ComplexGatewayRecord
    package init(_ row: ComplexGatewayRecord) { self.row = row }
}

package struct ComplexGatewayResetting: ReplacesRow {
    package static let number: UInt64 = 303
    package var row: ComplexGatewayRecord
    package init(_ row: ComplexGatewayRecord) { self.row = row }
}

package struct ComplexGatewayReset: RemovesRow {
    package typealias Row = ComplexGatewayRecord
    package static let number: UInt64 = 304
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
