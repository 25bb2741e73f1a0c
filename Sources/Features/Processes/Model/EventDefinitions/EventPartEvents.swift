import Records

extension EngineEvents {
    static let eventParts: [any EventKind.Type] = [EventPartKept.self, EventPartRemoved.self]
}

package struct EventPartKept: InsertsRow {
    package static let number: UInt64 = 540
    package var row: EventPartRecord
    package init(_ row: EventPartRecord) { self.row = row }

    package var contentBytes: Int { row.variables.byteCount }
}

package struct EventPartRemoved: RemovesRow {
    package typealias Row = EventPartRecord
    package static let number: UInt64 = 541
    package var key: Key
    package init(_ key: Key) { self.key = key }
}
