import JSON

/// A column, and when two values are the same to it. Databases spell the same value differently.
struct Column {
    let description: ColumnDescription
    let dialect: Dialect
    private let isPadded: Bool
    private let isUUID: Bool

    var name: String { description.name }
    var kind: ColumnDescription.Kind { description.kind }

    init(_ description: ColumnDescription, _ dialect: Dialect) {
        let type = dialect == .sqlite ? "" : String(description.type.lowercased().prefix { $0 != "(" })
        (self.description, self.dialect) = (description, dialect)
        isPadded = ["char", "character", "nchar", "bpchar"].contains(type)
        isUUID = ["uuid", "uniqueidentifier"].contains(type)
    }

    func fits(_ value: SQLValue) -> Bool { (try? description.fit(value, in: dialect)) != nil }

    /// The error for a value of which this column would silently drop a part.
    func loss(of value: SQLValue, from inputs: some Sequence<Column>) -> (any Error)? {
        // SQLite keeps decimals as floats.
        let isExact = inputs.contains { $0.kind == .decimal && $0.dialect != .sqlite }
        do { try description.checkLosesNothing(value, isExact ? .exact : .unknown, in: dialect) } catch { return error }
        return nil
    }

    private func fitted(_ value: SQLValue) -> SQLValue { (try? description.fit(value, in: dialect)) ?? value }

    /// A parameter to compare this column with.
    func parameter(_ value: SQLValue) -> SQL {
        // PostgreSQL would refuse a number that is too large for the column, instead of finding nothing.
        if case .integer = value, kind == .integer, dialect == .postgres { return "cast(\(value) as bigint)" }
        if description.isSingle(in: dialect) {
            // As a double, 0.1 is not equal to the 0.1 of such a column.
            guard dialect == .mysql else { return "cast(\(value) as real)" }
            return "\((try? description.stored(value, in: dialect)) ?? value)"
        }
        // The same holds for the 300ths of a second that this type has.
        if dialect == .sqlServer, description.baseType == "datetime" { return "cast(\(fitted(value)) as datetime)" }
        return "\(fitted(value))"
    }

    /// MySQL sorts these by the positions of their labels, but compares them with a text by the alphabet.
    private var isSortedByPosition: Bool { dialect == .mysql && ["enum", "set"].contains(description.baseType) }

    /// An expression whose values are in the order that `order by` gives the column.
    var position: SQL { isSortedByPosition ? "cast(\(name: name) as unsigned)" : "\(name: name)" }

    /// A parameter for a value that `position` has given.
    func positionParameter(_ value: SQLValue) -> SQL {
        // A column of SQLite can hold values of any type, which must not be converted.
        isSortedByPosition || dialect == .sqlite && kind != .float ? "\(value)" : parameter(value)
    }

    /// The rows at such a position, and those after it.
    func conditions(around value: SQLValue) -> (at: SQL, after: SQL) {
        guard isSortedByPosition, description.baseType == "enum", let place = value.integer, place > 0 else {
            return ("\(position) = \(positionParameter(value))", "\(position) > \(positionParameter(value))")
        }
        // An index serves only for equality with the column itself.
        let later = stride(from: Int(place) + 1, through: description.type.ranges(of: "','").count + 1, by: 1)
        let list = later.map { String($0) }.joined(separator: ", ")
        return ("\(name: name) = \(raw: String(place))", list.isEmpty ? "1 = 0" : "\(name: name) in (\(raw: list))")
    }

    /// Whether it is a date of MySQL without a day or a month.
    func isZeroDate(_ value: SQLValue) -> Bool {
        guard [.date, .timestamp, .zonedTimestamp].contains(kind), let text = value.text else { return false }
        return text.dropFirst(4).hasPrefix("-00-") || text.dropFirst(7).hasPrefix("-00")
    }

    /// A value of this column without what only its own type needs, so that a key and a reference to it stay equal.
    func portable(_ value: SQLValue) -> SQLValue {
        switch value {
        case .text(let text) where isPadded: .text(Self.trimmed(text, " "))
        case .time(let text) where dialect != .sqlite: .time(Self.withoutTrailingZeros(text))
        // How SQLite is given an infinite key.
        case .number("9e999") where kind == .float: .text("Infinity")
        case .number("-9e999") where kind == .float: .text("-Infinity")
        default: value
        }
    }

    /// The value as this column would hold it, in one spelling. The database still finds its row by it.
    func keyForm(_ value: SQLValue) -> SQLValue {
        if case .integer = value, kind == .integer { return value }
        switch fitted(value) {
        case .boolean(let flag): return .integer(flag ? 1 : 0)
        case .number(let text) where description.isSingle(in: dialect):
            return Self.number(Float(text).flatMap { $0.isFinite ? String($0) : nil } ?? text)
        case .number(let text): return Self.number(text)
        case .text(let text) where [.integer, .decimal, .float].contains(kind) && JSONNumber(text: text) != nil:
            return Self.number(text)
        case .text(let text) where isPadded: return .text(Self.trimmed(text, " "))
        case .text(let text) where isUUID: return .text(text.lowercased())
        // MySQL pads the times that are negative or longer than a day.
        case .time(let text) where dialect != .sqlite: return .text(Self.withoutTrailingZeros(text))
        case .date(let text), .time(let text), .timestamp(let text), .json(let text): return .text(text)
        case let other: return other
        }
    }

    /// The same for comparisons only.
    func comparable(_ value: SQLValue) -> SQLValue {
        let value = keyForm(value)
        switch (kind, value) {
        case (.float, _): return value.text.flatMap { Double($0) }.map { .number(String($0)) } ?? value
        case (_, .number(let text)) where JSONNumber(text: text) != nil: return Self.number(CanonicalJSON.number(text))
        case (.date, .text(let text)), (.timestamp, .text(let text)), (.zonedTimestamp, .text(let text)):
            return (Timestamp(text) ?? Timestamp(text + "T00:00:00")).map { .text($0.inUTC) } ?? value
        case (.time, .text(let text)): return .text(Self.withoutTrailingZeros(text))
        case (.json, .text(let text)):
            guard let json = CanonicalJSON.checkedText(Array(text.utf8)) else { return value }
            return .blob(CanonicalJSON.sorted(json))
        default: return value
        }
    }

    /// What the hashes of a two-way sync are made of. The stored ones have MySQL's bits as bytes.
    func hashText(_ value: SQLValue) -> String? {
        guard kind == .integer, description.baseType == "bit", let number = value.text.flatMap({ UInt64($0) }) else {
            return comparable(value).text
        }
        let size = ((Int(description.type.filter(\.isNumber)) ?? 64) + 7) / 8
        return SQLValue.blob(withUnsafeBytes(of: number.bigEndian) { Array($0.suffix(size)) }).text
    }

    /// Whether a key that is copied to the other column can be found here again by what that column holds.
    func survivesCopy(to other: Column) -> Bool {
        guard kind == other.kind, isPadded == other.isPadded, isUUID == other.isUUID else { return false }
        if kind == .timestamp, description.zone != other.description.zone { return false }
        if dialect == other.dialect, description.type == other.description.type { return true }
        return [.integer, .text, .blob].contains(kind)
    }

    private static func number(_ text: String) -> SQLValue {
        let plain = text.utf8.contains { $0 | 0x20 == UInt8(ascii: "e") } ? text : withoutTrailingZeros(text)
        return Int64(plain).map { .integer($0) } ?? .number(plain)
    }

    private static func withoutTrailingZeros(_ text: String) -> String {
        text.utf8.contains(UInt8(ascii: ".")) ? trimmed(trimmed(text, "0"), ".") : text
    }

    private static func trimmed(_ text: String, _ ending: Unicode.Scalar) -> String {
        var scalars = text.unicodeScalars
        while scalars.last == ending { scalars.removeLast() }
        return String(scalars)
    }
}

extension [Column] {
    var names: [String] { map(\.name) }

    func key(_ values: some Sequence<SQLValue>) -> Key { Key(zip(self, values).map { $0.keyForm($1) }) }
}
