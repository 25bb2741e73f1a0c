package import Basics
package import Records
package import StateMachine

package enum DrillState: UInt8, NumberedWord, CaseIterable {
    case running = 0
    case passed = 1
    case failed = 2
    /// Its user has stopped it.
    case aborted = 3
    /// Its lease ran out before it reported.
    case abandoned = 4

    package var word: String { "\(self)".uppercased() }
}

/// A drill of this cluster, and its report once it has ended.
package struct DrillRow: Record, Hashable {
    package static let table = Table(number: 520, name: "drill", key: ["drillKey"], since: 4)
    package static let blank = DrillRow()

    package var id = Key(0)
    package var scenario = ""
    /// Chosen by the drill. The names of its processes contain it.
    package var runID = ""
    package var state = DrillState.running
    package var username: String?
    package var clusterID = ""
    package var version = ""
    package var startedAt: GroupTime = 0
    package var endedAt: GroupTime?
    package var longestPauseMilliseconds: Int64?
    package var lost: Int64?
    package var doubled: Int64?
    package var leaseEndsAt: GroupTime = 0
    /// The sites that had the votes before a switch-over, one a line, until the cluster is back there.
    package var homeSites: String?
    /// Whether it runs, or its alarm and the way back to `homeSites` are still to be seen to.
    package var isOpen = true
    /// JSON.
    package var report: String?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("drillKey", &id)
        try visitor.field("scenario", &scenario)
        try visitor.field("runId", &runID)
        try visitor.field("state", &state)
        try visitor.field("username", &username)
        try visitor.field("clusterId", &clusterID)
        try visitor.field("version", &version)
        try visitor.field("startDate", &startedAt)
        try visitor.field("endDate", &endedAt)
        try visitor.field("longestPauseMilliseconds", &longestPauseMilliseconds)
        try visitor.field("lost", &lost)
        try visitor.field("doubled", &doubled)
        try visitor.field("leaseEnd", &leaseEndsAt)
        try visitor.field("homeSites", &homeSites)
        try visitor.field("isOpen", &isOpen)
        try visitor.field("report", &report)
    }
}

extension View {
    private static let drillFields = [
        ViewField("drillKey", .key),
        ViewField("scenario", .string),
        ViewField("runId", .string),
        ViewField("state", words: DrillState.allCases.map { ViewWord($0.word, Int64($0.rawValue)) }),
        ViewField("username", .string, isNullable: true),
        ViewField("clusterId", .string),
        ViewField("version", .string),
        ViewField("startDate", .date),
        ViewField("endDate", .date, isNullable: true),
        ViewField("longestPauseMilliseconds", .integer, isNullable: true),
        ViewField("lost", .integer, isNullable: true),
        ViewField("doubled", .integer, isNullable: true),
        ViewField("leaseEnd", .date, in: []),
        ViewField("homeSites", .string, isNullable: true, in: []),
        ViewField("isOpen", .boolean, in: []),
    ]

    package static let drill = View("drill", "drill", of: DrillRow.table, drillFields, isAllInFirstGroup: true)

    package static let drillReport = View(
        "drillReport",
        "drill",
        of: DrillRow.table,
        drillFields + [ViewField("report", .json, isNullable: true, in: .item)],
        isAllInFirstGroup: true
    )
}

extension SearchRequest {
    /// The drills and restarts that are running, or whose effects are still to be seen to.
    package static var openDrills: SearchRequest {
        let isOpen = SearchFilter.compare(field: View.drill.position("isOpen"), .equal, values: [.integer(1)])
        return SearchRequest(view: .drill, filter: isOpen)
    }
}
