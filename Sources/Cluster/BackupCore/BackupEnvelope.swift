import Basics
import Records

/// The frame around each small file of a backup: a format version, the content, and a CRC-32C of both.
package enum BackupEnvelope {
    /// The only format that this version reads and writes.
    package static let version: UInt8 = 1

    /// Appends the checksum.
    package static func sealed(_ bytes: [UInt8]) -> [UInt8] { bytes + checksum(bytes[...]) }

    static func encode(_ content: (inout ByteWriter) -> Void) -> [UInt8] {
        var writer = ByteWriter()
        writer.write(version)
        content(&writer)
        return sealed(writer.bytes)
    }

    static func decode<Value>(_ bytes: [UInt8], _ content: (inout ByteReader) throws -> Value) throws -> Value {
        guard bytes.count > 4, checksum(bytes.dropLast(4)).elementsEqual(bytes.suffix(4)) else {
            throw DecodingFailure("The content does not match its checksum. It is damaged or truncated")
        }
        var reader = ByteReader(bytes, in: 0..<bytes.count - 4)
        let found = try reader.byte()
        guard found == version else {
            throw DecodingFailure(
                "The backup has format \(found), and this version reads format \(version). Use the version of Thalweg "
                    + "that wrote it"
            )
        }
        let value = try content(&reader)
        guard reader.isAtEnd else { throw DecodingFailure("Expected the end of the content, but got more bytes") }
        return value
    }

    private static func checksum(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
        var sum = CRC32C()
        bytes.withUnsafeBytes { sum.add($0) }
        return withUnsafeBytes(of: sum.value.littleEndian) { Array($0) }
    }
}

extension ByteReader {
    /// A time, a size or an index: not negative, and small enough to calculate with.
    mutating func bounded() throws -> Int64 {
        let number = try int64()
        guard (0..<1 << 56).contains(number) else {
            throw DecodingFailure("Expected a number from 0 to 2^56, but got \(number)")
        }
        return number
    }
}
