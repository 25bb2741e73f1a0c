/// A value of Thrift's compact protocol, in which Parquet keeps its footer and page headers.
enum Thrift: Sendable {
    case bool(Bool)
    case i32(Int)
    case i64(Int)
    case binary([UInt8])
    case list([Thrift])
    /// By the number of each field.
    case fields([Int: Thrift])

    static func text(_ text: String) -> Thrift { .binary(Array(text.utf8)) }

    subscript(number: Int) -> Thrift? { if case .fields(let fields) = self { fields[number] } else { nil } }

    var integer: Int? {
        switch self {
        case .i32(let value), .i64(let value): value
        default: nil
        }
    }

    var items: [Thrift] { if case .list(let items) = self { items } else { [] } }
    var text: String? { if case .binary(let bytes) = self { String(decoding: bytes, as: UTF8.self) } else { nil } }

    private var typeCode: UInt8 {
        switch self {
        case .bool(let value): value ? 1 : 2
        case .i32: 5
        case .i64: 6
        case .binary: 8
        case .list: 9
        case .fields: 12
        }
    }

    func write(to output: inout [UInt8]) {
        switch self {
        case .bool: break
        case .i32(let value), .i64(let value):
            output.append(varint: UInt64(truncatingIfNeeded: (value &<< 1) ^ (value >> 63)))
        case .binary(let bytes):
            output.append(varint: UInt64(bytes.count))
            output += bytes
        case .list(let items):
            output.append(UInt8(min(items.count, 15)) << 4 | (items.first?.typeCode ?? 12))
            if items.count >= 15 { output.append(varint: UInt64(items.count)) }
            for item in items { item.write(to: &output) }
        case .fields(let fields):
            var last = 0
            // No two fields that Parquet defines are more than 15 apart, so the short form always fits.
            for (number, value) in fields.sorted(by: { $0.key < $1.key }) {
                output.append(UInt8(number - last) << 4 | value.typeCode)
                value.write(to: &output)
                last = number
            }
            output.append(0)
        }
    }

    /// Reads a structure, of the types that `write` produces.
    init(from input: inout ByteCursor) throws { self = try Self.read(12, from: &input, depth: 0) }

    private static func read(_ type: UInt8, from input: inout ByteCursor, depth: Int) throws -> Thrift {
        guard depth < 16 else { throw ParquetFailure("its metadata is nested too deeply") }
        switch type {
        case 5, 6:
            let raw = try input.varint()
            return .i64(Int(raw >> 1) ^ -Int(raw & 1))
        case 8: return .binary(Array(try input.take(Int(clamping: try input.varint()))))
        case 9:
            let head = try input.byte()
            let count = head >> 4 == 15 ? try input.varint() : UInt64(head >> 4)
            var items: [Thrift] = []
            for _ in 0..<count { items.append(try read(head & 15, from: &input, depth: depth + 1)) }
            return .list(items)
        case 12:
            var (fields, number) = ([Int: Thrift](), 0)
            while case let head = try input.byte(), head != 0 {
                guard head >> 4 != 0 else { throw ParquetFailure("its metadata has an unknown field") }
                number += Int(head >> 4)
                let type = head & 15
                fields[number] = type <= 2 ? .bool(type == 1) : try read(type, from: &input, depth: depth + 1)
            }
            return .fields(fields)
        default: throw ParquetFailure("its metadata has an unknown type")
        }
    }
}
