import Basics
package import Records

/// The outcome of a job that has ended while its instance was suspended. It takes effect when that is resumed.
package struct HeldReportRecord: Record, Hashable {
    package static let table = Table(number: 274, name: "held_report", key: ["jobKey"], since: 6)
    package static let blank = Self()

    package var id = Key(0)
    var variables = VariableDocument()
    /// Nil for a completion.
    var errorMessage: String?
    var retries: Int32 = 0
    var retryBackOff: Int64 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &id)
        try visitor.field("variables", &variables)
        try visitor.field("errorMessage", &errorMessage)
        try visitor.field("retries", &retries)
        try visitor.field("retryBackOff", &retryBackOff)
    }
}

struct JobReportHeld: InsertsRow {
    static let number: UInt64 = 942
    static let since: FeatureLevel = 6
    var row: HeldReportRecord
    init(_ row: HeldReportRecord) { self.row = row }

    var contentBytes: Int { row.variables.byteCount }
}

struct JobReportTaken: RemovesRow {
    typealias Row = HeldReportRecord
    static let number: UInt64 = 943
    static let since: FeatureLevel = 6
    var key: Key
    init(_ key: Key) { self.key = key }
}
