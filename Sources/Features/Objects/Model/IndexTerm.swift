import Basics
package import JSON

/// A field of a JSON value as an index keeps it: a text whose bytes are in the order of the values
/// (`docs/internals/objects.md`). Its first letter says the type, so booleans come before numbers, and numbers before
/// texts.
package enum IndexTerm {
    package static let columns = (1...ObjectLimits.indexes).map { "term\($0)" }
    static let none = [String?](repeating: nil, count: ObjectLimits.indexes)
    /// Longer texts are ordered by their beginning, and told apart by their hash.
    private static let textBytes = 256

    /// Nil for null, lists and objects.
    package static func of(_ value: JSONValue) -> String? {
        switch value {
        case .bool(let flag): return flag ? "b1" : "b0"
        case .number(let number): return "n" + digits(of: number)
        case .string(let text):
            guard text.utf8.count > textBytes else { return "s" + text }
            let hash = Digest.hexadecimal(Digest.of(Array(text.utf8)))
            return "s" + String(decoding: text.utf8.prefix(textBytes), as: UTF8.self) + hash
        case .null, .array, .object: return nil
        }
    }

    /// All terms of the same type are from the first of these on, and before the second.
    package static func bounds(around term: String) -> (from: String, before: String) {
        let letter = term.utf8.first ?? 0
        return (String(Unicode.Scalar(letter)), String(Unicode.Scalar(letter + 1)))
    }

    /// One for each column.
    static func all(of json: String?, _ paths: [String]) -> [String?] {
        guard !paths.isEmpty, let json, let root = try? JSONParser.parse(json) else { return none }
        let terms = paths.map { path in
            path.split(separator: ".").reduce(root as JSONValue?) { $0?.objectValue?[String($1)] }.flatMap(of)
        }
        return terms + none.dropFirst(terms.count)
    }

    /// The nearest double, then what a whole number of 64 bits differs from it by: keys have more digits than a double.
    private static func digits(of number: JSONNumber) -> String {
        let near = number.double ?? (number.text.hasPrefix("-") ? -.infinity : .infinity)
        let bits = (near == 0 ? 0 : near).bitPattern
        let rest = number.int64.map { Int16(clamping: Int128($0) - Int128(near)) } ?? 0
        let ordered = withUnsafeBytes(of: (bits >> 63 == 0 ? bits | 1 << 63 : ~bits).bigEndian, Array.init)
        return Digest.hexadecimal(
            ordered + withUnsafeBytes(of: (UInt16(bitPattern: rest) ^ 0x8000).bigEndian, Array.init)
        )
    }
}
