package import Basics
package import Records

/// Whether a node is running, as far as is known.
package enum Liveness: UInt8, Hashable, Sendable {
    /// Not heard of yet, and it may still be starting.
    case unknown = 0
    case up = 1
    /// It announced that it would stop.
    case stopped = 2
    /// Its host refuses connections: the machine runs, the process does not.
    case crashed = 3
    /// Nothing comes from its host.
    case silent = 4
    /// This node does not hear it, but another one does.
    case unreachable = 5

    package var isDown: Bool { self == .crashed || self == .silent }
}

/// What one node sees of another.
package struct PeerReport: Hashable, Sendable {
    package var node: NodeID
    package var liveness: Liveness
    package var roundTripMicroseconds: Int64?
}

/// How far one replica is.
package struct ReplicaProgress: Hashable, Sendable {
    package var group: GroupID
    package var isLeader = false
    package var term = Term.zero
    package var commitIndex = LogIndex.zero
    package var appliedIndex = LogIndex.zero
    /// Executed by this replica since its process started.
    package var commands: UInt64 = 0
    /// Of a leader: its members, without learners that are only being moved here or away.
    package var followers: [FollowerReport] = []
    /// Of a leader: whether the group has a joint configuration.
    package var isChangingVoters = false

    package init(group: GroupID) { self.group = group }
}

/// The status that each node sends to all others five times a second.
package struct Heartbeat: Hashable, Sendable {
    private static let listLimit = 4_096

    package var version = ""
    /// The feature level that its program supports.
    package var supportedLevel: UInt64 = 0
    /// The names of its notification channels, sorted.
    package var channels: [String] = []
    /// Of the newest backup that it knows.
    package var backupAgeSeconds: Int64?
    /// In the groups that it leads.
    package var openIncidents: Int32 = 0
    package var peers: [PeerReport] = []
    package var replicas: [ReplicaProgress] = []
    /// What it finds wrong with itself, and in the groups that it leads.
    package var findings: [Finding] = []

    package init() {}

    func liveness(of node: NodeID) -> Liveness? { peers.first { $0.node == node }?.liveness }

    /// Whether what the node stores cannot be relied on.
    var hasStorageTrouble: Bool {
        let kinds: [AlarmKind] = [.diskStalled, .diskSpace, .stateMismatch, .oldCopy, .fileDamage]
        return findings.contains { $0.severity == .critical && kinds.contains(where: $0.isOf) }
    }
}

extension Heartbeat: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(version)
        writer.write(supportedLevel)
        writer.write(channels)
        writer.write(backupAgeSeconds)
        writer.write(openIncidents)
        writer.write(UInt64(peers.count))
        for peer in peers {
            writer.write(peer.node.rawValue)
            writer.write(peer.liveness.rawValue)
            writer.write(peer.roundTripMicroseconds)
        }
        writer.write(UInt64(replicas.count))
        for replica in replicas {
            writer.write(replica.group)
            writer.write(replica.isLeader)
            writer.write(replica.term)
            writer.write(replica.commitIndex)
            writer.write(replica.appliedIndex)
            writer.write(replica.commands)
        }
        writer.write(list: findings)
        guard replicas.contains(where: { !$0.followers.isEmpty || $0.isChangingVoters }) else { return }
        for replica in replicas where replica.isLeader {
            writer.write(replica.isChangingVoters)
            writer.write(list: replica.followers)
        }
    }

    package init(from reader: inout ByteReader) throws {
        version = try reader.string()
        supportedLevel = try reader.unsigned()
        channels = try reader.strings()
        backupAgeSeconds = try reader.optional { try $0.int64() }
        openIncidents = try reader.int32()
        peers = try reader.list { reader in
            PeerReport(
                node: NodeID(try reader.unsigned()),
                liveness: try reader.enumeration(Liveness.self),
                roundTripMicroseconds: try reader.optional { try $0.int64() }
            )
        }
        replicas = try reader.list { reader in
            var replica = ReplicaProgress(group: try reader.group())
            replica.isLeader = try reader.bool()
            replica.term = try reader.term()
            replica.commitIndex = try reader.logIndex()
            replica.appliedIndex = try reader.logIndex()
            replica.commands = try reader.unsigned()
            return replica
        }
        findings = try reader.list { try Finding(from: &$0) }
        if !reader.isAtEnd {
            for place in replicas.indices where replicas[place].isLeader {
                replicas[place].isChangingVoters = try reader.bool()
                replicas[place].followers = try reader.list { try FollowerReport(from: &$0) }
            }
        }
        let longest = max(version.utf8.count, channels.count, peers.count, replicas.count, findings.count)
        guard longest <= Self.listLimit, findings.allSatisfy(\.isWellFormed), channels.allSatisfy(Finding.isName) else {
            throw DecodingFailure("The heartbeat has an invalid name, or a list that is too long")
        }
    }
}
