import Basics
import Gateway
import Node
import Objects
import StateMachine

/// One request's share of moving or verifying the content of all objects. It ends with the first object that is
/// finished after two seconds.
struct BlobBatch {
    private(set) var objects = 0
    private(set) var bytes = 0
    /// Objects with lost content. They do not hold up the others.
    private(set) var failures: [String] = []
    /// Where the next batch continues; nil after the last.
    private(set) var cursor: Key?
    private let blobs: NodeBlobs

    init(_ blobs: NodeBlobs, after cursor: Key?) { (self.blobs, self.cursor) = (blobs, cursor) }

    mutating func verify() async throws {
        try await work(onBucket: true) { [blobs] blob in
            var bytes = 0
            for chunk in blob.addresses { bytes += try await blobs.read(chunk).count }
            return bytes
        }
    }

    mutating func move(toBucket: Bool) async throws {
        let blobs = blobs
        var opened: (any BlobUpload)?
        defer { opened?.end(isCommitted: true) }
        try await work(onBucket: !toBucket) { blob in
            let upload = if let opened { opened } else { try await blobs.beginUpload(size: nil, toBucket: toBucket) }
            opened = upload
            var (chunks, bytes) = (blob.addresses[...], 0)
            _ = try await upload.write {
                guard let chunk = chunks.popFirst() else { return nil }
                let content = try await blobs.read(chunk)
                bytes += content.count
                return content
            }
            switch await blobs.commands.submit(Command(MoveBlob(blob.key, to: upload.key)), options: RequestOptions()) {
            case .answered(.done): return bytes
            case .answered(.rejected(let rejection)) where rejection.code == .notFound: return nil
            case let outcome: throw BlobFailure(outcome)
            }
        }
    }

    /// - Parameter body: returns the object's size, or nil if it was skipped.
    private mutating func work(onBucket: Bool, _ body: (BlobRecord) async throws -> Int?) async throws {
        let (queries, deadline) = (blobs.exchange.base.queries, ContinuousClock.now + .seconds(2))
        let later = SearchFilter.compare(field: 0, .greater, values: [.integer(cursor?.rawValue ?? 0)])
        let request = SearchRequest(
            view: .blob,
            filter: .all([later, ObjectStore.filter(isInBucket: onBucket)]),
            limit: 64
        )
        let rows = try await queries.search(request, consistency: .linearizable).rows
        if rows.isEmpty { cursor = nil }
        for blob in rows.map(BlobRecord.init) {
            do {
                if let size = try await body(blob) { (objects, bytes) = (objects + 1, bytes + size) }
            } catch BlobFailure.lost(let reason) {
                if try await queries.row(.object, key: blob.key, consistency: .linearizable) != nil {
                    failures.append("\(await blobs.exchange.name(of: blob.key)): \(reason)")
                }
            }
            cursor = blob.key
            if .now >= deadline { return }
        }
    }
}
