public import Basics
public import Records

/// The identity of anything the engine keeps: `group << 51 | counter`. Keys of one group grow with time, so tables that
/// use them as row id are only ever appended to.
public struct Key: RawRepresentable, Hashable, Comparable, Sendable, CustomStringConvertible {
    public let rawValue: Int64

    public init(rawValue: Int64) { self.rawValue = rawValue }
    public init(_ rawValue: Int64) { self.rawValue = rawValue }

    /// - Parameters:
    ///   - group: the group that makes the key, 0 to 4095.
    ///   - counter: the group's counter, 1 to 2^51 - 1.
    public init(group: GroupID, counter: Int64) {
        precondition(group.rawValue < 4096, "group \(group) does not fit into a key")
        precondition(counter > 0 && counter < Key.counterLimit, "counter \(counter) does not fit into a key")
        self.rawValue = Int64(group.rawValue) << 51 | counter
    }

    private static let counterLimit: Int64 = 1 << 51

    /// The group that issued the key, and that keeps its entity. Nil for a number that is not a key.
    public var group: GroupID? { rawValue > 0 ? GroupID(UInt32(rawValue >> 51)) : nil }
    public var counter: Int64 { rawValue & (Key.counterLimit - 1) }

    /// The greatest key that the same group can make.
    public var lastOfGroup: Key { Key(rawValue | (Key.counterLimit - 1)) }

    public static func < (left: Key, right: Key) -> Bool { left.rawValue < right.rawValue }

    /// The fast path that `Dictionary` and `Set` use. Tables in memory look up dozens of keys for each instance. The
    /// engine issues those keys, so nobody can choose them to collide, and one multiplication can replace SipHash
    /// (after W. Yi, wyhash).
    @inlinable public func _rawHashValue(seed: Int) -> Int {
        let product = (UInt64(bitPattern: rawValue) ^ UInt64(bitPattern: Int64(seed)) ^ 0xA076_1D64_78BD_642F)
            .multipliedFullWidth(by: 0xE703_7ED1_A0B4_28DB)
        return Int(truncatingIfNeeded: product.high ^ product.low)
    }

    public var description: String { String(rawValue) }
}

/// The tenant of a cluster without tenants.
public let defaultTenantID = "<default>"

// MARK: Encoding

extension Key: FieldValue, RecordID {
    public static var columnType: ColumnType { .integer }
    public func write(to writer: inout ByteWriter) { writer.write(rawValue) }
    public init(from reader: inout ByteReader) throws { self.init(try reader.int64()) }
    public func write(column: inout some ColumnWriter) throws { try column.write(integer: rawValue) }
    public init(column: inout some ColumnReader) throws { self.init(try column.integer()) }
    public func write(columns: inout some ColumnWriter) throws { try columns.write(integer: rawValue) }
    public var place: Int { Int(truncatingIfNeeded: rawValue) }
    public init?(rowID: Int64) { self.init(rowID) }
}

extension IndexValue {
    package static func key(_ key: Key) -> IndexValue { .integer(key.rawValue) }
}

extension ByteWriter {
    package mutating func write(_ value: Key) { write(value.rawValue) }
    package mutating func write(_ value: Key?) { write(value) { $0.write($1) } }
}

extension ByteReader {
    package mutating func key() throws -> Key { Key(try int64()) }
    package mutating func optionalKey() throws -> Key? { try optional { try $0.key() } }
}
