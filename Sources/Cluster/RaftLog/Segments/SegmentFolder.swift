import System

/// Creates, opens and removes the files of one log. Not thread-safe.
struct SegmentFolder {
    let folder: any StorageFolder
    let identity: LogIdentity
    let segmentBytes: Int
    /// Whether new files are filled with zeros, so that their blocks are allocated in advance.
    let preallocates: Bool
    let isSynced: Bool
    let marksSyncs: Bool

    /// Linux caches a file in pieces as large as its first writes, and every sync walks a whole piece.
    private static let zeros = [UInt8](repeating: 0, count: 64 << 10)

    init(_ folder: any StorageFolder, _ identity: LogIdentity, _ options: RaftLogOptions) {
        self.folder = folder
        self.identity = identity
        self.segmentBytes = options.segmentBytes
        self.preallocates = options.preallocates
        self.isSynced = options.isSynced
        self.marksSyncs = options.isSynced && options.marksSyncs
    }

    func path(of segment: UInt32) -> String { "\(self.folder.path)/\(SegmentName.segment(segment))" }

    /// The numbers of all existing segments, needed or not.
    func numbers() throws(StorageError) -> [UInt32] { try self.folder.names().compactMap(SegmentName.number) }

    /// The error for a log that must exist but has no segment.
    var emptyError: RaftLogError {
        RaftLogError(.corrupted, "The log in '\(self.folder.path)' has no segment")
    }

    /// The error for a needed segment that is missing.
    func missingError(_ segment: UInt32) -> RaftLogError {
        RaftLogError(
            .corrupted,
            "Segment \(segment) of the log is missing: there is no file '\(self.path(of: segment))'"
        )
    }

    /// Opens a segment that must exist.
    func open(_ segment: UInt32) throws -> any StorageFile {
        guard let file = try self.folder.open(SegmentName.segment(segment)) else { throw self.missingError(segment) }
        return file
    }

    /// Atomically and durably creates a segment with its checkpoint and `room` free bytes.
    func make(_ number: UInt32, _ checkpoint: inout SegmentBatch, room: Int) throws -> SegmentHead {
        // However large the checkpoint is, at least half a normal segment stays free.
        let begin = SegmentHeader.byteCount + checkpoint.bytes.count
        let byteCount = max(self.segmentBytes, begin + max(room, self.segmentBytes / 2))
        let header = SegmentHeader(number: UInt64(number), identity: self.identity, size: UInt64(byteCount))
        let head = header.encode()
        var place = BatchPlace(segment: header, number: 0, offset: head.count)
        let previous = head.withUnsafeBytes { $0.number(at: head.count - 4, UInt32.self) }
        let checksum = checkpoint.seal(place, after: previous)
        place.offset += checkpoint.bytes.count
        place.number += 1
        do {
            let file = try self.blank(byteCount)
            try file.write(head + checkpoint.bytes, at: 0)
            if self.isSynced { try file.synchronize() }
        } catch {
            try? self.folder.remove(SegmentName.new)
            throw error
        }
        try self.folder.rename(SegmentName.new, to: SegmentName.segment(number))
        if self.isSynced { try self.folder.synchronize() }
        return SegmentHead(
            name: self.path(of: number),
            file: try self.open(number),
            place: place,
            checksum: checksum,
            byteCount: byteCount
        )
    }

    /// Returns a file of the given size. Old contents are harmless: their checksums are invalid in another segment.
    private func blank(_ byteCount: Int) throws -> any StorageFile {
        if try self.folder.open(SegmentName.spare) != nil {
            try self.folder.rename(SegmentName.spare, to: SegmentName.new)
            if let file = try self.folder.open(SegmentName.new) {
                try file.reserve(byteCount)
                // Shrink a file that held a large write, because opening the log reads all of the last segment.
                if try file.byteCount() > byteCount { try file.truncate(to: byteCount) }
                return file
            }
        }
        let file = try self.folder.create(SegmentName.new)
        try file.reserve(byteCount)
        guard self.preallocates else { return file }
        for offset in stride(from: 0, to: byteCount, by: Self.zeros.count) {
            let count = min(Self.zeros.count, byteCount - offset)
            try file.write(count == Self.zeros.count ? Self.zeros : Array(Self.zeros[..<count]), at: offset)
        }
        return file
    }

    func removeSpare() throws {
        if try self.folder.open(SegmentName.spare) != nil { try self.folder.remove(SegmentName.spare) }
    }

    /// Removes a segment. It may reappear after a power cut; opening the log then removes it again.
    func remove(_ segment: UInt32, mayReuse: Bool) throws {
        let name = SegmentName.segment(segment)
        if mayReuse, try self.folder.open(SegmentName.spare) == nil, try self.folder.open(name) != nil {
            try self.folder.rename(name, to: SegmentName.spare)
        } else {
            try self.folder.remove(name)
        }
    }
}
