/// What the source remembers of a sync in the mode `changes`.
///
/// A batch sets `begun`, commits in the target, and then sets `finished`. So the target's number is always between the
/// two, unless one of the databases has been restored from a backup.
struct SourceState {
    static let table = TableName(name: "thalweg_sync_source")

    var begun: Int64
    var finished: Int64
    /// The links of the rows that the batch `begun` has written to the source, in case the target's commit fails.
    var journal: [Link]

    static func create(_ owner: String, _ session: any DatabaseSession) throws {
        let dialect = session.dialect
        try session.ensureTable(
            table,
            columns: """
                name \(dialect.keyType(length: 200)) not null primary key, begun bigint not null default 0, \
                finished bigint not null default 0, journal \(dialect.textType)
                """
        )
        try session.ensureRow(owner, in: table)
    }

    /// - Parameter locks: waits for an earlier batch whose commit is still in progress.
    init(_ owner: String, locks: Bool, _ session: any DatabaseSession) throws {
        if locks { try session.execute("update \(Self.table) set begun = begun where name = \(.text(owner))") }
        let query: SQL = "select begun, finished, journal from \(Self.table) where name = \(.text(owner))"
        let row = try session.rows(query).first ?? [.null, .null, .null]
        (begun, finished) = (row[0].integer ?? 0, row[1].integer ?? 0)
        journal = try row[2].text.map { try Stored.value($0) } ?? []
    }

    static func begin(_ batch: Int64, journal: [Link], _ owner: String, _ session: any DatabaseSession) throws {
        let text: SQLValue = journal.isEmpty ? .null : .text(try Stored.text(journal))
        try session.execute(
            """
            update \(table) set begun = \(.integer(batch)), journal = \(text) \
            where name = \(.text(owner)) and begun < \(.integer(batch))
            """
        )
    }

    static func finish(_ batch: Int64, _ owner: String, _ session: any DatabaseSession) throws {
        let number = SQLValue.integer(batch)
        try session.execute(
            """
            update \(table) set finished = \(number), journal = case when begun > \(number) then journal end \
            where name = \(.text(owner)) and finished < \(number)
            """
        )
    }
}
