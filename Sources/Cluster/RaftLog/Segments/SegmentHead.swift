import RaftCore
import StorageFiles

/// The segment that takes what is written.
struct SegmentHead {
    let name: String
    let file: any StorageFile
    /// Where the next batch comes.
    var place: BatchPlace
    /// The checksum of the last record.
    var checksum: UInt32
    /// The size that the file has room for.
    let byteCount: Int

    var number: UInt32 { UInt32(truncatingIfNeeded: self.place.segment.number) }
    var room: Int { self.byteCount - self.place.offset }

    /// Writes a batch behind the last one with one call, and syncs it unless told not to.
    mutating func append(_ batch: inout SegmentBatch, isSynced: Bool = true) throws {
        let checksum = batch.seal(self.place, after: self.checksum)
        try self.file.write(batch.bytes, at: self.place.offset)
        if isSynced { try self.file.synchronize() }
        guard self.file.isInPlace() else {
            throw RaftLogError(
                .failed,
                "Expected the log's file '\(self.name)' where it was, but it is gone or another one: the data folder "
                    + "was removed, moved or unmounted while the server ran. Put it back before the next start"
            )
        }
        self.place.offset += batch.bytes.count
        self.place.number += 1
        self.checksum = checksum
    }

    /// Writes an empty batch behind the last one, which shows that the last one was synced: damage to it is then not
    /// taken for a torn write. The mark is not synced, and the next batch overwrites it. If that batch followed it
    /// instead, a power cut could lose the mark but keep the batch, which would look like damage.
    func markSynced() {
        guard self.room >= SegmentBatch.headBytes else { return }
        var mark = SegmentBatch()
        _ = mark.seal(self.place, after: self.checksum)
        // The batch is durable either way, and the next write meets a lasting failure.
        try? self.file.write(mark.bytes, at: self.place.offset)
    }

    /// Ends the segment, which has a successor: writes where the entries lie that are needed, and gives back the room
    /// behind that. A full disk does not matter: whoever opens the log finds out by reading all of the segment.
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

/// How the files of a log are called.
enum SegmentName {
    /// A segment that is being made.
    static let new = "segment.new"
    /// A file that is not needed any more, and whose blocks the next segment takes: writing over blocks that are there
    /// already is faster than filling new ones.
    static let spare = "segment.spare"
    /// Whoever holds it may use the log.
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
