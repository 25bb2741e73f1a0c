/// A node's resources and their usage. A nil value has not been measured yet.
package struct NodeResources: Hashable, Sendable {
    /// In milliseconds since 1970, like `certificateExpiry`.
    package var startTime: Int64
    /// Nil for a single server.
    package var certificateExpiry: Int64?
    /// Of the file system with the data folder.
    package var diskAvailableBytes: Int64?
    package var diskTotalBytes: Int64?
    package var memoryResidentBytes: Int64?
    /// The machine's memory, or the process's limit if that is lower.
    package var memoryLimitBytes: Int64?

    package init(startTime: Int64) { self.startTime = startTime }
}

/// One message that a node has logged.
package struct LogLine: Hashable, Sendable {
    /// From 1 in each process.
    package var number: Int
    /// Such as `warning`, whatever the format of the text is.
    package var level: String
    package var text: String

    package init(number: Int, level: String, text: String) {
        (self.number, self.level, self.text) = (number, level, text)
    }
}

/// Why a node could not be inspected.
package enum InspectionFailure: Error, Hashable, Sendable {
    case noMember
    case unreachable(reason: String)
}

/// Asks any member of the cluster about itself. That needs no quorum.
package protocol InspectionGateway: Sendable {
    func figures(of node: UInt64) async throws(InspectionFailure) -> NodeResources
    /// The retained lines after this number; all of them if the number comes from an earlier process.
    func log(of node: UInt64, after number: Int) async throws(InspectionFailure) -> [LogLine]
}
