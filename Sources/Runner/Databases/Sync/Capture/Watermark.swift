import JobKit

/// Where the next run starts to read a table in the mode `watermark`.
///
/// The highest value that a run sees is not a safe start, because a transaction that is still open can commit a lower
/// one. It is only a candidate, and becomes safe with a run that starts after every such transaction has ended.
struct Watermark: Codable, Equatable {
    private struct Candidate: Codable, Equatable {
        let value: Key
        /// By `Clock`.
        let seenAt: Int64
        let openTransactions: Set<String>
    }

    private struct Newest: Codable, Equatable {
        let value: Key
        let key: Key
    }

    private static let prepared = "prepared"

    /// All rows with lower values have been copied. Nil if the whole table must be read.
    private var safe: Key?
    private var candidate: Candidate?
    /// If this row is gone or older, the source may have been restored from a backup.
    private var newest: Newest?

    /// Call it before reading the table.
    ///
    /// - Returns: the lowest value to read, and what to store once all those rows have been copied.
    func advanced(_ end: Endpoint, _ column: Column, lag: Duration, in session: any DatabaseSession) throws
        -> (start: Key?, next: Watermark)
    {
        var next = self
        if let newest, try !Self.exists(newest, end, column, session) {
            session.attempt.note("The newest row of the last run is gone or older, so all rows are compared.")
            next = Watermark()
        }
        let start = next.safe
        next.newest = try Self.newest(end, column, session)
        let (open, now) = (try Self.openTransactions(session), Clock.now)
        func promote() {
            guard let candidate = next.candidate, .milliseconds(now - candidate.seenAt) >= lag,
                open.isDisjoint(with: candidate.openTransactions), !open.contains(Self.prepared)
            else { return }
            (next.safe, next.candidate) = (candidate.value, nil)
        }
        promote()
        if next.candidate == nil, let newest = next.newest {
            next.candidate = Candidate(value: newest.value, seenAt: now, openTransactions: open)
            promote()
        }
        return (start, next)
    }

    /// Rows without a value are always read.
    static func filter(from start: Key, _ column: Column) -> SQL {
        let isNew = isAtLeast(start, column)
        return column.description.isNullable ? "\(isNew) or \(name: column.name) is null" : isNew
    }

    private static func isAtLeast(_ value: Key, _ column: Column) -> SQL {
        "\(name: column.name) >= \(column.parameter(value.values.first ?? .null))"
    }

    private static func exists(_ row: Newest, _ end: Endpoint, _ column: Column, _ session: any DatabaseSession) throws
        -> Bool
    {
        let condition: SQL = "\(Endpoint.condition(for: row.key, end.key)) and \(isAtLeast(row.value, column))"
        return try !session.rows("select 1 from \(end.table.name) where \(condition)").isEmpty
    }

    private static func newest(_ end: Endpoint, _ column: Column, _ session: any DatabaseSession) throws -> Newest? {
        // One row with a date in the future would hide all changes until then.
        let now = column.description.localized(.timestamp(Clock.text(Clock.now + 1_000)), from: .utc)
        let condition: SQL =
            switch column.kind {
            case .timestamp, .zonedTimestamp: "<= \(column.parameter(now))"
            case .date: "<= \(column.parameter(.date(String((now.text ?? "").prefix(10)))))"
            default: "is not null"
            }
        let rows = try session.rows(
            """
            select \(name: column.name), \(names: end.key.names) from \(end.table.name) \
            where \(name: column.name) \(condition) order by 1 desc \(session.dialect.limit(1))
            """
        )
        return rows.first.map { Newest(value: [column].key($0), key: end.key.key($0.dropFirst())) }
    }

    /// Only PostgreSQL shows them to every user. Virtual ids include transactions that have not written yet.
    private static func openTransactions(_ session: any DatabaseSession) throws -> Set<String> {
        guard session.dialect == .postgres else { return [] }
        let rows = try session.rows(
            """
            select l.virtualxid from pg_locks l join pg_stat_activity a on a.pid = l.pid \
            where l.locktype = 'virtualxid' and l.mode = 'ExclusiveLock' and a.datname = current_database() \
            and a.usesysid is not null and a.pid <> pg_backend_pid() \
            union all select '\(raw: prepared)' from pg_prepared_xacts where database = current_database()
            """
        )
        return Set(rows.compactMap { $0[0].text })
    }
}
