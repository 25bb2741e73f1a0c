import Basics
package import JSON

/// A value of a column or a parameter. Numbers and times keep the database's digits, so nothing is rounded on the way.
package enum SQLValue: Sendable {
    case null
    case boolean(Bool)
    case integer(Int64)
    /// A decimal or a floating-point number in JSON's notation. `NaN` and infinities are texts.
    case number(String)
    case text(String)
    case blob([UInt8])
    /// `2026-03-29`. SQLite has no types for dates and times, and returns them as texts.
    case date(String)
    /// `02:30:00.25`
    case time(String)
    /// `2026-03-29T02:30:00.25`. From a column with a time zone it is in UTC and ends in `Z`, until it is shown.
    case timestamp(String)
    case json(String)

    /// The most bytes that one value may have.
    package static let sizeLimit = 64 << 20

    package var isNull: Bool { if case .null = self { true } else { false } }

    /// Nil for null. A blob is in base 64.
    package var text: String? {
        switch self {
        case .null: nil
        case .boolean(let flag): flag ? "true" : "false"
        case .integer(let number): String(number)
        case .blob(let bytes): Base64.encode(bytes)
        case .number(let text), .text(let text), .date(let text), .time(let text), .timestamp(let text),
            .json(let text):
            text
        }
    }

    /// Also for a number or a text that spells an integer, and for a boolean.
    package var integer: Int64? {
        switch self {
        case .integer(let number): number
        case .boolean(let flag): flag ? 1 : 0
        case .number(let text), .text(let text): JSONNumber(text: text)?.int64
        default: nil
        }
    }

    /// About how much memory it takes.
    package var size: Int {
        switch self {
        case .blob(let bytes): 24 + bytes.count
        case .text(let text), .json(let text), .number(let text): 24 + text.utf8.count
        default: 24
        }
    }

    /// For a job's result. A number that an expression would round is a string.
    package var json: JSONValue {
        switch self {
        case .null: return .null
        case .boolean(let flag): return .bool(flag)
        case .integer(let number): return .int(number)
        case .number(let text):
            return JSONNumber(text: text).map { JSONValue.number($0).keepingDigits } ?? .string(text)
        case .json(let text): return (try? JSONParser.parse(Array(text.utf8)))?.keepingDigits ?? .string(text)
        default: return .string(text ?? "")
        }
    }

    /// `{"base64": "…"}` is a blob. Other objects and lists are JSON.
    package init(_ value: JSONValue) {
        switch value {
        case .null: self = .null
        case .bool(let flag): self = .boolean(flag)
        case .number(let number): self = Int64(number.text).map { .integer($0) } ?? .number(number.text)
        case .string(let text): self = .text(text)
        case .array, .object:
            let encoded = value.objectValue?.count == 1 ? value.objectValue?["base64"]?.stringValue : nil
            self = encoded.flatMap(Self.init(base64:)) ?? .json(String(decoding: value.serialized(), as: UTF8.self))
        }
    }

    package init?(base64 text: String) {
        guard let bytes = Base64.decode(padded: text) else { return nil }
        self = .blob(bytes)
    }

    /// The number that up to eight bytes spell, the highest first.
    init(bits: [UInt8]) {
        let number = bits.reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        self = Int64(exactly: number).map { .integer($0) } ?? .number(String(number))
    }

    /// A number as a driver prints it, which may lack the zero before the point, or be padded with zeros.
    init(numeral text: String) {
        let isNegative = text.utf8.first == UInt8(ascii: "-")
        let digits = text.utf8.dropFirst(isNegative ? 1 : 0)
        switch digits.first ?? 0 {
        case UInt8(ascii: "."): self = .number((isNegative ? "-0" : "0") + String(decoding: digits, as: UTF8.self))
        case UInt8(ascii: "0") where (digits.dropFirst().first ?? 0) &- 48 < 10:
            let rest = String(decoding: digits.drop { $0 == 48 }, as: UTF8.self)
            self = rest.isEmpty ? .number("0") : SQLValue(numeral: (isNegative ? "-" : "") + rest)
        case UInt8(ascii: "0")...UInt8(ascii: "9"): self = .number(text)
        default: self = .text(text)
        }
    }

    /// The double that prints as this number; nil if there is none.
    static func exactDouble(_ number: String) -> Double? {
        guard let nearest = Double(number), nearest.isFinite else { return nil }
        return digits(of: number) <= 15 || String(nearest) == number ? nearest : nil
    }

    /// How many digits a number has in all, and after the point; nil if it has an exponent.
    static func precision(of number: String) -> (digits: Int, scale: Int)? {
        guard !number.utf8.contains(where: { $0 | 0x20 == UInt8(ascii: "e") }) else { return nil }
        let fraction = number.utf8.drop { $0 != UInt8(ascii: ".") }.dropFirst()
        return (number.utf8.count { $0 &- 48 < 10 }, fraction.count)
    }

    /// How many significant digits a number has.
    static func digits(of number: String) -> Int {
        var (count, zeros) = (0, 0)
        for byte in number.utf8.prefix(while: { $0 | 0x20 != UInt8(ascii: "e") }) where byte &- 48 < 10 {
            if byte == 48 { zeros += 1 } else { (count, zeros) = (count == 0 ? 1 : count + zeros + 1, 0) }
        }
        return count
    }
}

extension JSONValue {
    /// Expressions round numbers to this many digits.
    private static let exactDigits = 34

    /// With strings in place of the numbers that an expression would round.
    package var keepingDigits: JSONValue {
        switch self {
        case .number(let number) where SQLValue.digits(of: number.text) > Self.exactDigits: return .string(number.text)
        case .array(let items): return .array(items.map(\.keepingDigits))
        case .object(let object):
            var kept = JSONObject()
            for member in object.members { kept.set(member.key, member.value.keepingDigits) }
            return .object(kept)
        default: return self
        }
    }
}

/// Texts are compared by their bytes. Swift would take two spellings of an accent for the same key.
extension SQLValue: Hashable {
    package static func == (left: SQLValue, right: SQLValue) -> Bool {
        switch (left, right) {
        case (.null, .null): true
        case (.boolean(let a), .boolean(let b)): a == b
        case (.integer(let a), .integer(let b)): a == b
        case (.blob(let a), .blob(let b)): a == b
        case (.number(let a), .number(let b)), (.text(let a), .text(let b)), (.date(let a), .date(let b)),
            (.time(let a), .time(let b)), (.timestamp(let a), .timestamp(let b)), (.json(let a), .json(let b)):
            a.utf8.elementsEqual(b.utf8)
        default: false
        }
    }

    package func hash(into hasher: inout Hasher) {
        if case .integer(let number) = self { hasher.combine(number) } else { hasher.combine(text) }
    }
}
