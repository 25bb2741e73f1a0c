/// Turns a row or a key of one side into the values that the other side would store for it.
struct Translation {
    /// Places count through the key and then the other columns.
    enum Origin {
        case column(Int)
        case expression(RowExpression, places: [Int])
    }

    private let inputs: [Column]
    private let keyCount: Int
    private let steps: [(origin: Origin, output: Column, isPlain: Bool)]
    private let zeroDatesAsNull: Bool
    /// The places of outputs whose spelling only their server knows, such as that of an interval.
    private let spelledByServer: [Int]

    init(from end: Endpoint, _ origins: [Origin], to outputs: [Column], zeroDatesAsNull: Bool) {
        let inputs = end.key + end.columns
        let steps = zip(origins, outputs).map { origin, output -> (Origin, Column, Bool) in
            guard case .column(let place) = origin else { return (origin, output, false) }
            let (from, to) = (inputs[place].description, output.description)
            let isTime = [.date, .timestamp, .zonedTimestamp].contains(from.kind)
            let isSame = end.dialect == output.dialect && from.type == to.type && end.dialect != .sqlServer
            return (origin, output, isSame && !(isTime && (zeroDatesAsNull || from.zone != to.zone)))
        }
        (self.inputs, keyCount, self.steps, self.zeroDatesAsNull) = (inputs, end.key.count, steps, zeroDatesAsNull)
        spelledByServer = steps.indices.filter { place in
            let (_, output, isPlain) = steps[place]
            guard !isPlain, output.dialect == .postgres else { return false }
            if output.kind == .float { return !output.description.isSingle(in: .postgres) }
            return output.kind == .other
                && !["uuid", "enum", "bit", "bit varying"].contains(output.description.baseType)
        }
    }

    /// - Parameter untouched: places whose values are replaced later.
    /// - Returns: also why the other side cannot hold them, if that is known.
    func apply(to key: Key, _ row: [SQLValue] = [], except untouched: [Int] = []) throws
        -> (values: [SQLValue], problem: String?)
    {
        func input(_ place: Int) -> SQLValue {
            let value = place < keyCount ? key.values[place] : row[place - keyCount]
            return zeroDatesAsNull && inputs[place].isZeroDate(value) ? .null : value
        }
        var (values, problem) = ([SQLValue](), String?.none)
        values.reserveCapacity(steps.count)
        for (origin, output, isPlain) in steps {
            var value = SQLValue.null
            do {
                switch origin {
                case .column(let place):
                    value = input(place)
                    guard !isPlain, !untouched.contains(values.count) else { break }
                    value = try carried(value, from: inputs[place], to: output)
                case .expression(let expression, let places):
                    let result = try expression.value(for: places.map(input), isBinary: output.kind == .blob)
                    value = output.description.localized(result, from: inputs[0].description.zone)
                    let loss = output.loss(of: value, from: places.lazy.map { inputs[$0] })
                    if let loss, passesOn(result, expression, of: places, input) { throw loss }
                    value = try output.description.stored(value, in: output.dialect)
                }
            } catch let error as DatabaseError where error.kind == .data {
                problem = problem ?? error.description
            }
            values.append(value)
        }
        return (values, problem)
    }

    /// Whether an expression has only chosen a value of the source. A computed value or a float may be rounded.
    private func passesOn(_ result: SQLValue, _ expression: RowExpression, of places: [Int], _ input: (Int) -> SQLValue)
        -> Bool
    {
        guard !expression.source.contains(where: "+-*/".contains) else { return false }
        return places.contains {
            inputs[$0].kind != .float && inputs[$0].comparable(result) == inputs[$0].comparable(input($0))
        }
    }

    private func carried(_ given: SQLValue, from input: Column, to output: Column) throws -> SQLValue {
        let (from, to) = (input.description, output.description)
        var value = input.portable(given)
        if from.zone != to.zone || !to.zone.isUTC, [.date, .timestamp, .zonedTimestamp].contains(to.kind) {
            value = to.localized(from.typed(value), from: from.zone)
        }
        // Bits are a number in MySQL, and a text of zeros and ones in PostgreSQL.
        if to.baseType.hasPrefix("bit"), from.baseType.hasPrefix("bit"), from.kind != to.kind {
            if to.kind == .other, let number = value.integer.map({ UInt64(clamping: $0) }) ?? UInt64(value.text ?? "") {
                let digits = String(number, radix: 2)
                value = .text(String(repeating: "0", count: max(0, (to.length ?? 0) - digits.count)) + digits)
            } else if from.kind == .other, let number = UInt64(value.text ?? "", radix: 2) {
                value = .text(String(number))
            }
        }
        if from.kind != .float, let loss = output.loss(of: value, from: CollectionOfOne(input)) { throw loss }
        return try to.stored(value, in: output.dialect)
    }

    /// Completes the results of `apply`.
    func respell(_ rows: inout [[SQLValue]?], except untouched: [Int] = [], in session: any DatabaseSession) throws {
        for place in spelledByServer where !untouched.contains(place) {
            let output = steps[place].output
            let type = SQL(raw: output.description.type)
            let uncertain = rows.indices.filter { Self.isSpellingUncertain(rows[$0]?[place] ?? .null, in: output) }
            for chunk in uncertain.chunks(of: 1_000) {
                let casts = chunk.map { row -> SQL in "cast(\(rows[row]?[place] ?? .null) as \(type))" }
                let spelled = try session.rows("select \(SQL(joining: casts))").first ?? []
                for (row, value) in zip(chunk, spelled) { rows[row]?[place] = value }
            }
        }
    }

    /// From 1e15 on, PostgreSQL may print a double differently from Swift, such as 1e23 as `9.999999999999999e+22`.
    private static func isSpellingUncertain(_ value: SQLValue, in column: Column) -> Bool {
        guard column.kind == .float else { return !value.isNull }
        return value.text.flatMap { Double($0) }.map { $0.isFinite && abs($0) >= 1e15 } ?? false
    }
}
