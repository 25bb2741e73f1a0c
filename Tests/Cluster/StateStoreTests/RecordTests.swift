import Basics
import ProcessEngine
import Records
import TestCatalogue
import Testing
import Tiers

@testable import StateStore

/// Every record keeps what it is given: in the log's form, in its table, and by each of its indexes. A new record needs
/// no test of its own for that.
@Suite struct RecordTests {
    @Test func `tables have numbers and names of their own`() {
        let tables = Schema.installed.records.map { $0.table }
        #expect(Set(tables.map(\.number)).count == tables.count)
        #expect(Set(tables.map(\.name)).count == tables.count)
        #expect(Set(tables.flatMap(\.indexes).map(\.name)).count == tables.flatMap(\.indexes).count)
        for record in Schema.installed.records {
            let names = Set(record.columns.map(\.name))
            #expect(names.count == record.columns.count, "\(record.table.name)")
            #expect(names.isSuperset(of: record.table.key), "\(record.table.name)")
            for index in record.table.indexes {
                #expect(names.isSuperset(of: index.parts.map(\.column)), "\(index.name)")
            }
        }
    }

    @Test(arguments: Schema.installed.records.indices)
    func `what is written is read`(position: Int) throws {
        try Self.check(Schema.installed.records[position], seed: UInt64(position) + 1)
    }

    private static func check<Element: Record>(_ type: Element.Type, seed: UInt64) throws {
        let state = try SQLiteState.inMemory()
        // The level is itself a row of this table.
        if Element.table.name != "cluster_setting" { try state.save { try state.raiseLevel(to: nextLevel - 1) } }
        var random = RandomFields(seed: seed)
        var chance = SplitMix64(seed: seed)
        var rows: [Element.ID: Element] = [:]
        var written: [Element.ID] = []
        for round in 0..<(Tier.isLong ? 200 : 40) {
            try state.begin()
            for _ in 0..<3 {
                let row = try random.make(Element.self)
                do {
                    try state.rows(Element.self).put(row)
                    rows[row.id] = row
                    written.append(row.id)
                } catch {
                    // Another row may have what an index wants to be unique.
                    #expect(Element.table.indexes.contains { $0.isUnique })
                }
                var writer = ByteWriter()
                writer.writeVersioned { row.write(to: &$0) }
                var reader = ByteReader(writer.bytes)
                let read = try reader.readVersioned { try Element(from: &$0) }
                #expect(read == row)
                #expect(reader.isAtEnd)
            }
            if round % 3 == 0, let id = written.randomElement(using: &chance), rows[id] != nil {
                try state.rows(Element.self).remove(id)
                rows[id] = nil
            }
            try state.commit(StatePosition(appliedIndex: LogIndex(UInt64(round) + 2)))
        }
        #expect(rows.count > 2)
        for row in rows.values { #expect(try state.rows(Element.self).get(row.id) == row) }
        let all = try state.rows(Element.self).scan(limit: .max)
        #expect(all.count == rows.count && Set(all) == Set(rows.values))
        for index in Element.table.indexes {
            let expected = Set(rows.values.filter { Self.holds(index.condition, of: $0) })
            let found = try state.rows(Element.self).scan(index)
            #expect(found.count == expected.count && Set(found) == expected, "\(index.name)")
            let reversed = try state.rows(Element.self).scan(index, isReversed: true)
            #expect(reversed == found.reversed(), "\(index.name)")
        }
    }

    private static func holds<Element: Record>(_ condition: Index.Condition?, of row: Element) -> Bool {
        var collector = ValueCollector()
        var copy = row
        copy.fields(&collector)
        let values = Dictionary(uniqueKeysWithValues: zip(Element.columns.map(\.name), collector.values))
        func holds(_ condition: Index.Condition) -> Bool {
            switch condition {
            case .equals(let column, let value): values[column] == .integer(value)
            case .isOneOf(let column, let wanted): wanted.contains { values[column] == .integer($0) }
            case .isBelow(let column, let limit):
                if case .integer(let value)? = values[column] { value < limit } else { false }
            case .isPresent(let column): values[column] != .null
            case .isAbsent(let column): values[column] == .null
            case .both(let one, let other): holds(one) && holds(other)
            }
        }
        return condition.map(holds) ?? true
    }
}

/// Fills records with whatever their fields can hold, out of a small choice, so that values meet.
private struct RandomFields: FieldVisitor {
    typealias Failure = any Error

    private var generator: SplitMix64
    /// By type: what was found for it, to choose from.
    private var choices: [ObjectIdentifier: [Any]] = [:]

    init(seed: UInt64) { generator = SplitMix64(seed: seed) }

    mutating func make<Element: Record>(_ type: Element.Type) throws -> Element {
        var row = Element.blank
        try row.fields(&self)
        return row
    }

    mutating func field<Value: FieldValue>(_ name: String, _ value: inout Value) throws {
        let type = ObjectIdentifier(Value.self)
        let known = choices[type] ?? found(Value.self)
        choices[type] = known
        if let choice = known.randomElement(using: &generator) as? Value {
            value = choice
        } else {
            // Words are too rare among bytes.
            #expect(Value.columnType == .text || Value.columnType == .blob, "\(Value.self)")
        }
    }

    /// Bytes that happen to be values of the type, the same ones several times.
    private mutating func found<Value: FieldValue>(_ type: Value.Type) -> [Any] {
        var values: [Value] = []
        for _ in 0..<2_000 where values.count < 50 {
            let bytes = (0..<8).map { _ in UInt8(truncatingIfNeeded: generator.next() % 7) }
            var reader = ByteReader(bytes)
            if let value = try? Value(from: &reader) { values.append(value) }
        }
        return values
    }

    mutating func text(_ name: String, _ bytes: inout [UInt8]) { bytes = Array("\"\(generator.next() % 5)\"".utf8) }
    mutating func blob(_ name: String, _ bytes: inout [UInt8]) { bytes = [UInt8(generator.next() % 5), 0, 255] }

    mutating func list(_ name: String, _ texts: inout [String]) {
        texts = (0..<generator.next() % 3).map { "a\"\($0)" }
    }

    mutating func packed<Value: BinaryCodable>(_ name: String, _ values: inout [Value]) throws {
        for _ in 0..<1_000 where values.isEmpty {
            var reader = ByteReader((0..<16).map { _ in UInt8(truncatingIfNeeded: generator.next() % 7) })
            if let found = try? Value(from: &reader) { values = [found, found] }
        }
    }
}
