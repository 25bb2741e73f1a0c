package import Basics
import RaftCore

/// The encoding of a group's incarnation, hard state, snapshot and state generation, version 2:
///
/// version (1 byte), incarnation, term, vote (1 presence byte, then 8), commit, snapshot index, snapshot term,
/// auto-leave (1 byte), four member lists (4-byte count, 8 per member), state generation, checksum (4) over the group
/// ID and all preceding bytes. Numbers are little-endian and 8 bytes unless noted. No segment has version 1 records.
package enum GroupRecord {
    static let version: UInt8 = 2
    /// A longer member list is treated as corruption.
    private static let memberLimit = 1024

    static func encode(_ status: GroupStatus) -> [UInt8] {
        var bytes: [UInt8] = [Self.version]
        bytes.reserveCapacity(128)
        Self.append(status.incarnation.rawValue, to: &bytes)
        Self.append(status.hardState.term.rawValue, to: &bytes)
        bytes.append(status.hardState.vote == nil ? 0 : 1)
        Self.append(status.hardState.vote?.rawValue ?? 0, to: &bytes)
        Self.append(status.hardState.commit.rawValue, to: &bytes)
        Self.append(status.snapshot.index.rawValue, to: &bytes)
        Self.append(status.snapshot.term.rawValue, to: &bytes)
        let configuration = status.snapshot.configuration
        bytes.append(configuration.autoLeave ? 1 : 0)
        for list in [
            configuration.voters, configuration.learners, configuration.votersOutgoing, configuration.learnersNext,
        ] {
            Self.append(UInt32(list.count), to: &bytes)
            for member in list { Self.append(member.rawValue, to: &bytes) }
        }
        Self.append(status.stateGeneration, to: &bytes)
        Self.append(Self.checksum(bytes[...], of: status.group), to: &bytes)
        return bytes
    }

    /// Decodes the group's status, except its last index and term, which come from the entries.
    ///
    /// - Throws: `.corrupted` for damaged bytes, `.newerVersion` for a valid record of a newer release.
    package static func decode(_ bytes: [UInt8], of group: GroupID) throws(RaftLogError) -> GroupStatus {
        guard let version = Self.checkedVersion(bytes, of: group) else { throw Self.damaged(group) }
        guard version <= Self.version else {
            let message =
                "A group record has version \(version), and this program reads at most version \(Self.version)"
            throw RaftLogError(.newerVersion, group: group, message)
        }
        guard version == Self.version, let status = Self.decode(bytes, for: group) else { throw Self.damaged(group) }
        return status
    }

    private static func damaged(_ group: GroupID) -> RaftLogError {
        RaftLogError(.corrupted, group: group, "A group record is damaged")
    }

    /// The record's version; nil if its checksum is wrong.
    private static func checkedVersion(_ bytes: [UInt8], of group: GroupID) -> UInt8? {
        guard bytes.count >= 5 else { return nil }
        var end = Reader(bytes: bytes, position: bytes.count - 4)
        guard end.uint32() == Self.checksum(bytes[..<(bytes.count - 4)], of: group) else { return nil }
        return bytes[0]
    }

    private static func decode(_ bytes: [UInt8], for group: GroupID) -> GroupStatus? {
        var reader = Reader(bytes: bytes, position: 1)
        guard let incarnation = reader.uint64(), let term = reader.uint64(),
            let hasVote = reader.uint8(), let vote = reader.uint64(), let commit = reader.uint64(),
            let index = reader.uint64(), let snapshotTerm = reader.uint64(), let autoLeave = reader.uint8(),
            let voters = reader.members(), let learners = reader.members(), let outgoing = reader.members(),
            let learnersNext = reader.members(), let generation = reader.uint64(),
            reader.position == bytes.count - 4
        else { return nil }
        // No log gets that long, and later arithmetic would overflow.
        guard commit < GroupHead.indexLimit, index < GroupHead.indexLimit else { return nil }
        let configuration = ClusterConfiguration(
            voters: voters,
            learners: learners,
            votersOutgoing: outgoing,
            learnersNext: learnersNext,
            autoLeave: autoLeave == 1
        )
        return GroupStatus(
            group: group,
            incarnation: IncarnationID(incarnation),
            hardState: HardState(term: Term(term), vote: hasVote == 1 ? NodeID(vote) : nil, commit: LogIndex(commit)),
            snapshot: SnapshotMetadata(index: LogIndex(index), term: Term(snapshotTerm), configuration: configuration),
            stateGeneration: generation,
            lastIndex: LogIndex(index),
            lastTerm: Term(snapshotTerm)
        )
    }

    private static func checksum(_ bytes: ArraySlice<UInt8>, of group: GroupID) -> UInt32 {
        var checksum = CRC32C()
        checksum.add(group.rawValue)
        bytes.withUnsafeBytes { checksum.add($0) }
        return checksum.value
    }

    private static func append(_ value: some FixedWidthInteger, to bytes: inout [UInt8]) {
        withUnsafeBytes(of: value.littleEndian) { bytes.append(contentsOf: $0) }
    }

    private struct Reader {
        let bytes: [UInt8]
        var position: Int

        mutating func uint8() -> UInt8? {
            guard self.position < self.bytes.count else { return nil }
            self.position += 1
            return self.bytes[self.position - 1]
        }

        mutating func uint32() -> UInt32? { self.integer(UInt32.self) }
        mutating func uint64() -> UInt64? { self.integer(UInt64.self) }

        mutating func members() -> [NodeID]? {
            guard let count = self.uint32(), count <= GroupRecord.memberLimit else { return nil }
            var members: [NodeID] = []
            for _ in 0..<count {
                guard let member = self.uint64() else { return nil }
                members.append(NodeID(member))
            }
            return members
        }

        private mutating func integer<Value: FixedWidthInteger>(_: Value.Type) -> Value? {
            let size = MemoryLayout<Value>.size
            guard self.bytes.count - self.position >= size else { return nil }
            var value: Value = 0
            for offset in (0..<size).reversed() { value = value << 8 | Value(self.bytes[self.position + offset]) }
            self.position += size
            return value
        }
    }
}
