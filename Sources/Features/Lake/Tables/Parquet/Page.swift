import CZlib
import CZstd

/// A page of a column: a header with a checksum, then a frame of Zstandard.
enum Page {
    /// Far beyond what a row group holds.
    private static let byteLimit = 8 * Format.groupBytes

    /// - Parameter header: the fields that depend on the kind of page.
    /// - Returns: its size before compression.
    static func write(_ content: [UInt8], header: [Int: Thrift], to output: inout [UInt8]) -> Int {
        let frame = [UInt8](unsafeUninitializedCapacity: ZSTD_compressBound(content.count)) { room, filled in
            filled = ZSTD_compress(room.baseAddress, room.count, content, content.count, 1)
            precondition(ZSTD_isError(filled) == 0, "Expected enough memory to compress a page")
        }
        var header = header
        (header[2], header[3], header[4]) = (.i32(content.count), .i32(frame.count), .i32(checksum(frame[...])))
        let start = output.count
        Thrift.fields(header).write(to: &output)
        defer { output += frame }
        return output.count - start + content.count
    }

    static func read(from input: inout ByteCursor) throws -> (header: Thrift, content: ByteCursor) {
        let header = try Thrift(from: &input)
        let frame = try input.take(header[3]?.integer ?? -1)
        guard let size = header[2]?.integer, (1...byteLimit).contains(size), header[4]?.integer == checksum(frame)
        else { throw ParquetFailure("a page does not match its checksum") }
        let content = frame.withUnsafeBytes { frame in
            [UInt8](unsafeUninitializedCapacity: size) { room, filled in
                let read = ZSTD_decompress(room.baseAddress, size, frame.baseAddress, frame.count)
                filled = ZSTD_isError(read) == 0 ? read : 0
            }
        }
        guard content.count == size else { throw ParquetFailure("a page cannot be decompressed") }
        return (header, ByteCursor(content))
    }

    private static func checksum(_ bytes: ArraySlice<UInt8>) -> Int {
        bytes.withUnsafeBufferPointer { Int(Int32(truncatingIfNeeded: crc32(0, $0.baseAddress, UInt32($0.count)))) }
    }
}
