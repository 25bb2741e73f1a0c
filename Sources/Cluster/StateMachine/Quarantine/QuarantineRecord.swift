package import Basics
public import Records

/// A quarantined item, which must not be executed again.
public struct QuarantineRecord: Hashable, Sendable {
    /// What is quarantined, by kind and target.
    package var subject = ""
    /// A readable description.
    package var title = ""
    /// Why, as a sentence.
    package var reason = ""
    /// What lifts it besides an operator, as described by the module that quarantined it.
    package var liftedBy: String?
    package var incidentKey: Key?
    package var at: GroupTime = 0
    /// The crash mark; none if there was no crash.
    package var mark: ExecutionMark = .none

    package init(
        subject: String = "",
        title: String = "",
        reason: String = "",
        liftedBy: String? = nil,
        incidentKey: Key? = nil,
        at time: GroupTime = 0,
        mark: ExecutionMark = .none
    ) {
        self.subject = subject
        self.title = title
        self.reason = reason
        self.liftedBy = liftedBy
        self.incidentKey = incidentKey
        self.at = time
        self.mark = mark
    }
}

extension QuarantineRecord: Record {
    public static let table = Table(number: 18, name: "quarantine", key: ["subject"])
    public static let blank = QuarantineRecord()
    public var id: TextID { TextID(subject) }

    public mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("subject", &subject)
        try visitor.field("title", &title)
        try visitor.field("reason", &reason)
        try visitor.field("liftedBy", &liftedBy)
        try visitor.field("incidentKey", &incidentKey)
        try visitor.field("quarantinedAt", &at)
        try visitor.field("mark", &mark)
    }
}

extension RecordStore {
    package func quarantine(subject: String) throws -> QuarantineRecord? {
        try rows(QuarantineRecord.self).get(TextID(subject))
    }

    /// All quarantined subjects, by subject, at most `limit`.
    package func quarantines(limit: Int) throws -> [QuarantineRecord] {
        try rows(QuarantineRecord.self).scan(limit: limit)
    }
}
