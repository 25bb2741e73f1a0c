package import Basics
package import RaftCore
import Records

/// What a backup or a recovery asks a replica for, on this node or another.
package struct ExcerptRequest: Hashable, Sendable {
    /// Identifies the reader. For a while the replica keeps the entries after `after` for it.
    package var reader: UInt64
    package var after: LogIndex
    /// The last entry wanted; the answer may stop short of it. Zero for no entries.
    package var through: LogIndex
    /// Whether the replica should first catch up with everything acknowledged so far.
    package var confirms: Bool
    /// Whether the reader only compares: it gets the timeline, and no entries are kept for it. Since feature level 6.
    package var isProbe = false

    package init(reader: UInt64, after: LogIndex = .zero, through: LogIndex = .zero, confirms: Bool = false) {
        self.reader = reader
        self.after = after
        self.through = through
        self.confirms = confirms
    }

    /// The form on the wire.
    package func encoded() -> [UInt8] {
        BackupEnvelope.encode { writer in
            writer.write(reader)
            writer.write(after)
            writer.write(through)
            writer.write(confirms)
            if isProbe { writer.write(isProbe) }
        }
    }

    /// - Throws: `DecodingFailure`.
    package init(decoding bytes: [UInt8]) throws {
        self = try BackupEnvelope.decode(bytes) {
            var request = try Self(
                reader: $0.unsigned(),
                after: $0.logIndex(),
                through: $0.logIndex(),
                confirms: $0.bool()
            )
            if !$0.isAtEnd { request.isProbe = try $0.bool() }
            return request
        }
    }
}

/// How far a replica is, and the entries that it was asked for.
package struct ReplicaExcerpt: Hashable, Sendable {
    package var run: LogRun
    /// The state on disk.
    package var saved: DigestSample
    /// The log no longer has the entries up to this one.
    package var compacted = LogIndex.zero
    package var applied = LogIndex.zero
    /// The end of the log, committed or not.
    package var lastIndex = LogIndex.zero
    package var lastTerm = Term.zero
    /// The time of the last batch that was applied.
    package var time: GroupTime = 0
    /// Whether a quorum has confirmed that `applied` covers everything acknowledged before the request.
    package var isConfirmed = false
    /// Whether the replica is connected to a majority of its voters.
    package var hasQuorum = false
    /// Empty, except for a probe.
    package var timeline = Timeline()

    package init(run: LogRun, saved: DigestSample) {
        self.run = run
        self.saved = saved
    }

    /// Whether another log is more up to date, by the rule of Raft's elections (paper, section 5.4.1).
    package func isBehind(_ other: ReplicaExcerpt) -> Bool {
        (lastTerm, lastIndex) < (other.lastTerm, other.lastIndex)
    }

    /// The form on the wire.
    package func encoded() -> [UInt8] {
        BackupEnvelope.encode { writer in
            run.write(to: &writer)
            saved.write(to: &writer)
            for index in [compacted, applied, lastIndex] { writer.write(index) }
            writer.write(lastTerm)
            writer.write(time)
            writer.write(isConfirmed)
            writer.write(hasQuorum)
            if !timeline.entries.isEmpty { timeline.write(to: &writer) }
        }
    }

    /// - Throws: `DecodingFailure`.
    package init(decoding bytes: [UInt8]) throws {
        self = try BackupEnvelope.decode(bytes) { reader in
            var excerpt = ReplicaExcerpt(run: try LogRun(from: &reader), saved: try DigestSample(from: &reader))
            excerpt.compacted = try reader.logIndex()
            excerpt.applied = try reader.logIndex()
            excerpt.lastIndex = try reader.logIndex()
            excerpt.lastTerm = try reader.term()
            excerpt.time = try reader.groupTime()
            excerpt.isConfirmed = try reader.bool()
            excerpt.hasQuorum = try reader.bool()
            if !reader.isAtEnd { excerpt.timeline = try Timeline(from: &reader) }
            return excerpt
        }
    }
}
