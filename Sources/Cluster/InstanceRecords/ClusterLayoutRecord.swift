package import Records

/// The placement table as it is stored: one row, and none in a cluster that never had more than one group of instances.
/// Group 0 has all of it; the other groups have only the counts.
package struct ClusterLayoutRecord: Hashable, Sendable {
    package var id = ClusterLayoutRecord.only
    /// Counts the changes, from 1.
    package var version: Int64
    package var counts: GroupCounts
    /// The assignment of groups to nodes, in an encoding that is opaque to the engine.
    package var content: [UInt8]

    package init(version: Int64, counts: GroupCounts, content: [UInt8] = []) {
        self.version = version
        self.counts = counts
        self.content = content
    }
}

extension ClusterLayoutRecord: Record {
    package static let only = Key(1)
    package static let table = Table(number: 56, name: "cluster_layout", key: ["id"])
    package static let blank = ClusterLayoutRecord(version: 0, counts: GroupCounts(founded: 1))

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("id", &id)
        try visitor.field("version", &version)
        try visitor.field("counts", &counts)
        try visitor.blob("content", &content)
    }
}

extension RecordStore {
    package func clusterLayout() throws -> ClusterLayoutRecord? {
        try rows(ClusterLayoutRecord.self).get(ClusterLayoutRecord.only)
    }
}
