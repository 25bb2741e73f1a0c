import Basics
import RaftCore
import System

/// Reads one group's entries from segments. Written bytes never change, so this does not need the turn.
struct EntryReader {
    let group: GroupID
    /// Contiguous runs, each with its file.
    let parts: [(run: EntryRun, file: any StorageFile, name: String)]
    let maxBytes: Int

    /// Returns entries in order up to the size, at least one. Other groups' records in between are not verified.
    func entries() throws -> [LogEntry] {
        var entries: [LogEntry] = []
        var bytes = 0
        for part in self.parts {
            let start = Int(part.run.offset) - 4
            let buffer = try part.file.read(Int(part.run.length) + 4, at: start)
            let isFull = try buffer.withUnsafeBytes { buffer in
                try self.read(part.run, in: buffer, part.name, &entries, &bytes)
            }
            if isFull { break }
        }
        return entries
    }

    /// Returns whether the size limit was reached.
    private func read(
        _ run: EntryRun,
        in buffer: UnsafeRawBufferPointer,
        _ name: String,
        _ entries: inout [LogEntry],
        _ bytes: inout Int
    ) throws(RaftLogError) -> Bool {
        var expected = run.first
        var position = 4
        while expected < run.end {
            guard let record = SegmentRecord(in: buffer, at: position) else {
                throw self.damaged(expected, name, byte: Int(run.offset) - 4 + position)
            }
            position = record.end
            guard record.group == self.group, record.entryPlace(in: buffer)?.index == expected else { continue }
            guard record.isSound(in: buffer) else {
                throw self.damaged(expected, name, byte: Int(run.offset) - 4 + record.start)
            }
            guard let entry = record.entry(in: buffer) else {
                let message = "Unknown kind of entry: \(record.detail)"
                throw RaftLogError(.newerVersion, group: self.group, index: expected, message)
            }
            bytes += entry.byteCount
            if !entries.isEmpty, bytes > self.maxBytes { return true }
            entries.append(entry)
            expected = LogIndex(expected.rawValue + 1)
        }
        return false
    }

    private func damaged(_ index: LogIndex, _ name: String, byte: Int) -> RaftLogError {
        RaftLogError(
            .corrupted,
            group: self.group,
            index: index,
            "The record of the entry before byte \(byte) of '\(name)' is damaged"
        )
    }
}
