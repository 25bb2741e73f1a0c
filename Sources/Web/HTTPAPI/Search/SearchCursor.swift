import Basics
import StateMachine

/// The text form of a position in a search result: standard base 64 (clients check its alphabet) of a version byte, a
/// fingerprint of view and order, and the row's sort values with its key.
enum SearchCursor {
    private static let version: UInt8 = 1
    /// Bytes of the text; sort values are names and words.
    private static let lengthLimit = 64 << 10

    private enum Tag {
        static let null: UInt8 = 0
        static let integer: UInt8 = 1
        static let text: UInt8 = 2
    }

    static func text(_ row: ViewRow, of request: SearchRequest) -> String {
        var bytes: [UInt8] = [Self.version]
        Self.append(Self.fingerprint(request), to: &bytes)
        for value in request.cursor(of: row) { Self.append(value, to: &bytes) }
        return Base64.encode(bytes)
    }

    /// The values of a cursor, if it was made for a search like `request`.
    static func values(_ text: String, for request: SearchRequest, name: String) throws(Problem) -> [ViewValue] {
        let invalid = Problem.invalid(
            "'\(name)' must be a cursor from a page of this search with the same sort, not \(Problem.quoted(text))"
        )
        guard text.utf8.count <= Self.lengthLimit, let bytes = Base64.decode(text) else { throw invalid }
        var expected: [UInt8] = [Self.version]
        Self.append(Self.fingerprint(request), to: &expected)
        guard bytes.starts(with: expected) else { throw invalid }
        var rest = bytes[expected.count...]
        var values: [ViewValue] = []
        for _ in 0...request.sort.count {
            guard let value = Self.value(from: &rest) else { throw invalid }
            values.append(value)
        }
        guard rest.isEmpty, case .integer = values.last else { throw invalid }
        return values
    }

    /// FNV-1a over view and order, so that a cursor is not read with another order's meaning.
    private static func fingerprint(_ request: SearchRequest) -> UInt64 {
        var hash: UInt64 = 0xCBF2_9CE4_8422_2325
        let order = request.sort.map { "\($0.field)\($0.isDescending ? "-" : "+")" }.joined(separator: ",")
        for byte in "\(request.view.name):\(order)".utf8 {
            hash = (hash ^ UInt64(byte)) &* 0x0000_0100_0000_01B3
        }
        return hash
    }

    private static func append(_ value: ViewValue, to bytes: inout [UInt8]) {
        switch value {
        case .null: bytes.append(Tag.null)
        case .integer(let number):
            bytes.append(Tag.integer)
            Self.append(UInt64(bitPattern: number), to: &bytes)
        case .text(let text):
            bytes.append(Tag.text)
            Self.append(UInt64(text.utf8.count), to: &bytes)
            bytes.append(contentsOf: text.utf8)
        }
    }

    private static func append(_ number: UInt64, to bytes: inout [UInt8]) {
        for shift in stride(from: 56, through: 0, by: -8) { bytes.append(UInt8(truncatingIfNeeded: number >> shift)) }
    }

    private static func value(from rest: inout ArraySlice<UInt8>) -> ViewValue? {
        guard let tag = rest.popFirst() else { return nil }
        switch tag {
        case Tag.null: return .null
        case Tag.integer: return Self.number(from: &rest).map { .integer(Int64(bitPattern: $0)) }
        case Tag.text:
            guard let length = Self.number(from: &rest), length <= UInt64(rest.count) else { return nil }
            let text = rest.prefix(Int(length))
            rest = rest.dropFirst(Int(length))
            return String(validating: text, as: UTF8.self).map { .text($0) }
        default: return nil
        }
    }

    private static func number(from rest: inout ArraySlice<UInt8>) -> UInt64? {
        guard rest.count >= 8 else { return nil }
        let number = rest.prefix(8).reduce(0 as UInt64) { $0 << 8 | UInt64($1) }
        rest = rest.dropFirst(8)
        return number
    }
}
