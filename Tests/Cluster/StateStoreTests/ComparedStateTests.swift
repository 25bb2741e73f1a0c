import Basics
import Comparison
import Foundation
import ProcessEngine
import SQLite
import TestCatalogue
import Testing
import Tiers

@testable import StateStore

/// What a state says of itself while states are compared.
@Suite struct ComparedStateTests {
    private func withFolders(_ body: (SQLiteState, SQLiteState) throws -> Void) throws {
        let base = FileManager.default.temporaryDirectory.appending(path: "compared-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: base) }
        let states = try ["a", "b"].map { name in
            let folder = base.appending(path: name)
            try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
            let state = try SQLiteState(folder: folder.path)
            try state.begin()
            try fillEverything(state)
            try state.commit(Sample.position(1))
            return state
        }
        try body(states[0], states[1])
    }

    private func compared(_ state: SQLiteState) throws -> ComparedState {
        try ComparedState(try #require(state.file))
    }

    private func ask(_ state: ComparedState, _ question: ComparisonQuestion) throws -> ComparisonAnswer {
        for _ in 0..<10_000 {
            // No time at all: it goes on in steps.
            let answer = try state.answer(question, until: .now)
            if case .reading = answer { continue }
            return answer
        }
        throw StateStoreError(.invalidRow, "it has no end")
    }

    private func sums(_ state: ComparedState) throws -> StateChecksums {
        guard case .sums(let sums) = try ask(state, .sums) else { throw StateStoreError(.invalidRow, "no sums") }
        return sums
    }

    private func texts(_ sql: String, _ database: Database) throws -> [String] {
        let statement = try database.prepare(sql)
        defer { statement.reset() }
        var texts: [String] = []
        while try statement.step() { texts.append(statement.text(0)) }
        return texts
    }

    private func change(_ state: SQLiteState, _ sql: String) throws {
        try state.begin()
        try state.database.execute(sql)
        try state.commit(state.position)
    }

    @Test func `equal states have equal sums that match their digests`() throws {
        try withFolders { left, right in
            let (first, second) = (try sums(compared(left)), try sums(compared(right)))

            #expect(first == second)
            #expect(first.isKept && first.index == left.position.appliedIndex)
            #expect(first.tables.allSatisfy { $0.part.rows > 0 })
        }
    }

    @Test func `what is seen does not change while it is looked at`() throws {
        try withFolders { left, right in
            let seen = try compared(left)
            try change(left, "UPDATE job SET retries = retries + 7")

            #expect(try sums(seen) == sums(compared(right)))
            #expect(try sums(compared(left)) != sums(compared(right)))
        }
    }

    @Test(.long)
    func `every table is narrowed down to the row and the field`() throws {
        for (table, _) in Schema.installed.replicatedTables where table != "membership" {
            try withFolders { left, right in
                let key = try texts(
                    "SELECT group_concat(name) FROM pragma_table_info('\(table)') WHERE pk > 0",
                    left.database
                )[0]
                let fields = "SELECT name FROM pragma_table_info('\(table)') WHERE pk = 0"
                // A row that is all key has no field that could differ.
                guard let column = try texts(fields + " ORDER BY type = 'INTEGER', cid", left.database).last else {
                    return
                }
                let row = "(\(key)) IN (SELECT \(key) FROM \(table) LIMIT 1)"
                let isBytes =
                    try texts(
                        "SELECT type FROM pragma_table_info('\(table)') WHERE name = '\(column)'",
                        left.database
                    ) == ["BLOB"]
                let other = isBytes ? "CAST(\(column) || x'00' AS BLOB)" : "ifnull(\(column), 0) + 1000003"
                try change(right, "UPDATE \(table) SET \(column) = \(other) WHERE \(row)")
                try expectOneDifference(table, column, try compared(left), try compared(right))
            }
        }
    }

    /// Asks as a comparison does.
    private func expectOneDifference(
        _ table: String,
        _ column: String,
        _ left: ComparedState,
        _ right: ComparedState
    ) throws {
        var comparison = StateComparison(nodes: [1, 2], voters: 2)
        for _ in 0..<10_000 where comparison.result == nil {
            comparison.answered(
                try comparison.questions.map { ($0.node, try ask($0.node == 1 ? left : right, $0.question)) }
            )
        }
        let result = try #require(comparison.result)
        #expect(result.verdict == .different, "\(table)")
        #expect(result.tables.map(\.name) == [table] || result.isEndedDifferent, "\(table): \(result)")
        guard let row = result.tables.first?.rows.first else { return }
        #expect(result.tables[0].rows.count == 1, "\(table)")
        #expect(row.missing.isEmpty && row.fields.map(\.name) == [column], "\(table): \(row)")
    }

    @Test func `rows that were changed from outside do not match what the state has kept of them`() throws {
        try withFolders { left, _ in
            let path = try #require(left.file).path
            let outside = try Database(path: path, options: DatabaseOptions(journal: .wal))
            try outside.execute("UPDATE job SET retries = retries + 7")

            let found = try sums(compared(left))
            #expect(!found.isKept)
        }
    }

    @Test func `it does not matter which ended instances have left for the history`() throws {
        try withFolders { left, right in
            for state in [left, right] {
                try state.begin()
                try state.insert(Sample.instance(9_100))
                try state.endProcessInstance(Sample.key(9_100), state: .completed, at: 99)
                try state.commit(state.position)
            }
            let keys = try left.finishedInstances(limit: 1_000)
            try #require(!keys.isEmpty)
            try left.begin()
            try left.removeArchived(instances: keys)
            try left.commit(left.position)

            #expect(try sums(compared(left)) == sums(compared(right)))
        }
    }

    @Test func `a table that it does not have is refused`() throws {
        try withFolders { left, _ in
            let seen = try compared(left)
            _ = try sums(seen)
            for question: ComparisonQuestion in [
                .ranges(table: "x"), .rows(table: "x; DROP TABLE job", ranges: [1], limit: 1),
                .values(table: "sqlite_schema", keys: []),
            ] {
                guard case .failed = try ask(seen, question) else {
                    Issue.record("Expected \(question) to be refused")
                    continue
                }
            }
        }
    }
}
