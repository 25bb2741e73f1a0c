package import StateMachine

/// Which chunks a node must keep although no blob names them yet (`docs/internals/objects.md`). It does not depend on
/// any clock.
///
/// The steps of a sweep are: `beginSweep`, read which uploads are open, `release`, read the blobs, and delete each
/// chunk that none names and that is not `protected`. Both reads must show all that was committed before them. So an
/// upload that has lost its pins had ended before the blobs were read, and whatever it committed is among them.
package struct ChunkPins: Sendable {
    private var uploads: [Key: Set<ChunkName>] = [:]
    private var counts: [ChunkName: Int] = [:]
    /// Those that had pins when the sweep began. One that came later may be missing from what the sweep reads.
    private var candidates: Set<Key> = []
    /// Open uploads that may have had pins in an earlier process; nil before the first sweep.
    private var inherited: Set<Key>?
    private var holds = 0

    /// - Parameter hadChunks: false for a node that has never stored any, and so has promised nothing.
    package init(hadChunks: Bool = true) { inherited = hadChunks ? nil : [] }

    package var isEmpty: Bool { uploads.isEmpty }

    /// To be called before the node looks whether it has the chunk, or writes it.
    package mutating func pin(_ chunk: ChunkName, for upload: Key) {
        if uploads[upload, default: []].insert(chunk).inserted { counts[chunk, default: 0] += 1 }
    }

    /// Protects all chunks for a while, or ends that.
    package mutating func holdAll(_ isHeld: Bool) { holds += isHeld ? 1 : -1 }

    package mutating func beginSweep() { candidates = Set(uploads.keys) }

    /// - Parameter open: the uploads that were open at some moment after `beginSweep`.
    package mutating func release(allBut open: Set<Key>) {
        inherited = inherited?.intersection(open) ?? open
        for upload in candidates.subtracting(open) {
            for chunk in uploads.removeValue(forKey: upload) ?? [] {
                counts[chunk] = counts[chunk].flatMap { $0 > 1 ? $0 - 1 : nil }
            }
        }
        candidates = []
    }

    package func protects(_ chunk: ChunkName) -> Bool { holds > 0 || inherited != [] || counts[chunk] != nil }
}
