package import Objects
package import StateMachine

/// Why the content of a large object cannot be stored or read.
package enum BlobFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// It may work later, or on another node.
    case unavailable(String)
    case diskFull(String)
    /// All that should have a chunk were asked, and none has an intact copy.
    case lost(String)

    package var description: String {
        switch self {
        case .unavailable(let reason), .diskFull(let reason), .lost(let reason): reason
        }
    }
}

/// Keeps the content of large objects, in chunks that never pass through the log. All calls throw `BlobFailure`.
package protocol BlobGateway: Sendable {
    /// - Parameter size: how many bytes will come, if that is known.
    func beginUpload(size: Int64?) async throws -> any BlobUpload
    /// The bytes of a chunk, checked against its name: from the bucket, this node or another.
    func read(_ chunk: ChunkAddress) async throws -> ChunkBuffer
    /// Reserves the memory for the transfer of an object, for as long as the result lives.
    func reserveMemory(size: Int64?) throws -> any Sendable
}

/// Stores the chunks of one or several objects, and keeps them from being collected until `end`.
package protocol BlobUpload: Sendable {
    var key: Key { get }
    /// See `BlobRecord.grace`.
    var grace: Int64 { get }

    /// An empty buffer with room for so many bytes, or for one chunk if that is less.
    func makeBuffer(for count: Int) -> ChunkBuffer
    /// Returns when the bucket has every chunk, or a quorum has it on its disks.
    ///
    /// - Parameter next: returns the next chunk, or nil after the last. Its errors are rethrown.
    func write(_ next: () async throws -> ChunkBuffer?) async throws -> [ChunkName]
    /// Call it once, when the commands that name its chunks have their results.
    ///
    /// - Parameter isCommitted: false makes the nodes collect garbage immediately.
    func end(isCommitted: Bool)
}
