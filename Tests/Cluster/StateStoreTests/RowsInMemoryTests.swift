import Basics
import Dispatch
import PlainState
import Records
import SQLite
import SimulatedDisk
import TestCatalogue
import Testing
import Tiers

@testable import ProcessEngine
@testable import StateStore

/// Rows in memory over those of SQLite are one state: every answer is that of a plain one, whatever is committed, taken
/// back or lost in between.
@Suite struct RowsInMemoryTests {
    @Test(arguments: Tier.seeds(4, of: 1...24))
    func `a state says what a plain one says, at every step`(seed: UInt64) throws {
        var world = try World(seed: seed)
        for _ in 0..<40 { try world.step() }
    }

    @Test func `what came and went between two saves is never written`() throws {
        let state = try SQLiteState.inMemory()
        try state.begin()
        try state.insert(Sample.instance(100))
        try state.commit(Sample.position(1))
        let before = try #require(try state.database.int64("SELECT total_changes()"))

        try state.begin()
        for counter in 200...300 as ClosedRange<Int64> {
            try state.insert(Sample.job(counter))
            try state.setJobActivated(Sample.key(counter), worker: "w", deadline: 5, at: 4)
            try state.rows(JobRecord.self).remove(Sample.key(counter))
        }
        try state.insert(Sample.job(400))
        try state.commit(Sample.position(2))

        #expect(try state.database.int64("SELECT total_changes()") == before + 2, "a job, and the position")
    }

    @Test func `whoever takes the first rows again and again does not pass over those that are taken`() throws {
        // given
        let state = try SQLiteState.inMemory()
        try state.begin()
        for counter in 1...4_000 as ClosedRange<Int64> { try state.insert(Sample.job(counter)) }
        try state.commit(Sample.position(1))

        // when
        var taken: [Key] = []
        for _ in 0..<100 {
            try state.begin()
            let jobs = try state.activatableJobs(type: "ship", tenantIDs: ["tenant-a"], limit: 40)
            for job in jobs { try state.setJobActivated(job.key, worker: "w", deadline: 5, at: 4) }
            state.keep()
            taken += jobs.map(\.key)
        }

        // then
        #expect(taken == (1...4_000).map { Sample.key($0) })
        #expect(!state.needsSaving, "a scan passed over so many rows that the state is to be saved")
        #expect(try state.activatableJobs(type: "ship", tenantIDs: ["tenant-a"], limit: 40).isEmpty)
    }

    @Test func `memory is bounded: what is too much is refused until something is saved`() throws {
        try withFolder { folder in
            let options = StateOptions(unsavedBytes: 100_000, unsavedLimit: 200_000)
            let state = try SQLiteState(folder: folder, options: options)
            var taken: Int64 = 0
            func fill() throws {
                while true {
                    try state.begin()
                    try state.insert(Sample.variable(taken + 1, instance: 1, name: "v\(taken)"))
                    state.keep()
                    taken += 1
                }
            }

            let error = try #require(throws: StateStoreError.self) { try fill() }

            #expect(error.code == .full && error.isOutOfSpace && state.needsSaving)
            let first = taken
            #expect(first > 100 && first < 2_000)
            let found = try state.variables(scope: Sample.key(1), processInstance: Sample.key(1))
            #expect(found.count == Int(first))
            try state.commit(Sample.position(1))
            #expect(!state.needsSaving)
            #expect(throws: StateStoreError.self) { try fill() }
            #expect(taken > first)
        }
    }

    @Test func `a save that fails at any of its writes loses nothing, and the next one succeeds`() throws {
        var failures = 0
        for writes in 0..<1_000 {
            // given: rows that are being saved, and a change on top of them
            let disk = SimulatedDisk()
            let state = try SQLiteState(folder: "state", options: StateOptions(vfs: disk.name))
            try state.begin()
            for counter in 1...100 as ClosedRange<Int64> { try state.insert(Sample.job(counter)) }
            try state.beginSaving(Sample.position(1))
            try state.begin()
            try state.setJobActivated(Sample.key(7), worker: "w", deadline: 5, at: 4)
            state.keep()
            let digest = state.digest

            // when
            disk.fail(.write, with: .full, after: writes)
            if (try? state.endSaving()) != nil { break }
            failures += 1
            disk.heal()

            // then
            #expect(state.digest == digest && state.position.appliedIndex == .zero)
            try state.commit(Sample.position(2))
            #expect(try SQLiteState.recomputeDigest(state.database) == digest)
        }
        #expect(failures > 1 && failures < 1_000)
    }

    @Test func `a power cut at any step of a save leaves the state before it or behind it`() throws {
        // given: a saved row, rows that are being saved, and a change on top of them
        let disk = SimulatedDisk()
        let state = try SQLiteState(folder: "state", options: StateOptions(vfs: disk.name))
        try state.begin()
        try state.insert(Sample.job(1))
        state.requestDurableCommit()
        try state.commit(Sample.position(1))
        let before = state.digest
        try state.begin()
        for counter in 2...20 as ClosedRange<Int64> { try state.insert(Sample.job(counter)) }
        let behind = state.digest

        // when
        disk.startRecording()
        state.requestDurableCommit()
        try state.beginSaving(Sample.position(2))
        try state.begin()
        try state.setJobActivated(Sample.key(7), worker: "w", deadline: 5, at: 4)
        state.keep()
        try state.endSaving()

        // then
        let recording = try #require(disk.recording)
        #expect(recording.operations.count > 2)
        try recording.forEachStep { done, image in
            let losses: [DiskImage.Loss] = [.losesAll, .losesNothing, .random(seed: UInt64(done))]
            for loss in losses {
                let restarted = SimulatedDisk(image.afterPowerCut(loss))
                let found = try SQLiteState(folder: "state", options: StateOptions(vfs: restarted.name))
                let isSaved = found.position.appliedIndex == LogIndex(2)
                let rows = try SQLiteState.recomputeDigest(found.database)
                #expect(rows == (isSaved ? behind : before) && found.digest == rows, "step \(done), \(loss)")
                #expect(isSaved || done < recording.operations.count, "\(loss)")
            }
        }
    }

    @Test func `rows that swap what only one may have are stored`() throws {
        let state = try openState()
        try state.insert(Sample.variable(1, instance: 1, name: "a"))
        try state.insert(Sample.variable(2, instance: 1, name: "b"))
        try state.commit(Sample.position(1))
        let variables = state.rows(VariableRecord.self)

        try state.begin()
        for (key, name) in [(1, "c"), (2, "a"), (1, "b")] as [(Int64, String)] {
            try variables.update(Sample.key(key)) { $0.name = name }
        }
        let digest = state.digest
        try state.commit(Sample.position(2))

        #expect(try SQLiteState.recomputeDigest(state.database) == digest)
        state.forgetRecentRows()
        let found = try state.variables(scope: Sample.key(1), processInstance: Sample.key(1))
        #expect(found.map(\.key.counter) == [2, 1])
    }
}

/// Both states on a disk that loses power at times.
private struct World {
    private let seed: UInt64
    private var random: SplitMix64
    private var disk: SimulatedDisk
    private var state: SQLiteState
    private let layouts: [String: RowLayout]
    private var plain = PlainState()
    /// What was committed, by index.
    private var commits: [PlainState] = [PlainState()]
    private var steps = 0

    private var comment: Comment { "seed \(seed), step \(steps)" }

    init(seed: UInt64) throws {
        self.seed = seed
        random = SplitMix64(seed: seed)
        disk = SimulatedDisk(seed: seed)
        state = try Self.open(disk)
        layouts = try RowLayout.read(state.database, numbers: Schema.installed.replicatedTables)
    }

    private static func open(_ disk: SimulatedDisk) throws -> SQLiteState {
        try SQLiteState(folder: "state", options: StateOptions(pageBytes: 1024, vfs: disk.name))
    }

    mutating func step() throws {
        steps += 1
        try state.begin()
        try plain.begin()
        for _ in 0..<random.next(below: 5) {
            try runCommand()
            if random.next(below: 2) == 0 { try compare() }
        }
        if random.next(below: 2) == 0 { try openBatches() }
        switch random.next(below: 13) {
        case 0, 1: try rollBack()
        case 8, 9:
            // It stays, and is not saved.
            state.keep()
            plain.keep()
        case 10, 11, 12: try saveBeside()
        case 2: try loseProcess()
        case 3: try losePower()
        case 4: try failToCommit()
        default: try commit()
        }
        try compare()
    }

    /// Batches over the first one, which are kept from the oldest on, and taken back from the newest on.
    private mutating func openBatches() throws {
        var count = 1
        for _ in 0..<random.next(below: 8) {
            switch random.next(below: 4) {
            case 0 where count > 1:
                count -= 1
                state.keep()
                plain.keep()
            case 1 where count > 1:
                count = 1 + random.next(below: count)
                try state.rollback(to: count)
                try plain.rollback(to: count)
            default:
                count += 1
                try state.beginNext()
                try plain.beginNext()
            }
            try runCommand()
            try compare()
        }
    }

    /// A command changes some rows, and is taken back at times.
    private mutating func runCommand() throws {
        try state.setSavepoint()
        try plain.setSavepoint()
        for _ in 0..<random.next(below: 12) { try random.pick(randomRows).change(state, plain, &random) }
        if random.next(below: 4) == 0 {
            try state.rollBackToSavepoint()
            try plain.rollBackToSavepoint()
        } else {
            try state.releaseSavepoint()
            try plain.releaseSavepoint()
        }
    }

    private func rollBack() throws {
        try state.rollback()
        try plain.rollback()
    }

    private mutating func commit() throws {
        let position = StatePosition(appliedIndex: LogIndex(UInt64(commits.count)))
        let digest = state.digest
        if random.next(below: 3) == 0 { state.requestDurableCommit() }
        try state.commit(position)
        try plain.commit(position)
        commits.append(PlainState(committedBy: plain))
        #expect(state.digest == digest && state.savedDigest == digest, comment)
        #expect(try SQLiteState.recomputeDigest(state.database) == digest, comment)
        try state.checkpointIfNeeded()
    }

    /// A commit that finds no space leaves everything as it was, and may be tried again.
    private mutating func failToCommit() throws {
        disk.fail(.write, with: .full)
        let (state, before) = (state, state.digest)
        let position = StatePosition(appliedIndex: LogIndex(UInt64(commits.count)))
        let failure = #expect(throws: SQLiteError.self, comment) { try state.commit(position) }
        #expect(failure?.isDiskFull ?? false, comment)
        disk.heal()
        // What was to be saved stays, though it is not.
        try plain.beginSaving(position)
        plain.giveUpSaving()
        #expect(state.digest == before && state.position == plain.position, comment)
        try compare()
        if random.next(below: 2) == 0 { try commit() } else { try rollBack() }
    }

    /// More is changed while something is being saved: by another thread, before that or after it.
    private mutating func saveBeside() throws {
        let position = StatePosition(appliedIndex: LogIndex(UInt64(commits.count)))
        try state.beginSaving(position)
        try plain.beginSaving(position)
        let isFull = random.next(below: 3) == 0
        if isFull { disk.fail(.write, with: .full) }
        if let saving = state.saving {
            switch random.next(below: 3) {
            case 0: saving.run()
            case 1: DispatchQueue.global().async { saving.run() }
            default: break
            }
        }
        for _ in 0..<random.next(below: 4) {
            try runCommand()
            try compare()
        }
        let state = state
        if isFull {
            #expect(throws: SQLiteError.self, comment) { try state.endSaving() }
            disk.heal()
            plain.giveUpSaving()
        } else {
            try state.endSaving()
            try plain.endSaving()
            commits.append(PlainState(committedBy: plain))
            #expect(try SQLiteState.recomputeDigest(state.database) == state.savedDigest, comment)
        }
        #expect(state.position == plain.position, comment)
        try compare()
        if random.next(below: 2) == 0 { try rollBack() }
    }

    private mutating func loseProcess() throws {
        // Nobody has the files open when they are found again.
        state = try SQLiteState.inMemory()
        state = try Self.open(disk)
        plain = PlainState(committedBy: plain)
    }

    /// The newest commits may be gone, and none before them.
    private mutating func losePower() throws {
        disk = SimulatedDisk(disk.afterPowerCut(.random(seed: random.next())), seed: seed)
        let durable = state.durableAppliedIndex
        state = try Self.open(disk)
        let index = state.position.appliedIndex
        #expect(index >= durable && index <= plain.position.appliedIndex, comment)
        commits.removeSubrange((Int(index.rawValue) + 1)...)
        plain = PlainState(committedBy: commits[Int(index.rawValue)])
    }

    private mutating func compare() throws {
        for rows in randomRows { try rows.compare(state, plain, &random, comment) }
        #expect(try state.digest == digest(), comment)
    }

    /// What the rows of the plain state come to.
    private func digest() throws -> StateDigest {
        var sum = ContentHash()
        func add<Element: Record>(_ type: Element.Type) throws {
            let layout = try #require(layouts[Element.table.name])
            for var row in try plain.rows(type).scan(limit: .max) {
                var summer = RecordHasher(layout, row.id)
                row.fields(&summer)
                sum = sum + summer.finish()
            }
        }
        for record in Schema.installed.records { try add(record) }
        return StateDigest(ContentTracker.Content(rows: sum))
    }
}
