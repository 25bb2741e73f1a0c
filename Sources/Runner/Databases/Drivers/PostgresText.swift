import Basics
import JSON

/// Values in PostgreSQL's text format.
enum PostgresText {
    typealias Bytes = UnsafeBufferPointer<UInt8>

    /// The OID of `char(n)`.
    static let paddedText: UInt32 = 1_042
    private static let nul = DatabaseError(.data, "PostgreSQL cannot store the character NUL in a text", state: "22021")

    /// By the OID of a built-in type.
    static func kind(of type: UInt32) -> ColumnDescription.Kind {
        switch type {
        case 16: .boolean
        case 17: .blob
        case 20, 21, 23, 26: .integer
        case 700, 701: .float
        case 1_700: .decimal
        case 19, 25, 1_042, 1_043: .text
        case 1_082: .date
        case 1_083: .time
        case 1_114: .timestamp
        case 1_184: .zonedTimestamp
        case 114, 3_802: .json
        default: .other
        }
    }

    /// The type that the value would have as a literal. The server infers that of a string from its context.
    static func type(of value: SQLValue) -> UInt32 {
        switch value {
        case .boolean: 16
        case .blob: 17
        case .integer(let number): Int32(exactly: number) == nil ? 20 : 23
        case .number: 1_700
        default: 0
        }
    }

    static func value(_ bytes: Bytes, type: UInt32) -> SQLValue {
        var text: String { String(decoding: bytes, as: UTF8.self) }
        switch kind(of: type) {
        case .boolean: return .boolean(bytes.first == UInt8(ascii: "t"))
        case .integer: return Int64(text).map { .integer($0) } ?? .text(text)
        case .decimal, .float: return SQLValue(numeral: text)
        case .json: return .json(text)
        case .time: return .time(text)
        // Other dates are infinite, before Christ or after the year 9999.
        case .date where bytes.count == 10: return .date(text)
        case .timestamp where isCommon(bytes): return timestamp(bytes, isInUTC: false)
        case .zonedTimestamp where isCommon(bytes):
            guard bytes.suffix(3).elementsEqual("+00".utf8) else { return .timestamp(Timestamp(text)?.text ?? text) }
            return timestamp(bytes, isInUTC: true)
        case .blob:
            func digit(_ place: Int) -> UInt8 { bytes[place] <= 57 ? bytes[place] &- 48 : bytes[place] &- 87 }
            return .blob(stride(from: 2, to: bytes.count - 1, by: 2).map { digit($0) << 4 | digit($0 + 1) })
        default: return .text(text)
        }
    }

    private static func isCommon(_ timestamp: Bytes) -> Bool {
        timestamp.count >= 19 && timestamp[10] == UInt8(ascii: " ") && timestamp.last != UInt8(ascii: "C")
    }

    private static func timestamp(_ bytes: Bytes, isInUTC: Bool) -> SQLValue {
        let text = String(unsafeUninitializedCapacity: bytes.count) { buffer in
            _ = buffer.initialize(fromContentsOf: bytes)
            buffer[10] = UInt8(ascii: "T")
            if isInUTC { buffer[bytes.count - 3] = UInt8(ascii: "Z") }
            return bytes.count - (isInUTC ? 2 : 0)
        }
        return .timestamp(text)
    }

    /// Nil for null.
    static func parameter(_ value: SQLValue) throws -> String? {
        if case .blob(let bytes) = value { return "\\x" + Digest.hexadecimal(bytes) }
        guard let text = value.text else { return nil }
        guard !text.utf8.contains(0) else { throw nul }
        return text
    }

    static func array(_ value: JSONValue) -> String {
        if let items = value.arrayValue { return "{" + items.map(array).joined(separator: ",") + "}" }
        guard let text = SQLValue(value).text else { return "NULL" }
        let (quote, backslash) = (UInt8(ascii: "\""), UInt8(ascii: "\\"))
        let escaped: [UInt8] = text.utf8.flatMap { $0 == quote || $0 == backslash ? [backslash, $0] : [$0] }
        return String(decoding: [quote] + escaped + [quote], as: UTF8.self)
    }

    /// Adds a line for COPY.
    static func append(_ row: [SQLValue], to output: inout [UInt8]) throws {
        for value in row {
            if case .blob(let bytes) = value {
                output += "\\\\x".utf8
                output += Digest.hexadecimal(bytes).utf8
            } else if var text = value.text {
                try text.withUTF8 { try appendEscaped($0, to: &output) }
            } else {
                output += "\\N".utf8
            }
            output.append(9)
        }
        output[output.count - 1] = 10
    }

    private static func appendEscaped(_ text: Bytes, to output: inout [UInt8]) throws {
        let backslash = UInt8(ascii: "\\")
        guard text.contains(where: { $0 <= 13 || $0 == backslash }) else { return output.append(contentsOf: text) }
        for byte in text {
            switch byte {
            case 0: throw nul
            case 9: output += "\\t".utf8
            case 10: output += "\\n".utf8
            case 13: output += "\\r".utf8
            case backslash: output += "\\\\".utf8
            default: output.append(byte)
            }
        }
    }
}
