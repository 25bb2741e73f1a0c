import RaftCore
import System

/// The segment that is being appended to.
struct SegmentHead {
    let name: String
    let file: any StorageFile
    /// The location of the next batch.
    var place: BatchPlace
    /// The checksum of the last record.
    var checksum: UInt32
    /// The allocated size of the file.
    let byteCount: Int

    var number: UInt32 { UInt32(truncatingIfNeeded: self.place.segment.number) }
    var room: Int { self.byteCount - self.place.offset }

    /// Appends a batch with one write, and syncs it if `isSynced`.
    mutating func append(_ batch: inout SegmentBatch, isSynced: Bool = true) throws {
        let checksum = batch.seal(self.place, after: self.checksum)
        try self.file.write(batch.bytes, at: self.place.offset)
        if isSynced { try self.file.synchronize() }
        guard self.file.isInPlace() else {
            throw RaftLogError(
                .failed,
                "The log's file '\(self.name)' is gone or was replaced: the data folder was removed, moved or "
                    + "unmounted while the server ran. Put it back before the next start"
            )
        }
        self.place.offset += batch.bytes.count
        self.place.number += 1
        self.checksum = checksum
    }

    /// Writes an empty batch after the last one to show that the last one was synced, so that damage to it is not
    /// mistaken for a torn write. The marker is not synced, and the next batch overwrites it. If that batch followed it
    /// instead, a power cut could lose the marker but keep the batch, which would look like corruption.
    func markSynced() {
        guard self.room >= SegmentBatch.headBytes else { return }
        var mark = SegmentBatch()
        _ = mark.seal(self.place, after: self.checksum)
        // The batch is durable either way, and the next write will hit a persistent failure.
        try? self.file.write(mark.bytes, at: self.place.offset)
    }

    /// Finishes a segment that has a successor: writes its footer and truncates the unused space. A full disk is
    /// ignored, because opening the log scans a segment that has no footer.
    func finish(_ index: SegmentIndex, isSynced: Bool) throws {
        var footer = SegmentBatch()
        SegmentFooter.add(index.runs(in: self.number), at: self.place.offset, to: &footer)
        _ = footer.seal(self.place, after: self.checksum)
        do throws(StorageError) {
            try self.file.write(footer.bytes, at: self.place.offset)
            try self.file.truncate(to: self.place.offset + footer.bytes.count)
            if isSynced { try self.file.synchronize() }
        } catch {
            if error.kind != .full { throw error }
        }
    }
}

/// The names of a log's files.
enum SegmentName {
    /// A segment that is being created.
    static let new = "segment.new"
    /// An obsolete segment kept for reuse: overwriting allocated blocks is faster than allocating new ones.
    static let spare = "segment.spare"
    /// The lock file that gives exclusive use of the log.
    static let lock = "lock"

    private static let digits = 10

    static func segment(_ number: UInt32) -> String {
        let text = String(number)
        return "segment-\(String(repeating: "0", count: Self.digits - text.count))\(text).log"
    }

    /// The number in the name of a segment; nil for any other file.
    static func number(of name: String) -> UInt32? {
        guard name.hasPrefix("segment-"), name.hasSuffix(".log") else { return nil }
        guard let number = UInt32(name.dropFirst(8).dropLast(4)), Self.segment(number) == name else { return nil }
        return number
    }
}
