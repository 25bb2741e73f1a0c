package import Gateway

/// A segment of the whole log of one attempt at a job, which one node keeps (`docs/internals/runners.md`).
package struct JobLogPart: Hashable, Sendable {
    package var node: UInt64 = 0
    package var jobKey: Int64 = 0
    package var attempt: Int64 = 0
    /// Where in the log's text it begins.
    package var offset: Int64 = 0
    package var instanceKey: Int64 = 0
    package var rootInstanceKey: Int64 = 0
    package var processID = ""
    package var elementID = ""
    package var tenantID = ""

    package init() {}

    /// No other part in the cluster has it. It begins with the node.
    package var name: String { "\(node)-\(jobKey)-\(attempt)-\(offset)" }
}

/// Why a node has not stored a piece of a log.
package struct JobLogRefusal: Error, Hashable, Sendable {
    package var reason: String

    package init(_ reason: String) { self.reason = reason }
}

/// The whole logs of jobs. They are not replicated: each piece stays with the node that took it.
package protocol JobLogGateway: Sendable {
    /// Keeps compressed text on this node. A piece that is sent again is kept once.
    ///
    /// - Parameters:
    ///   - place: whose text it is, and where it begins.
    ///   - length: of the text.
    func append(_ frames: [UInt8], at place: JobLogPart, length: Int64) async throws(JobLogRefusal)

    /// The parts on all nodes, and the nodes that did not respond.
    ///
    /// - Parameter key: of a job, of its instance or of that one's root; nil for all.
    func parts(of key: Int64?) async -> (parts: [JobLogPart], silent: [UInt64])

    /// The next bytes of a part, none at its end; nil if there is no such part.
    func read(_ name: String, of node: UInt64, from start: Int64) async throws(InspectionFailure) -> (
        part: JobLogPart, bytes: [UInt8]
    )?
}
