import Objects
import Synchronization

/// Lends the memory for chunks (`docs/internals/objects.md`). It is aligned, so that the disk can read and write it
/// directly, and it is used again, because fresh pages cost more than copying or hashing what they hold.
enum ChunkBufferPool {
    /// `@unchecked Sendable`: nobody else has this memory.
    private struct Spare: @unchecked Sendable {
        let space: UnsafeMutableRawBufferPointer
    }

    /// Of addresses and lengths, in bytes: the largest block size of common disks.
    static let alignment = 4_096
    /// Enough for two transfers.
    private static let spareLimit = 2 * (ChunkStore.window + 2)
    private static let state = Mutex((spares: [Spare](), wasUsed: false))

    /// An empty buffer with room for at least so many bytes, and for at most one chunk.
    static func buffer(for count: Int) -> ChunkBuffer {
        let size = (min(max(count, 1), ObjectLimits.chunkBytes) + alignment - 1) / alignment * alignment
        guard size == ObjectLimits.chunkBytes else {
            return ChunkBuffer(in: .allocate(byteCount: size, alignment: alignment)) { $0.deallocate() }
        }
        let spare = state.withLock { state in
            state.wasUsed = true
            return state.spares.popLast()
        }
        return ChunkBuffer(in: spare?.space ?? .allocate(byteCount: size, alignment: alignment)) { space in
            let spare = Spare(space: space)
            state.withLock {
                if $0.spares.count < spareLimit { $0.spares.append(spare) } else { spare.space.deallocate() }
            }
        }
    }

    /// Frees the spare memory, unless some was asked for since the last call.
    static func trim() {
        let spares = state.withLock { exchange(&$0.wasUsed, with: false) ? [] : exchange(&$0.spares, with: []) }
        for spare in spares { spare.space.deallocate() }
    }
}
