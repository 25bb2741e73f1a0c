package import Basics
package import Comparison

/// An operator's request to compare states.
package struct ComparisonRequest: Hashable, Sendable {
    package var id: UInt64
    /// The nodes to compare; empty for all voters of each group.
    package var nodes: [UInt64]
    /// The most rows to show of each table.
    package var rows: Int
    package var timeout: Duration

    package init(id: UInt64, nodes: [UInt64] = [], rows: Int = 100, timeout: Duration = .seconds(120)) {
        self.id = id
        self.nodes = nodes
        self.rows = rows
        self.timeout = timeout
    }
}

/// The progress and results of a node's latest comparison.
package struct ComparisonView: Hashable, Sendable {
    package var id: UInt64
    package var isRunning = true
    /// The group being compared, the current step, and how many rows were read.
    package var group: GroupID = 0
    package var step = ""
    package var rows: UInt64 = 0
    /// Of the groups that are done.
    package var results: [GroupComparison] = []

    package init(id: UInt64) { self.id = id }
}

/// The result of comparing one group.
package struct GroupComparison: Hashable, Sendable {
    package var group: GroupID
    package var result: ComparisonResult

    package init(group: GroupID, result: ComparisonResult) {
        self.group = group
        self.result = result
    }
}
