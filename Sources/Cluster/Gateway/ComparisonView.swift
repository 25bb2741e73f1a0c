package import Comparison
package import Identifiers

/// What an operator wants compared.
package struct ComparisonWish: Hashable, Sendable {
    /// Names the comparison.
    package var id: UInt64
    /// Whose states; empty for all voters of each group.
    package var nodes: [UInt64]
    /// Rows of each table that are shown.
    package var rows: Int
    package var timeout: Duration

    package init(id: UInt64, nodes: [UInt64] = [], rows: Int = 100, timeout: Duration = .seconds(120)) {
        self.id = id
        self.nodes = nodes
        self.rows = rows
        self.timeout = timeout
    }
}

/// The comparison that a node was asked for last.
package struct ComparisonView: Hashable, Sendable {
    package var id: UInt64
    package var isRunning = true
    /// The group that is being looked at, in which step, and how many rows were read.
    package var group: GroupID = 0
    package var step = ""
    package var rows: UInt64 = 0
    /// Of the groups that are done.
    package var results: [GroupComparison] = []

    package init(id: UInt64) { self.id = id }
}

/// What the comparison of a group came to.
package struct GroupComparison: Hashable, Sendable {
    package var group: GroupID
    package var result: ComparisonResult

    package init(group: GroupID, result: ComparisonResult) {
        self.group = group
        self.result = result
    }
}
