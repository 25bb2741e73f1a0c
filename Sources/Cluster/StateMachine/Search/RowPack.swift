package import Records

/// A record that stands for many rows of a view, so that they cost one event and one stored row. The rows have
/// consecutive keys, which end with the record's own, and never change.
///
/// Searches read them from the virtual table `TABLE_rows`. A column with the name of a field holds that field's value
/// in all rows, so that its index serves searches.
package protocol RowPack: Record where ID == Key {
    static var view: View { get }

    var rowCount: Int { get }

    /// Decodes a field other than the key, and returns its value for each position below `rowCount`.
    func values(of field: Int) throws -> (Int) -> ViewValue
}

/// The form is part of queries between nodes, of packs and of the audit log's hashes.
extension ViewValue: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .null: writer.write(UInt8(0))
        case .integer(let number):
            writer.write(UInt8(1))
            writer.write(number)
        case .text(let text):
            writer.write(UInt8(2))
            writer.write(text)
        }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .null
        case 1: self = .integer(try reader.int64())
        case 2: self = .text(try reader.string())
        case let other: throw DecodingFailure("Unknown kind of value: \(other)")
        }
    }
}
