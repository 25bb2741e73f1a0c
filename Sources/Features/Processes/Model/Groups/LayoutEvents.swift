import Basics
import Records

extension EngineEvents {
    static let layouts: [any EventKind.Type] = [LayoutChanged.self]
}

/// The placement table has a new version.
package struct LayoutChanged: ReplacesRow {
    package static let number: UInt64 = 475
    package var row: ClusterLayoutRecord
    package init(_ row: ClusterLayoutRecord) { self.row = row }

    package func apply(to state: any GroupState) throws {
        try state.rows(ClusterLayoutRecord.self).put(row)
        for group in GroupCounts.groups(row.counts.total) {
            let isServing = group.rawValue <= row.counts.serving
            let record = GroupPlacementRecord(group: group, state: isServing ? .serving : .creating)
            try state.rows(GroupPlacementRecord.self).put(record)
        }
    }
}
