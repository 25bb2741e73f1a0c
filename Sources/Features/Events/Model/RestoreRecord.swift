package import Basics
package import Records
package import StateMachine

/// One restore in the cluster's ancestry. The restore itself writes the row, before the cluster starts.
package struct RestoreRecord: Record {
    package static let table = Table(number: 211, name: "cluster_restore", key: ["generation"], since: 3)
    package static let blank = Self()

    package var id = Key(0)
    package var forkID: Int64 = 0
    package var previousClusterID = ""
    /// The text of `StreamFork.end`.
    package var end = ""

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("generation", &id)
        try visitor.field("forkId", &forkID)
        try visitor.field("previousClusterId", &previousClusterID)
        try visitor.field("streamEnd", &end)
    }

    package var fork: StreamFork {
        StreamFork(generation: Int(id.rawValue), id: forkID, end: EventCursor(end) ?? EventCursor())
    }

    /// Adds a restore to the state of group 0, and makes `event` the first of that group's new events.
    package static func add(
        forkID: Int64,
        previousClusterID: String,
        ends: [GroupID: StatePosition],
        to state: any GroupState,
        event: (_ lineage: [StreamFork]) -> CloudEvent
    ) throws {
        var end = EventCursor()
        for (group, last) in ends { end[group] = EventPosition(index: last.appliedIndex, time: last.time) }
        let last = try state.rows(ClusterEventRecord.self).scan(isReversed: true, limit: 1).first ?? .blank
        // By the group's time, which no later row can precede. The clock of this machine may be wrong.
        let time = max(end[.cluster].time, 1)
        end[.cluster] = EventPosition(index: LogIndex(UInt64(clamping: last.id.rawValue)), time: last.time)
        let earlier = try state.rows(Self.self).scan(limit: .max)
        let row = Self(
            id: Key(Int64(earlier.count + 1)),
            forkID: forkID,
            previousClusterID: previousClusterID,
            end: end.text
        )
        try state.insert(row)
        var writer = ByteWriter()
        event((earlier + [row]).map(\.fork)).write(to: &writer)
        try ClusterEventKept(ClusterEventRecord(id: Key(last.id.rawValue + 1), time: time, content: writer.bytes))
            .apply(to: state)
    }
}
