package import Basics
package import ProcessEngine
package import Records

/// Where a piece of a job's log comes from.
package enum JobLogStream: String, SpelledWord, CaseIterable {
    case output = "OUTPUT"
    case errors = "ERRORS"
    /// The runner's own messages.
    case note = "NOTE"
    case progress = "PROGRESS"
}

/// Some lines of the log of one attempt.
package struct JobLogRecord: Hashable, Sendable {
    package var key = Key(0)
    package var jobKey = Key(0)
    package var attempt: Int32 = 0
    /// Counts the pieces of the attempt from 1, so that one that is sent again is kept once.
    package var sequence: Int64 = 0
    package var processInstanceKey = Key(0)
    package var rootInstanceKey = Key(0)
    package var processID = ""
    package var elementID = ""
    package var tenantID = ""
    /// When the cluster got it.
    package var time: GroupTime = 0
    package var stream = JobLogStream.output
    package var text = ""
    /// What the attempt has written up to the end of this piece.
    package var attemptBytes: Int64 = 0
    /// The same for all attempts of the group.
    package var groupBytes: Int64 = 0
    package var expiresAt: GroupTime = 0

    /// What it counts for: its text, and about what the rest of the row takes.
    var size: Int64 { Int64(text.utf8.count + processID.utf8.count + elementID.utf8.count) + 150 }
}

extension JobLogRecord: Record {
    package static let byAttempt = Index("job_log_attempt", ["jobKey", "attempt"], servesSearches: true)
    static let byRoot = Index("job_log_root", ["rootProcessInstanceKey"], servesSearches: true)
    package static let table = Table(
        number: 160,
        name: "job_log",
        key: ["logKey"],
        indexes: [
            byAttempt, Index("job_log_instance", ["processInstanceKey"], servesSearches: true),
            byRoot,
        ]
    )
    package static let blank = JobLogRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("logKey", &key)
        try visitor.field("jobKey", &jobKey)
        try visitor.field("attempt", &attempt)
        try visitor.field("sequence", &sequence)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("rootProcessInstanceKey", &rootInstanceKey)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("elementId", &elementID)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("time", &time)
        try visitor.field("stream", &stream)
        try visitor.field("text", &text)
        try visitor.field("attemptBytes", &attemptBytes)
        try visitor.field("groupBytes", &groupBytes)
        try visitor.field("expiresAt", &expiresAt)
    }
}

extension View {
    package static let jobLog = View(
        "jobLog",
        "job log",
        of: JobLogRecord.table,
        [
            ViewField("logKey", .key),
            ViewField("jobKey", .key),
            ViewField("attempt", .integer),
            ViewField("processInstanceKey", .key),
            ViewField("rootProcessInstanceKey", .key),
            ViewField("processDefinitionId", .string),
            ViewField("elementId", .string),
            ViewField("tenantId", .string),
            ViewField("time", .date, from: .own(followsKey: true)),
            ViewField("stream", .string),
            ViewField("text", .string, in: [.filter, .item]),
        ]
    )
}

struct JobLogAdded: InsertsRow {
    static let number: UInt64 = 1_600
    var row: JobLogRecord
    init(_ row: JobLogRecord) { self.row = row }
    var due: Due? { .at(row.expiresAt) }
    var contentBytes: Int { row.text.utf8.count }
}

/// The oldest piece was evicted or has expired.
struct JobLogDropped: RemovesRow {
    typealias Row = JobLogRecord
    static let number: UInt64 = 1_601
    var key: Key
    init(_ key: Key) { self.key = key }
}

/// Adds to the log of an attempt. One that has lost its lease may still say so.
package struct AppendJobLog: CommandKind, FieldCoded {
    /// What a runner sends of a row.
    package struct Piece: Hashable, Sendable, FieldCoded {
        package static let blank = Piece(sequence: 0, stream: .output, text: "")

        var sequence: Int64
        var stream: JobLogStream
        var text: String

        package init(sequence: Int64, stream: JobLogStream, text: String) {
            self.sequence = sequence
            self.stream = stream
            self.text = text
        }

        package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
            try visitor.field("sequence", &sequence)
            try visitor.field("stream", &stream)
            try visitor.field("text", &text)
        }
    }

    package static let number: UInt16 = 191
    package static let name = "APPEND_JOB_LOG"
    package static let blank = Self(.blank, [], retention: 0)
    /// Pieces of one command.
    package static let pieceLimit = 100
    private static let pieceBytes = 64 << 10
    private static let commandBytes = 1 << 20
    /// Runners stay far below this.
    private static let attemptBytes: Int64 = 8 << 20

    private var lease: JobLeaseReference
    private var pieces: [Piece]
    /// Milliseconds that they are kept for.
    private var retention: Int64
    /// The size limit for all logs of a group.
    private var room: Int64

    package init(_ lease: JobLeaseReference, _ pieces: [Piece], retention: Int64, room: Int64 = 128 << 20) {
        self.lease = lease
        self.pieces = pieces
        self.retention = retention
        self.room = room
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try lease.fields(&visitor)
        try visitor.packed("pieces", &pieces)
        try visitor.field("retention", &retention)
        try visitor.field("room", &room)
    }

    package var group: GroupID { 1 }
    package var place: CommandPlace { .keeper(of: lease.key) }
    package var culprit: Culprit { .command(.command, name: "lines of a job's log") }
    package var byteCount: Int { pieces.reduce(0) { $0 + $1.text.utf8.count } }

    package var sizeRefusal: Rejection? {
        let isLong = pieces.contains { $0.text.utf8.count > Self.pieceBytes }
        guard isLong || pieces.count > Self.pieceLimit || byteCount > Self.commandBytes else { return nil }
        return Rejection(
            .invalidArgument,
            "A request takes at most \(Self.pieceLimit) log entries, of \(Self.pieceBytes) bytes each and "
                + "\(Self.commandBytes) in all"
        )
    }

    package func authorize(_ access: Access, in state: any GroupState) throws { try lease.authorize(access, in: state) }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let (job, attempt) = try lease.resolve(in: transaction.state)
        let (instance, processID) = try transaction.state.origin(of: job)
        let rows = transaction.state.rows(JobLogRecord.self)
        let prefix = [IndexValue.key(job.key), .integer(Int64(attempt))]
        var row = try rows.scan(JobLogRecord.byAttempt, prefix, isReversed: true, limit: 1).first ?? .blank
        row.groupBytes = try rows.scan(isReversed: true, limit: 1).first?.groupBytes ?? 0
        (row.jobKey, row.attempt, row.elementID, row.tenantID) = (job.key, attempt, job.elementID, job.tenantID)
        (row.processInstanceKey, row.rootInstanceKey) = (instance.key, instance.rootInstanceKey)
        (row.processID, row.time, row.expiresAt) = (processID, transaction.now, expiry(at: transaction.now))
        for piece in pieces where piece.sequence > row.sequence {
            (row.key, row.sequence) = (transaction.newKey(), piece.sequence)
            (row.stream, row.text) = (piece.stream, piece.text)
            row.attemptBytes += row.size
            row.groupBytes += row.size
            guard row.attemptBytes <= Self.attemptBytes else {
                throw Rejection(.invalidState, "One attempt can log at most \(Self.attemptBytes) bytes")
            }
            try transaction.emit(JobLogAdded(row))
        }
        // Each evicted row frees at least 150 bytes, so the size of a command bounds this loop.
        while let oldest = try rows.scan(limit: 1).first, row.groupBytes - oldest.groupBytes + oldest.size > room {
            try transaction.emit(JobLogDropped(oldest.key))
        }
        return .done
    }

    /// Rounded up, so that rows expire in batches.
    private func expiry(at now: GroupTime) -> GroupTime {
        let step = min(max(retention / 16, 1), 60_000)
        return GroupTime(now.later(by: max(0, retention)).rawValue / step * step).later(by: step)
    }
}
