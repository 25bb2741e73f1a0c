package import Objects

/// The bytes of one chunk, in memory that is lent for as long as this lives (`docs/internals/objects.md`).
///
/// `@unchecked Sendable`: whoever gets it empty fills it alone, and shares it only for reading.
package final class ChunkBuffer: @unchecked Sendable {
    /// How many bytes it holds.
    package private(set) var count = 0
    private let space: UnsafeMutableRawBufferPointer
    private let giveBack: @Sendable (UnsafeMutableRawBufferPointer) -> Void

    /// - Parameter giveBack: gets the space when nobody uses it any more.
    package init(
        in space: UnsafeMutableRawBufferPointer,
        giveBack: @escaping @Sendable (UnsafeMutableRawBufferPointer) -> Void
    ) {
        self.space = space
        self.giveBack = giveBack
    }

    deinit { giveBack(space) }

    /// How many more bytes fit.
    package var room: Int { space.count - count }

    /// Hashes all of the bytes.
    package var name: ChunkName { withBytes { ChunkName(ofBytes: $0) } }

    package func withBytes<Value>(_ body: (UnsafeRawBufferPointer) throws -> Value) rethrows -> Value {
        try withExtendedLifetime(self) { try body(UnsafeRawBufferPointer(rebasing: space[..<count])) }
    }

    /// - Parameter write: gets the room that is left, and returns how many bytes it has put there.
    package func fill(_ write: (UnsafeMutableRawBufferPointer) -> Int) {
        let added = write(UnsafeMutableRawBufferPointer(rebasing: space[count...]))
        precondition((0...room).contains(added), "Expected to write within a chunk's buffer")
        count += added
    }

    /// There must be room for them.
    package func append(_ bytes: UnsafeRawBufferPointer) {
        precondition(bytes.count <= room, "Expected to write within a chunk's buffer")
        fill { room in
            room.copyMemory(from: bytes)
            return bytes.count
        }
    }
}
