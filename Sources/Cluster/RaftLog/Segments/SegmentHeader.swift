import Basics
import RaftCore

/// The first 64 bytes of a segment: magic (8), version (4), zero (4), number (8), node (8), directory (8), size (8),
/// zeros, checksum (4).
struct SegmentHeader: Equatable {
    static let version: UInt32 = 1
    static let byteCount = 64
    /// "thwg-log" in ASCII.
    private static let mark: UInt64 = 0x676F_6C2D_6777_6874

    var number: UInt64
    var identity: LogIdentity
    /// The allocated size. The file is shorter only once it has a successor.
    var size: UInt64

    func encode() -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Self.byteCount)
        bytes.append(number: Self.mark)
        bytes.append(number: Self.version)
        bytes.append(number: UInt32(0))
        bytes.append(number: self.number)
        bytes.append(number: self.identity.node.rawValue)
        bytes.append(number: self.identity.directory)
        bytes.append(number: self.size)
        bytes.append(contentsOf: repeatElement(0, count: Self.byteCount - 4 - bytes.count))
        var checksum = CRC32C()
        checksum.add(bytes)
        bytes.append(number: checksum.value)
        return bytes
    }

    /// - Throws: `.corrupted` for an invalid header, `.newerVersion` for a valid one of a newer release.
    static func decode(_ bytes: UnsafeRawBufferPointer, of name: String) throws(RaftLogError) -> SegmentHeader {
        guard bytes.count >= Self.byteCount, bytes.number(at: 0, UInt64.self) == Self.mark else {
            throw RaftLogError(.corrupted, "'\(name)' is not a segment of a log")
        }
        var checksum = CRC32C()
        checksum.add(UnsafeRawBufferPointer(rebasing: bytes[..<(Self.byteCount - 4)]))
        guard checksum.value == bytes.number(at: Self.byteCount - 4, UInt32.self) else {
            throw RaftLogError(.corrupted, "The header of '\(name)' is damaged")
        }
        let version = bytes.number(at: 8, UInt32.self)
        guard version <= Self.version else {
            throw RaftLogError(
                .newerVersion,
                "'\(name)' is a log of version \(version), and this program reads at most version \(Self.version)"
            )
        }
        return SegmentHeader(
            number: bytes.number(at: 16, UInt64.self),
            identity: LogIdentity(
                node: NodeID(bytes.number(at: 24, UInt64.self)),
                directory: bytes.number(at: 32, UInt64.self)
            ),
            size: bytes.number(at: 40, UInt64.self)
        )
    }
}

extension [UInt8] {
    /// Appends a number in little-endian order.
    @inline(__always)
    mutating func append(number: some FixedWidthInteger) {
        Swift.withUnsafeBytes(of: number.littleEndian) { self.append(contentsOf: $0) }
    }
}
