import RaftCore
import System

/// The contents of a log's segments. `init(reading:)` changes nothing; `open` prepares the log for writing.
struct SegmentContents {
    private(set) var replay: SegmentReplay
    private(set) var head: SegmentHead
    private(set) var oldest: UInt32
    /// The bytes of the last segment and the offset of its last batch, which is nil if it has only its checkpoint.
    private var newest: (bytes: [UInt8], batch: Int?)
    /// The footer of the next-to-last segment, and its offset.
    private var lastFooter: (file: any StorageFile, offset: Int, bytes: [UInt8])?
    /// Older segments that lack a footer, and where they end.
    private var unfinished: [SegmentHead] = []

    /// The largest segment size; offsets have 32 bits.
    private static let sizeLimit = 1 << 31

    /// A batch's records and offset.
    private struct Batch {
        var records: [SegmentRecord]
        var start: Int
    }

    // MARK: Opening

    /// Reads the log and makes what it read durable. Creates a log if there is none, unless it must exist.
    static func open(_ folder: SegmentFolder, _ options: RaftLogOptions) throws -> SegmentContents {
        try folder.folder.remove(SegmentName.new)
        let found = try SegmentContents(
            reading: folder,
            cacheBytes: options.cacheBytes,
            lastOnly: options.discardsOlderSegments
        )
        guard let contents = found else {
            guard !options.mustExist else { throw folder.emptyError }
            return try SegmentContents(making: folder, cacheBytes: options.cacheBytes)
        }
        // Sync first: segments may be deleted only on the strength of records that are durable.
        try contents.settle(folder, options.settling)
        for number in try folder.numbers() where number < contents.oldest {
            try folder.remove(number, mayReuse: false)
        }
        for end in contents.unfinished { try end.finish(contents.replay.index, isSynced: folder.isSynced) }
        return contents
    }

    private init(making folder: SegmentFolder, cacheBytes: Int) throws {
        var checkpoint = SegmentBatch()
        checkpoint.add(.checkpoint, number: 1)
        self.replay = SegmentReplay(cacheBytes: cacheBytes)
        self.oldest = 1
        self.head = try folder.make(1, &checkpoint, room: 0)
        self.newest = ([], nil)
    }

    /// Reads the log; nil if there is no segment.
    init?(reading folder: SegmentFolder, cacheBytes: Int, lastOnly: Bool = false) throws {
        guard let newest = try folder.numbers().max() else { return nil }
        let (head, bytes, batches) = try Self.scan(newest, folder)
        guard !batches.isEmpty else {
            throw RaftLogError(.corrupted, "The beginning of '\(head.name)' is damaged")
        }
        let needed = Self.oldestSegment(batches, bytes) ?? UInt64(newest)
        guard needed > 0, needed <= UInt64(newest) else {
            throw RaftLogError(.corrupted, "The log needs segment \(needed), but ends with \(newest)")
        }
        self.replay = SegmentReplay(cacheBytes: cacheBytes)
        self.head = head
        self.oldest = UInt32(needed)
        self.newest = (bytes, batches.count > 1 ? batches.last?.start : nil)
        for number in self.oldest..<newest where !lastOnly { try self.load(number, folder) }
        try self.apply(batches, bytes, newest)
        guard !self.replay.isSealed else {
            throw RaftLogError(
                .corrupted,
                "Segment \(newest + 1) of the log is missing, although '\(head.name)' says that it follows"
            )
        }
        guard UInt64(bytes.count) >= head.place.segment.size else {
            let sizes = "it has \(bytes.count) of \(head.place.segment.size) bytes"
            throw RaftLogError(.corrupted, "The end of '\(head.name)' is missing: \(sizes)")
        }
        if !lastOnly { try self.replay.check() }
    }

    // MARK: Reading

    /// Returns all batches of a segment, and where to append next.
    private static func scan(
        _ number: UInt32,
        _ folder: SegmentFolder
    ) throws -> (head: SegmentHead, bytes: [UInt8], batches: [Batch]) {
        let file = try folder.open(number)
        let name = folder.path(of: number)
        let size = try file.byteCount()
        guard size <= Self.sizeLimit else {
            throw RaftLogError(.corrupted, "'\(name)' has \(size) bytes, and the limit is \(Self.sizeLimit)")
        }
        let bytes = try file.read(size, at: 0)
        return try bytes.withUnsafeBytes { buffer in
            var scan = try SegmentScan(buffer, of: name)
            try Self.check(scan.header, number, folder.identity, name)
            var batches: [Batch] = []
            while true {
                let start = scan.place.offset
                guard let records = try scan.next(in: buffer) else { break }
                batches.append(Batch(records: records, start: start))
            }
            let head = SegmentHead(
                name: name,
                file: file,
                place: scan.place,
                checksum: scan.checksum,
                byteCount: bytes.count
            )
            return (head, bytes, batches)
        }
    }

    private static func check(
        _ header: SegmentHeader,
        _ number: UInt32,
        _ identity: LogIdentity,
        _ name: String
    ) throws(RaftLogError) {
        let found = header.identity
        guard found == identity else {
            throw RaftLogError(
                .foreignIdentity,
                "'\(name)' is the log of node \(found.node) and directory \(found.directory), but this is node "
                    + "\(identity.node) and directory \(identity.directory)"
            )
        }
        guard header.number == UInt64(number) else {
            throw RaftLogError(.corrupted, "'\(name)' holds segment \(header.number) instead of segment \(number)")
        }
    }

    /// The oldest segment still needed, according to the last checkpoint or release record.
    private static func oldestSegment(_ batches: [Batch], _ bytes: [UInt8]) -> UInt64? {
        let kinds = [SegmentRecord.Kind.checkpoint.rawValue, SegmentRecord.Kind.release.rawValue]
        for batch in batches.reversed() {
            for record in batch.records where kinds.contains(record.kind) && record.body.count == 8 {
                return bytes.withUnsafeBytes { $0.number(at: record.body.lowerBound, UInt64.self) }
            }
        }
        return nil
    }

    private mutating func apply(_ batches: [Batch], _ bytes: [UInt8], _ number: UInt32) throws {
        try bytes.withUnsafeBytes { buffer in
            for batch in batches { try self.replay.apply(batch.records, in: buffer, segment: number) }
        }
    }

    /// Loads an older segment's index from its footer, or scans the segment if it has none.
    private mutating func load(_ number: UInt32, _ folder: SegmentFolder) throws {
        let file = try folder.open(number)
        let size = try file.byteCount()
        let name = folder.path(of: number)
        let header = try file.read(SegmentHeader.byteCount, at: 0).withUnsafeBytes {
            try SegmentHeader.decode($0, of: name)
        }
        try Self.check(header, number, folder.identity, name)
        let tail = try file.read(SegmentFooter.tailBytes, at: max(0, size - SegmentFooter.tailBytes))
        if let offset = tail.withUnsafeBytes({ SegmentFooter.offset(in: $0, ofFileWith: size) }) {
            let footer = try file.read(size - offset + 4, at: offset - 4)
            if let places = footer.withUnsafeBytes({ SegmentFooter.decode($0, of: header, at: offset) }) {
                self.replay.apply(places)
                self.lastFooter = (file, offset, Array(footer[4...]))
                return
            }
        }
        let (head, bytes, batches) = try Self.scan(number, folder)
        try self.apply(batches, bytes, number)
        self.lastFooter = nil
        self.unfinished.append(head)
    }

    // MARK: Settling

    /// Rewrites the last batch in place and syncs it. Earlier batches were synced before it began, but this one may
    /// exist only in the page cache, if its writer was killed during the sync or the sync failed. Rewriting the same
    /// bytes is always safe. If the segment has only its checkpoint, the same applies to the previous segment's footer.
    private func settle(_ folder: SegmentFolder, _ settling: RaftLogOptions.Settling) throws {
        guard settling != .nothing, folder.isSynced else { return }
        let (bytes, batch) = self.newest
        if settling == .rewrites {
            let start = batch ?? 0
            try self.head.file.write(Array(bytes[start..<self.head.place.offset]), at: start)
        }
        if batch == nil, let (file, offset, bytes) = self.lastFooter {
            if settling == .rewrites { try file.write(bytes, at: offset) }
            try file.synchronize()
        }
        try self.head.file.synchronize()
        try folder.folder.synchronize()
    }
}
