package import Basics
package import RaftCore
import Records
package import StateMachine

/// One file of a backup's archived log: the next entries of every group.
package struct LogChunk: Hashable, Sendable {
    /// A chunk is closed once its entries take this many bytes.
    package static let targetBytes = 8 << 20
    /// Larger files are not read.
    package static let byteLimit = 32 << 20

    /// `BackupManifest.id`.
    package var backup: UInt64
    /// Counted from 1.
    package var number: Int64
    /// Everything acknowledged before this time is in this chunk or an earlier one.
    package var time: WallTime
    /// One for every group, with or without entries.
    package var runs: [LogRun]

    package init(backup: UInt64, number: Int64, time: WallTime, runs: [LogRun]) {
        self.backup = backup
        self.number = number
        self.time = time
        self.runs = runs
    }

    /// The chunk that follows this one, still empty.
    package var successor: LogChunk {
        let empty = runs.map { LogRun(group: $0.group, after: $0.end) }
        return LogChunk(backup: backup, number: number + 1, time: time, runs: empty)
    }

    /// The content of the file.
    package func encoded() -> [UInt8] {
        BackupEnvelope.encode { writer in
            writer.write(backup)
            writer.write(number)
            writer.write(time.rawValue)
            writer.write(UInt64(runs.count))
            for run in runs { run.write(to: &writer) }
        }
    }

    /// - Throws: `DecodingFailure`.
    package init(decoding bytes: [UInt8]) throws {
        self = try BackupEnvelope.decode(bytes) { reader in
            LogChunk(
                backup: try reader.unsigned(),
                number: try reader.bounded(),
                time: WallTime(try reader.bounded()),
                runs: try reader.list { try LogRun(from: &$0) }
            )
        }
    }
}

/// Consecutive log entries of one group.
package struct LogRun: Hashable, Sendable {
    package var group: GroupID
    /// The index before the first entry.
    package var after: LogIndex
    package var entries: [LogEntry]
    /// The digest that the live state had, for a restore to compare its own with.
    package var sample: DigestSample?

    package init(group: GroupID, after: LogIndex, entries: [LogEntry] = []) {
        self.group = group
        self.after = after
        self.entries = entries
    }

    /// The index of the last entry.
    package var end: LogIndex { after + entries.count }

    func write(to writer: inout ByteWriter) {
        writer.write(group)
        writer.write(Int64(clamping: after.rawValue))
        writer.write(sample) { $1.write(to: &$0) }
        writer.write(UInt64(entries.count))
        for entry in entries {
            writer.write(entry.term)
            writer.write(entry.kind.rawValue)
            writer.write(entry.payload)
        }
    }

    init(from reader: inout ByteReader) throws {
        group = try reader.group()
        after = LogIndex(UInt64(try reader.bounded()))
        sample = try reader.optional { try DigestSample(from: &$0) }
        var index = after
        entries = try reader.list { reader in
            index = index.next
            let (term, kind) = (try reader.term(), try reader.enumeration(EntryKind.self))
            return LogEntry(term: term, index: index, kind: kind, payload: try reader.byteArray())
        }
    }
}

/// The digest of a group's state right after one entry.
package struct DigestSample: Hashable, Sendable {
    package var index: LogIndex
    package var digest: StateDigest

    package init(index: LogIndex, digest: StateDigest) {
        self.index = index
        self.digest = digest
    }

    func write(to writer: inout ByteWriter) {
        writer.write(index)
        digest.write(to: &writer)
    }

    init(from reader: inout ByteReader) throws {
        self.init(index: try reader.logIndex(), digest: try StateDigest(from: &reader))
    }
}
