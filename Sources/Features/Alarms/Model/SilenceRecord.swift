package import Basics
package import Records

/// A span of time in which matching alarms notify nobody. One that starts later is a maintenance window.
package struct SilenceRecord: Hashable, Sendable {
    private var name: String
    /// See `Finding.matches`.
    package private(set) var pattern: String
    package private(set) var startsAt: GroupTime
    package private(set) var endsAt: GroupTime
    package private(set) var comment: String

    package init(pattern: String, startsAt: GroupTime, endsAt: GroupTime, comment: String) {
        name = "\(pattern)@\(startsAt)"
        self.pattern = pattern
        self.startsAt = startsAt
        self.endsAt = endsAt
        self.comment = comment
    }
}

extension SilenceRecord: Record {
    package static let table = Table(number: 131, name: "alarm_silence", key: ["name"])
    package static let blank = SilenceRecord(pattern: "", startsAt: 0, endsAt: 0, comment: "")
    package var id: TextID { TextID(name) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
        try visitor.field("pattern", &pattern)
        try visitor.field("startsAt", &startsAt)
        try visitor.field("endsAt", &endsAt)
        try visitor.field("comment", &comment)
    }
}
