import FileStores
import Objects
import Records
import StateMachine
import StateStore

/// Looks in the bucket for the chunks that a restored state names. It reads only their names, and changes nothing.
struct BucketAudit {
    let state: SQLiteState

    /// Blocks. A store that cannot be reached is reported too, but does not prevent the restore.
    ///
    /// - Returns: the objects of which something is missing.
    func lostObjects(progress: (String) -> Void) throws -> [String] {
        guard let record = try state.rows(ObjectStoreRecord.self).get(ObjectStoreRecord.blank.id) else { return [] }
        var absent: Set<Int> = []
        try forEachBlob { absent.formUnion($0.bucketChunks.map(\.hashValue)) }
        guard !absent.isEmpty else { return [] }
        progress("looking for the content of objects in \(record.location)")
        do {
            let bucket = try ChunkBucket(at: record.location)
            guard try bucket.id() == record.storeID else { throw StoreFailure("The endpoint has another store there") }
            try bucket.forEachChunk { absent.remove($0.hashValue) }
        } catch {
            return ["possibly all in '\(record.location)', which could not be checked. \(error)"]
        }
        var lost: [String] = []
        try forEachBlob { blob in
            guard blob.bucketChunks.contains(where: { absent.contains($0.hashValue) }),
                let row = try state.rows(ObjectRecord.self).get(blob.key)
            else { return }
            lost.append("\(row.name.quoted), version \(row.version), of tenant '\(row.name.tenantID)'")
        }
        return lost
    }

    private func forEachBlob(_ body: (BlobRecord) throws -> Void) throws {
        var last: Key?
        while case let blobs = try state.rows(BlobRecord.self).scan(after: last, limit: 64), !blobs.isEmpty {
            for blob in blobs where blob.expiresAt == nil { try body(blob) }
            last = blobs.last?.key
        }
    }
}
