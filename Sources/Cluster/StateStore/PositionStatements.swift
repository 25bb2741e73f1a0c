import Basics
import SQLite
import StateMachine

/// Reads and writes the state's position and the two parts of its digest.
struct PositionStatements {
    private let update: Statement
    private let updateProperty: Statement
    private let updateHistoryStep: Statement

    init(_ database: Database) throws {
        update = try database.prepare(
            """
            UPDATE engine_position SET appliedIndex = ?, appliedTerm = ?, time = ?, keyCounter = ?, chain = ?,
            voidedIndex = ?, digestRowsFirst = ?, digestRowsSecond = ?, digestArchivedFirst = ?,
            digestArchivedSecond = ? WHERE id = 1
            """
        )
        updateProperty = try database.prepare(
            "UPDATE store_property SET value = ? WHERE name = 'durableAppliedIndex'"
        )
        updateHistoryStep = try database.prepare("UPDATE store_property SET value = ? WHERE name = 'historyStep'")
    }

    /// - Throws: `StateStoreError` if there is none.
    static func load(_ database: Database) throws -> (StatePosition, ContentTracker.Content) {
        let read = try database.prepare(
            """
            SELECT appliedIndex, appliedTerm, time, keyCounter, chain, voidedIndex, digestRowsFirst, digestRowsSecond,
            digestArchivedFirst, digestArchivedSecond FROM engine_position WHERE id = 1
            """
        )
        let found = try ParameterWriter(read).first { row in
            let position = StatePosition(
                appliedIndex: LogIndex(UInt64(bitPattern: row.int64())),
                appliedTerm: Term(UInt64(bitPattern: row.int64())),
                time: row.groupTime(),
                keyCounter: row.int64(),
                chain: UInt32(truncatingIfNeeded: row.int64()),
                voidedIndex: LogIndex(UInt64(bitPattern: row.int64()))
            )
            return (position, ContentTracker.Content(rows: row.contentHash(), movedOut: row.contentHash()))
        }
        guard let found else { throw missing }
        return found
    }

    /// The applied index that survives a power cut.
    static func loadDurable(_ database: Database) throws -> LogIndex {
        guard let value = try database.int64("SELECT value FROM store_property WHERE name = 'durableAppliedIndex'")
        else { throw missing }
        return LogIndex(UInt64(bitPattern: value))
    }

    /// The step that the history must have reached.
    static func loadHistoryStep(_ database: Database) throws -> Int64 {
        guard let value = try database.int64("SELECT value FROM store_property WHERE name = 'historyStep'")
        else { throw missing }
        return value
    }

    private static var missing: StateStoreError {
        StateStoreError(.invalidRow, "The state is damaged: its position is missing")
    }

    func store(_ position: StatePosition, _ content: ContentTracker.Content) throws {
        var parameters = ParameterWriter(update)
        try parameters.write(Int64(bitPattern: position.appliedIndex.rawValue))
        try parameters.write(Int64(bitPattern: position.appliedTerm.rawValue))
        try parameters.write(position.time)
        try parameters.write(position.keyCounter)
        try parameters.write(Int64(position.chain))
        try parameters.write(Int64(bitPattern: position.voidedIndex.rawValue))
        for hash in [content.rows, content.movedOut] {
            try parameters.write(Int64(bitPattern: hash.first))
            try parameters.write(Int64(bitPattern: hash.second))
        }
        try parameters.run()
    }

    func storeHistoryStep(_ step: Int64) throws {
        var parameters = ParameterWriter(updateHistoryStep)
        try parameters.write(step)
        try parameters.run()
    }

    func storeDurable(_ appliedIndex: LogIndex) throws {
        var parameters = ParameterWriter(updateProperty)
        try parameters.write(Int64(bitPattern: appliedIndex.rawValue))
        try parameters.run()
    }
}

extension RowReader {
    fileprivate mutating func contentHash() -> ContentHash {
        ContentHash(first: UInt64(bitPattern: int64()), second: UInt64(bitPattern: int64()))
    }
}

extension MembershipRecord {
    /// The members as a state's database has them.
    static func load(_ database: Database) throws -> [UInt8] {
        try ParameterWriter(database.prepare("SELECT content FROM membership")).first { $0.bytes() } ?? []
    }
}
