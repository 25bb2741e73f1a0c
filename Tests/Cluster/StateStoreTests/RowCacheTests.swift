import Basics
import ProcessEngine
import Records
import TestCatalogue
import Testing

@testable import StateStore

/// What is remembered of rows is what the tables hold, whatever becomes of transactions.
@Suite struct RowCacheTests {
    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `a row by its key is the row of the table, after whatever course`(seed: UInt64) throws {
        let state = try SQLiteState.inMemory()
        var random = SplitMix64(seed: seed)
        for index in 1...40 as ClosedRange<UInt64> {
            try state.begin()
            for _ in 0..<4 {
                try state.setSavepoint()
                for _ in 0..<random.next(below: 20) { try Self.change(state, &random) }
                if random.next(below: 3) == 0 {
                    try state.rollBackToSavepoint()
                } else {
                    try state.releaseSavepoint()
                }
                try Self.compare(state)
            }
            if random.next(below: 4) == 0 { try state.removeArchived(instances: [Key(Int64(random.next(below: 8)))]) }
            try Self.compare(state)
            if random.next(below: 4) == 0 {
                try state.rollback()
            } else {
                try state.commit(StatePosition(appliedIndex: LogIndex(index)))
            }
            try Self.compare(state)
        }
    }

    @Test(arguments: [1, 16, 200])
    func `workers at different places of a saved loop each find their own variables`(workers: Int) throws {
        let (state, items) = (try SQLiteState.inMemory(), 3_200)
        let variables = state.rows(VariableRecord.self)
        func variable(_ item: Int, _ value: Int) -> VariableRecord {
            var row = Sample.variable(Int64(2 * item + 11), instance: 1, name: "item", value: "\(value)")
            row.scopeKey = Sample.key(Int64(2 * item + 10))
            return row
        }
        try state.begin()
        for item in 0..<items { try variables.insert(variable(item, 0)) }
        try state.commit(StatePosition(appliedIndex: 1))

        for round in 1...2 {
            try state.begin()
            for step in 0..<items {
                let item = step % workers * (items / workers) + step / workers
                let expected = variable(item, round - 1)
                let found = try state.variable("item", scope: expected.scopeKey, processInstance: Sample.key(1))
                try #require(found == expected)
                try #require(try variables.update(expected.key) { $0.value = variable(item, round).value })
            }
            try state.commit(StatePosition(appliedIndex: LogIndex(UInt64(1 + round))))
        }
    }

    @Test func `many changes of a row are taken back as one`() throws {
        let state = try SQLiteState.inMemory()
        let jobs = state.rows(JobRecord.self)
        try state.begin()
        for number in 1...5 as ClosedRange<Int64> { try jobs.insert(.make { $0.key = Key(number) }) }
        try state.commit(StatePosition(appliedIndex: 1))

        try state.begin()
        for number in 0..<5_000 as Range<Int32> {
            try jobs.update(Key(Int64(number % 5) + 1)) { $0.retries = number + 1 }
        }
        try state.rollback()

        for number in 1...5 as ClosedRange<Int64> { #expect(try jobs.get(Key(number))?.retries == 0) }
    }

    @Test func `a long row is not remembered, and is changed like any other`() throws {
        var cache = RowCache<JobRecord>()
        let long = JobRecord.make { job in
            job.key = Key(1)
            job.errorMessage = String(repeating: "x", count: 3_000)
        }
        cache.keep(long, bytes: 3_000)
        #expect(cache[Key(1)] == nil)

        let state = try SQLiteState.inMemory()
        let jobs = state.rows(JobRecord.self)
        try state.begin()
        try jobs.insert(long)
        #expect(try jobs.update(Key(1)) { $0.retries = 7 })
        try state.commit(StatePosition(appliedIndex: 1))

        let row = try #require(try jobs.get(Key(1)))
        #expect(row.retries == 7 && row.errorMessage == long.errorMessage)
    }

    private static func compare(_ state: SQLiteState) throws {
        let rows = try state.rows(JobRecord.self).scan(limit: .max)
        let byKey = Dictionary(uniqueKeysWithValues: rows.map { ($0.key, $0) })
        for number in 1...30 as ClosedRange<Int64> {
            #expect(try state.rows(JobRecord.self).get(Key(number)) == byKey[Key(number)])
        }
    }

    private static func change(_ state: SQLiteState, _ random: inout SplitMix64) throws {
        let jobs = state.rows(JobRecord.self)
        let key = Key(Int64(1 + random.next(below: 30)))
        let number = Int32(random.next(below: 5))
        switch random.next(below: 4) {
        case 0: try jobs.remove(key)
        case 1: try jobs.update(key) { $0.retries = number }
        case 2: _ = try jobs.get(key)
        default:
            try jobs.put(
                .make { job in
                    job.key = key
                    job.processInstanceKey = Key(Int64(number))
                    job.errorMessage = number == 0 ? String(repeating: "y", count: 2_500) : nil
                }
            )
        }
    }
}
