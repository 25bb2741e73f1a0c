import Records
import SQLite
import StateMachine

/// The rows in the packs of one record type (`RowPack`), as SQL reads them. Only the fields that a statement uses are
/// decoded.
final class RowPackTable: VirtualTable {
    fileprivate struct Plan: Equatable {
        enum Part: Equatable {
            case key, lowestKey, highestKey
            /// A field that is a column of the packs too.
            case shared(String)
            /// Any other field, by its position.
            case field(Int)
        }

        var parts: [Part] = []
        var isReversed = false
    }

    let name: String
    private let type: any RowPack.Type
    private let fields: [ViewField]
    private let stored: RecordSQL
    /// It owns the connection, which owns this table.
    private unowned let database: SearchDatabase
    fileprivate private(set) var plans: [Plan] = []
    /// The rows of a page are read one by one, and are mostly neighbours.
    private var recent: OpenPack?

    init<Pack: RowPack>(_ type: Pack.Type, in database: SearchDatabase) {
        self.name = Pack.table.name + "_rows"
        self.type = type
        self.fields = Pack.view.fields
        self.stored = Schema.sql(type)
        self.database = database
    }

    var columnList: String {
        fields.map { "\($0.name) \($0.type.isText ? "TEXT" : "INTEGER")" }.joined(separator: ", ")
    }

    func makeCursor() -> any TableCursor { RowPackCursor(self) }

    /// Call it when a snapshot begins, which may lack the pack that was read last.
    func forget() { recent = nil }

    func plan(_ question: TableConstraints) -> TableAnswer {
        var plan = Plan()
        var answer = TableAnswer(number: 0, wanted: [], isOrdered: false, cost: 1e6, rowCount: 1_000_000)
        for (place, condition) in question.conditions.enumerated() {
            guard let part = condition.flatMap(part) else { continue }
            plan.parts.append(part)
            answer.wanted.append(place)
        }
        if plan.parts.contains(.key) {
            answer.cost = 10
            answer.rowCount = 1
        } else if let first = question.order.first, first.column == 0 {
            plan.isReversed = first.isDescending
            answer.isOrdered = true
        }
        if !plans.contains(plan) { plans.append(plan) }
        answer.number = Int32(plans.firstIndex(of: plan) ?? 0)
        return answer
    }

    private func part(_ condition: TableConstraints.Condition) -> Plan.Part? {
        switch (condition.column, condition.comparison) {
        case (0, .equal): return .key
        case (0, .greater), (0, .greaterOrEqual): return .lowestKey
        case (0, .less), (0, .lessOrEqual): return .highestKey
        case (fields.indices, .equal) where !condition.isOneOfMany && fields[condition.column].type.isText:
            let name = fields[condition.column].name
            return stored.columns.contains { $0.name == name } ? .shared(name) : .field(condition.column)
        default: return nil
        }
    }

    /// The pack that has a key, or else the next one.
    fileprivate func pack(from key: Int64, _ conditions: SQLText) throws -> OpenPack? {
        if let recent, recent.keys.contains(key) { return recent }
        return try first(">=", key, "ASC", conditions)
    }

    /// The last pack that ends at a key or before it.
    fileprivate func pack(through key: Int64, _ conditions: SQLText) throws -> OpenPack? {
        try first("<=", key, "DESC", conditions)
    }

    private func first(_ comparison: String, _ key: Int64, _ order: String, _ conditions: SQLText) throws -> OpenPack? {
        let id = stored.table.key[0]
        let sql = """
            SELECT * FROM \(stored.table.name) WHERE \(id) \(comparison) ?\(conditions.text) \
            ORDER BY \(id) \(order) LIMIT 1
            """
        recent = try database.query(sql, [.integer(key)] + conditions.values) { statement in
            try statement.step() ? type.opened(from: statement) : nil
        }
        return recent
    }
}

extension RowPack {
    fileprivate static func opened(from statement: Statement) throws -> OpenPack {
        var filler = RowFiller(row: RowReader(statement))
        var pack = blank
        try pack.fields(&filler)
        return try OpenPack(pack)
    }
}

/// A pack, with the fields that were decoded so far.
private final class OpenPack {
    let keys: ClosedRange<Int64>
    private let pack: any RowPack
    private var fields: [((Int) -> ViewValue)?]

    init<Pack: RowPack>(_ pack: Pack) throws {
        let (last, count) = (pack.id.rawValue, Int64(pack.rowCount))
        guard count > 0, last >= count else { throw DecodingFailure("The pack \(last) of \(Pack.view) was changed") }
        self.keys = (last - count + 1)...last
        self.pack = pack
        self.fields = Array(repeating: nil, count: Pack.view.fields.count)
    }

    func value(of field: Int, key: Int64) throws -> ViewValue {
        if field == 0 { return .integer(key) }
        let row = Int(key - keys.lowerBound)
        if let known = fields[field] { return known(row) }
        let values = try pack.values(of: field)
        fields[field] = values
        return values(row)
    }
}

/// May yield rows that a condition excludes, since SQLite checks all of them again.
private final class RowPackCursor: TableCursor {
    private let table: RowPackTable
    private var lowest = Int64.min
    private var highest = Int64.max
    private var conditions = SQLText()
    /// Rows with other values are skipped here, which is cheaper than handing them to SQLite.
    private var wanted: [(field: Int, value: ViewValue)] = []
    private var isReversed = false
    private var pack: OpenPack?
    private(set) var rowID: Int64 = 0

    init(_ table: RowPackTable) { self.table = table }

    var isAtEnd: Bool { pack == nil }

    func begin(_ number: Int32, _ values: ConditionValues) throws {
        let plan = table.plans[Int(number)]
        lowest = .min
        highest = .max
        conditions = SQLText()
        wanted = []
        isReversed = plan.isReversed
        for (place, part) in plan.parts.enumerated() {
            let text = values.text(place).map { ViewValue.text(String(decoding: $0, as: UTF8.self)) }
            switch part {
            case .shared(let column):
                guard let text else { continue }
                conditions.append(" AND \(column) = ")
                conditions.append(value: text)
            case .field(let field):
                if let text { wanted.append((field, text)) }
            case .key, .lowestKey, .highestKey:
                guard let key = values.integer(place) else { continue }
                if part != .highestKey { lowest = max(lowest, key) }
                if part != .lowestKey { highest = min(highest, key) }
            }
        }
        rowID = isReversed ? highest : lowest
        pack = try table.pack(from: rowID, conditions)
        if isReversed, pack?.keys.contains(rowID) != true { pack = try table.pack(through: rowID, conditions) }
        enterPack()
        try skipUnwanted()
    }

    func advance() throws {
        try step()
        try skipUnwanted()
    }

    private func skipUnwanted() throws {
        while let pack, try wanted.contains(where: { try pack.value(of: $0.field, key: rowID) != $0.value }) {
            try step()
        }
    }

    private func step() throws {
        guard let keys = pack?.keys, rowID != (isReversed ? lowest : highest) else {
            pack = nil
            return
        }
        rowID += isReversed ? -1 : 1
        if keys.contains(rowID) { return }
        pack = try isReversed ? table.pack(through: rowID, conditions) : table.pack(from: rowID, conditions)
        enterPack()
    }

    /// Moves to the pack's nearest row, or to the end if that is out of bounds.
    private func enterPack() {
        guard let keys = pack?.keys else { return }
        rowID = min(max(rowID, keys.lowerBound), keys.upperBound)
        if rowID < lowest || rowID > highest { pack = nil }
    }

    func give(_ column: Int, to result: ColumnResult) throws {
        switch try pack?.value(of: column, key: rowID) {
        case .integer(let number): result.set(number)
        case .text(var text): text.withUTF8 { result.set(text: UnsafeRawBufferPointer($0)) }
        case .null, nil: break
        }
    }
}
