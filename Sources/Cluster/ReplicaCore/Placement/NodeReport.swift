package import Basics
package import RaftCore
package import Records
import StateMachine

/// A leader's report on its group to all nodes, including those without a replica of it.
package struct GroupReport: Hashable, Sendable {
    package var group: GroupID
    package var term: Term
    /// The members are those as of this entry, which is committed.
    package var index: LogIndex
    package var members: ClusterConfiguration
    /// How many committed entries each member lacks.
    package var lags: [NodeID: Int]

    package init(
        _ group: GroupID,
        term: Term,
        index: LogIndex,
        members: ClusterConfiguration,
        lags: [NodeID: Int] = [:]
    ) {
        self.group = group
        self.term = term
        self.index = index
        self.members = members
        self.lags = lags
    }
}

/// A node's progress in making or fetching a group's snapshot.
package struct CopyProgress: Hashable, Sendable {
    package var group: GroupID
    package var bytes: Int64
    /// Nil while the snapshot is being made.
    package var total: Int64?

    package init(_ group: GroupID, bytes: Int64, total: Int64?) {
        self.group = group
        self.bytes = bytes
        self.total = total
    }
}

/// The report that each node sends to all others, twice a second and when its leadership changes. Used only with
/// several groups.
package struct NodeReport: Hashable, Sendable {
    /// The version of its placement table.
    package var version: Int64
    /// How many groups its searches cover, now and after any restart.
    package var visibleGroups: Int
    /// Whether its disk is too full for another replica.
    package var isFull: Bool
    package var led: [GroupReport]
    package var copies: [CopyProgress]

    package init(
        version: Int64,
        visibleGroups: Int,
        isFull: Bool = false,
        led: [GroupReport] = [],
        copies: [CopyProgress] = []
    ) {
        self.version = version
        self.visibleGroups = visibleGroups
        self.isFull = isFull
        self.led = led
        self.copies = copies
    }
}

extension GroupReport: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(group)
        writer.write(term)
        writer.write(index)
        writer.write(Membership(configuration: members).encoded())
        for node in members.allMembers { writer.write(lags[node]) { $0.write($1) } }
    }

    package init(from reader: inout ByteReader) throws {
        self.init(
            try reader.group(),
            term: try reader.term(),
            index: try reader.logIndex(),
            members: try Membership(decoding: try reader.byteArray()).configuration
        )
        for node in members.allMembers { lags[node] = try reader.optional { max(0, try $0.int()) } }
    }
}

extension CopyProgress: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(group)
        writer.write(bytes)
        writer.write(total) { $0.write($1) }
    }

    package init(from reader: inout ByteReader) throws {
        self.init(try reader.group(), bytes: try reader.int64(), total: try reader.optional { try $0.int64() })
    }
}

extension NodeReport: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(version)
        writer.write(visibleGroups)
        writer.write(isFull)
        writer.write(list: led)
        writer.write(list: copies)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(
            version: try reader.int64(),
            visibleGroups: try reader.int(),
            isFull: try reader.bool(),
            led: try reader.list { try GroupReport(from: &$0) },
            copies: try reader.list { try CopyProgress(from: &$0) }
        )
        let numbers = [visibleGroups] + led.map { Int($0.group.rawValue) }
        if let number = numbers.first(where: { !(1...GroupCounts.limit).contains($0) }) {
            throw DecodingFailure("Expected a report of the groups 1 to \(GroupCounts.limit), but got \(number)")
        }
    }
}
