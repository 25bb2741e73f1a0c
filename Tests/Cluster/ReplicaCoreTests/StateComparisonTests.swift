import Basics
import ProcessEngine
import Records
import Testing

@testable import Comparison

/// A member whose rows are a dictionary, divided into four ranges.
private struct FakeMember {
    var rows: [String: [Int64: String]] = ["job": [:], "variable": [:]]
    var ended = ""
    var isKept = true
    /// The entries at which it shows its state, one after the other; waits when there is none left.
    var indexes: [LogIndex] = [7]
    var readingRounds = 0

    private static func hash(_ text: String) -> StateDigest {
        StateDigest(high: text.utf8.reduce(5_381) { $0 &* 33 &+ UInt64($1) }, low: UInt64(text.utf8.count))
    }

    private func sum(_ table: String, _ range: Int64?) -> PartChecksum {
        (rows[table] ?? [:]).filter { range == nil || $0.key % 4 == range }.reduce(into: PartChecksum()) { part, row in
            let hash = Self.hash("\(row.key)=\(row.value)")
            part.rows += 1
            part.sum = StateDigest(high: part.sum.high &+ hash.high, low: part.sum.low &+ hash.low)
        }
    }

    mutating func answer(_ question: ComparisonQuestion) -> ComparisonAnswer {
        switch question {
        case .prepare, .check, .finish: return .taken
        case .sums:
            if readingRounds > 0 {
                readingRounds -= 1
                return .reading(rows: 10)
            }
            guard let index = indexes.first else { return .waiting }
            if indexes.count > 1 { indexes.removeFirst() }
            let tables = rows.keys.sorted().map { StateChecksums.Table(name: $0, part: sum($0, nil)) }
            return .sums(StateChecksums(index: index, isKept: isKept, ended: Self.hash(ended), tables: tables))
        case .ranges(let table): return .ranges((0..<4).map { sum(table, $0) })
        case .rows(let table, let ranges, let limit):
            let found = (rows[table] ?? [:]).filter { ranges.contains(UInt16($0.key % 4)) }.sorted { $0.key < $1.key }
            let sums = found.prefix(limit).map {
                RowChecksum(key: RowKey([.integer($0.key)]), sum: Self.hash("\($0.key)=\($0.value)"))
            }
            return .rows(sums, isComplete: found.count <= limit)
        case .values(let table, let keys):
            return .values(
                RowValues(
                    columns: ["key", "value"],
                    rows: keys.map { key in
                        guard case .integer(let number) = key.values[0], let text = rows[table]?[number] else {
                            return nil
                        }
                        return [
                            FieldValue(text: "\(number)", sum: Self.hash("\(number)")),
                            FieldValue(text: text, sum: Self.hash(text)),
                        ]
                    }
                )
            )
        }
    }
}

@Suite struct StateComparisonTests {
    /// Runs a comparison to its end.
    private func run(
        _ members: [FakeMember],
        voters: Int? = nil,
        limits: StateComparison.Limits = .init()
    ) throws -> ComparisonResult {
        var members = members
        var comparison = StateComparison(
            nodes: members.indices.map { UInt64($0) + 1 },
            voters: voters ?? members.count,
            limits: limits
        )
        for _ in 0..<10_000 {
            if let result = comparison.result { return result }
            comparison.answered(
                comparison.questions.map { ($0.node, members[Int($0.node) - 1].answer($0.question)) }
            )
        }
        return try #require(comparison.result, "it has an end")
    }

    private func member(_ change: (inout FakeMember) -> Void = { _ in }) -> FakeMember {
        var member = FakeMember()
        for key in 0..<Int64(40) {
            member.rows["job"]?[key] = "job \(key)"
            member.rows["variable"]?[key] = "variable \(key)"
        }
        change(&member)
        return member
    }

    @Test func `equal states are the same, and all of them are the majority`() throws {
        let result = try run([member(), member(), member()])

        #expect(result.verdict == .same && result.index == 7)
        #expect(result.majority == [1, 2, 3])
        #expect(result.tables.isEmpty)
    }

    @Test func `the row that differs is found, with its fields and who has what`() throws {
        let result = try run([
            member(), member(),
            member {
                $0.rows["variable"]?[17] = "rotten"
                $0.isKept = false
            },
        ])

        #expect(result.verdict == .different)
        #expect(result.majority == [1, 2])
        #expect(result.members.map(\.isKept) == [true, true, false])
        let field = DifferentField(
            name: "value",
            values: [
                .init(node: 1, text: "variable 17"), .init(node: 2, text: "variable 17"),
                .init(node: 3, text: "rotten"),
            ]
        )
        #expect(
            result.tables == [
                DifferentTable(name: "variable", rows: [DifferentRow(key: "17", missing: [], fields: [field])])
            ]
        )
    }

    @Test func `a row that is missing is shown as others have it`() throws {
        let result = try run([member(), member { $0.rows["job"]?[3] = nil }])

        let row = try #require(result.tables.first?.rows.first)
        #expect(row.missing == [2] && row.key == "3")
        #expect(row.fields.map(\.name) == ["key", "value"])
        #expect(result.majority.isEmpty, "one of two is no majority")
    }

    @Test func `a majority is one of all voters, also of those that are not compared`() throws {
        #expect(try run([member(), member()], voters: 5).majority.isEmpty)
        #expect(try run([member(), member()], voters: 3).majority == [1, 2])
    }

    @Test func `many differences are bounded, and the rest is counted`() throws {
        var limits = StateComparison.Limits()
        limits.shownRows = 5
        limits.listedRows = 20
        let result = try run(
            [member(), member { for key in 0..<Int64(40) { $0.rows["job"]?[key] = "rotten" } }],
            limits: limits
        )

        let table = try #require(result.tables.first)
        #expect(table.rows.count == 5 && table.moreRows == 15 && table.openRanges == 2)
    }

    @Test func `where a list is cut, nothing is shown as different that is not`() throws {
        var limits = StateComparison.Limits()
        limits.listedRows = 5
        let result = try run([member(), member { $0.rows["job"]?[4] = nil }], limits: limits)

        let table = try #require(result.tables.first)
        #expect(table.rows.map(\.key) == ["4"], "each list ends at another row")
        #expect(table.openRanges == 1 && table.moreRows == 0)
    }

    @Test func `members that looked at different entries look again`() throws {
        let result = try run([member { $0.indexes = [5, 9] }, member { $0.indexes = [9] }])

        #expect(result.verdict == .same && result.index == 9)
    }

    @Test func `members that never look at the same entry are not compared`() throws {
        let result = try run([member { $0.indexes = [5] }, member { $0.indexes = [9] }])

        guard case .incomparable(let reason) = result.verdict else {
            Issue.record("Expected no comparison, but got \(result.verdict)")
            return
        }
        #expect(reason.contains("same entry"))
    }

    @Test func `who stands still is left out, and the others are compared all the same`() throws {
        let result = try run([member(), member { $0.indexes = [] }, member { $0.rows["job"]?[1] = "rotten" }])

        #expect(result.verdict == .different)
        #expect(result.members[1].absence != nil)
        #expect(result.tables.first?.rows.first?.key == "1")
    }

    @Test func `one that fails leaves nothing to compare among two`() throws {
        var comparison = StateComparison(nodes: [1, 2], voters: 2)
        comparison.answered([(1, .taken), (2, .failed("it is away"))])

        #expect(comparison.result?.verdict == .incomparable(reason: "node 2: it is away"))
        #expect(comparison.questions.isEmpty)
    }

    @Test func `reading goes on over many rounds, and what is on its way is told`() throws {
        var comparison = StateComparison(nodes: [1, 2], voters: 2)
        comparison.answered([(1, .taken), (2, .taken)])
        comparison.answered([(1, .taken), (2, .taken)])
        comparison.answered([(1, .reading(rows: 1_000)), (2, .waiting)])

        #expect(comparison.progress.rows == 1_000)
        #expect(comparison.isWaiting)
        #expect(comparison.questions.map(\.question) == [.sums, .sums])
        #expect(try run([member { $0.readingRounds = 30 }, member()]).verdict == .same)
    }

    @Test func `ended instances are compared as a whole`() throws {
        let result = try run([member(), member { $0.ended = "other" }])

        #expect(result.verdict == .different && result.isEndedDifferent && result.tables.isEmpty)
    }

    @Test func `questions and answers survive their encoding, and damaged bytes are refused`() throws {
        let questions: [ComparisonQuestion] = [
            .prepare, .check, .sums, .ranges(table: "job"), .rows(table: "job", ranges: [0, 1_023], limit: 9),
            .values(table: "job", keys: [RowKey([.integer(-4), .text("ü"), .bytes([0, 255]), .null, .real(0.5)])]),
            .finish,
        ]
        let digest = StateDigest(high: 1, low: .max)
        let answers: [ComparisonAnswer] = [
            .taken, .waiting, .reading(rows: 7), .ranges([PartChecksum(rows: 3, sum: digest)]), .failed("no"),
            .sums(
                StateChecksums(
                    index: 4,
                    isKept: false,
                    ended: digest,
                    tables: [.init(name: "job", part: PartChecksum())]
                )
            ),
            .rows([RowChecksum(key: RowKey([.integer(1)]), sum: digest)], isComplete: false),
            .values(RowValues(columns: ["a"], rows: [nil, [FieldValue(text: "x", sum: digest)]])),
        ]
        for question in questions { try expectRoundTrip(question) }
        for answer in answers { try expectRoundTrip(answer) }
    }

    private func expectRoundTrip<Value: BinaryCodable & Equatable>(_ value: Value) throws {
        var writer = ByteWriter()
        value.write(to: &writer)
        var reader = ByteReader(writer.bytes)
        #expect(try Value(from: &reader) == value)
        for end in 0..<writer.bytes.count {
            var short = ByteReader(Array(writer.bytes[..<end]))
            #expect(throws: DecodingFailure.self) { try Value(from: &short) }
        }
    }
}
