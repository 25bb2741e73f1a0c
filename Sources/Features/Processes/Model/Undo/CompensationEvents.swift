extension EngineEvents {
    static let compensations: [any EventKind.Type] = [CompensationKept.self, CompensationBegan.self]
}

/// A compensable activity completed.
package struct CompensationKept: InsertsRow {
    package static let number: UInt64 = 340
    package var row: CompensationRecord
    package init(_ row: CompensationRecord) { self.row = row }
}

/// Its compensation started, which happens only once.
package struct CompensationBegan: RemovesRow {
    package typealias Row = CompensationRecord
    package static let number: UInt64 = 341
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
