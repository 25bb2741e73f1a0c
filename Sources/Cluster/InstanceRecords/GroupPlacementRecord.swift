package import Basics
package import Records

/// A group of instances, as the cluster's group and the first group of instances know it (`docs/internals/groups.md`).
/// A cluster that keeps all instances in one group has no such rows.
package struct GroupPlacementRecord: Hashable, Sendable {
    package var group: GroupID = 0
    package var state = GroupPlacementState.serving

    package init(group: GroupID = 0, state: GroupPlacementState = .serving) {
        self.group = group
        self.state = state
    }
}

package enum GroupPlacementState: UInt8, NumberedWord {
    /// It has to get all definitions before it serves.
    case creating = 0
    case serving = 1
    /// It gets no new instances.
    case draining = 2
    /// Its last instance has ended: it gets nothing any more.
    case retired = 3
}

extension GroupPlacementRecord: Record {
    package static let table = Table(number: 53, name: "group_placement", key: ["groupId"])
    package static let blank = GroupPlacementRecord()
    package var id: Key { Key(Int64(group.rawValue)) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("groupId", &group)
        try visitor.field("state", &state)
    }
}

/// Which groups there are.
package enum EngineGroups {
    /// Keeps the cluster's state: definitions and members.
    package static let cluster = GroupMachine.clusterGroup
    /// The first group of instances. With several groups, it also does the shared work: it distributes signals, and
    /// holds the timers, signals and conditions that start instances.
    package static let instances: GroupID = 1
    package static let countLimit = GroupCounts.limit
}

extension RecordStore {
    /// The groups of instances, according to the state of group 0 or group 1.
    package func instanceGroups() throws -> [GroupID] {
        let placed = try rows(GroupPlacementRecord.self).scan(limit: .max)
        return placed.isEmpty ? [EngineGroups.instances] : placed.filter { $0.state != .retired }.map(\.group)
    }
}
