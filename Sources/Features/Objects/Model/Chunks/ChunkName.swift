import Basics

/// A chunk's identity: the SHA-256 of its bytes, in hexadecimal. It is safe as a file name.
package struct ChunkName: Hashable, Comparable, Sendable, CustomStringConvertible {
    private static let length = 64

    package let description: String

    package init(of bytes: [UInt8]) { description = Digest.hexadecimal(Digest.of(bytes)) }
    package init(ofBytes bytes: UnsafeRawBufferPointer) { description = Digest.hexadecimal(Digest.of(bytes: bytes)) }

    /// Nil for any other text.
    package init?(_ text: String) {
        let isDigits = text.utf8.allSatisfy { $0 &- UInt8(ascii: "0") < 10 || $0 &- UInt8(ascii: "a") < 6 }
        guard isDigits, text.utf8.count == Self.length else { return nil }
        description = text
    }

    package static func < (left: Self, right: Self) -> Bool { left.description < right.description }

    /// How many chunks an object of so many bytes has. All but the last are full.
    static func count(for size: Int64) -> Int { Int((size &- 1) / Int64(ObjectLimits.chunkBytes) + 1) }

    /// One after the other, as rows and requests have them.
    package static func joined(_ names: some Sequence<ChunkName>) -> String { names.map(\.description).joined() }

    /// Reads what `joined` wrote, and leaves out what is no name.
    package static func list(_ joined: String) -> [ChunkName] {
        let bytes = Array(joined.utf8)
        return stride(from: length, through: bytes.count, by: length).compactMap {
            ChunkName(String(decoding: bytes[($0 - length)..<$0], as: UTF8.self))
        }
    }

    /// The hash of a whole object: the name of its only chunk, or else the hash of the names and their number.
    package static func contentHash(of names: [ChunkName]) -> String {
        names.count == 1 ? names[0].description : "\(ChunkName(of: Array(joined(names).utf8)))-\(names.count)"
    }
}
