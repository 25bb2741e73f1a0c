import Basics
import RaftCore

/// A group's record in a segment: its status, and its oldest retained entry.
struct SegmentGroup: Equatable {
    var status: GroupStatus
    /// Below the log's first index if compacted entries are retained for an outside reader.
    var oldest: LogIndex

    private static let suffixBytes = 24

    /// The bytes of `GroupRecord`, then last index, its term, and the oldest index (8 each).
    func encode() -> [UInt8] {
        var bytes = GroupRecord.encode(self.status)
        bytes.append(number: self.status.lastIndex.rawValue)
        bytes.append(number: self.status.lastTerm.rawValue)
        bytes.append(number: self.oldest.rawValue)
        return bytes
    }

    /// - Throws: `.corrupted` for an invalid record, `.newerVersion` for one written by a newer release.
    static func decode(_ bytes: UnsafeRawBufferPointer, of group: GroupID) throws(RaftLogError) -> SegmentGroup {
        guard bytes.count >= Self.suffixBytes else {
            throw RaftLogError(
                .corrupted,
                group: group,
                "The log's record of this group is damaged (\(bytes.count) bytes)"
            )
        }
        let end = bytes.count - Self.suffixBytes
        var status = try GroupRecord.decode([UInt8](bytes[..<end]), of: group)
        status.lastIndex = LogIndex(bytes.number(at: end, UInt64.self))
        status.lastTerm = Term(bytes.number(at: end + 8, UInt64.self))
        let oldest = LogIndex(bytes.number(at: end + 16, UInt64.self))
        guard status.snapshot.index <= status.lastIndex, status.lastIndex.rawValue < GroupHead.indexLimit,
            oldest <= status.firstIndex
        else {
            let range = "\(oldest), \(status.snapshot.index), \(status.lastIndex)"
            throw RaftLogError(.corrupted, group: group, "The log is damaged: its indexes are out of order: \(range)")
        }
        return SegmentGroup(status: status, oldest: oldest)
    }
}
