import Basics
import ProcessEngine
import Records
import SQLite
import TestCatalogue
import Testing

@testable import StateStore

/// A state with a history, and an instance that has ended since the last save.
private struct Fixture {
    let folder: String
    let state: SQLiteState
    let history: HistoryFolder
    let archiver: HistoryArchiver
    let pool: ReaderPool

    init(_ folder: String, packedFrom: Int = 1) throws {
        self.folder = folder
        state = try SQLiteState(folder: folder)
        let live = try #require(state.file)
        history = try HistoryFolder(path: "\(folder)/history", group: 1)
        archiver = try HistoryArchiver(live: live, folder: history, retention: .seconds(80), packedFrom: packedFrom)
        pool = ReaderPool(live: live, history: history)
        guard try state.rows(DefinitionRecord.self).get(Sample.key(1)) == nil else { return }
        try state.begin()
        try state.insert(Sample.definition(1))
        try state.commit(Sample.position(1))
    }

    /// Begins and ends an instance in a batch of its own.
    func run(_ counter: Int64, child: Int64? = nil, isAwaited: Bool = false) throws {
        try state.begin()
        var instance = Sample.instance(counter)
        if !isAwaited { instance.awaitingRequest = nil }
        try state.insert(instance)
        if let child { try state.insert(Sample.instance(child, root: counter, parent: counter)) }
        try state.insert(Sample.element(counter + 1, instance: counter, scope: counter, state: .completed))
        try state.insert(Sample.variable(counter + 2, instance: counter, name: "a"))
        try state.insert(Sample.job(counter + 3, instance: counter))
        try state.insert(Sample.timer(counter + 4, dueAt: 1, element: counter + 1))
        try state.endProcessInstance(Sample.key(counter), state: .completed, at: 9)
        state.keep()
    }

    func shown() throws -> [Int] {
        let views = [View.processInstance, .elementInstance, .variable, .job]
        return try views.map { try pool.search(SearchRequest(view: $0, limit: 100)).rows.count }
    }

    func saved(_ table: String) throws -> Int64? { try state.openReader().int64("SELECT count(*) FROM \(table)") }
}

@Suite struct EndedInstancesTests {
    @Test(arguments: [1, 100])
    func `an instance that comes and goes between two saves is written to the history alone`(packedFrom: Int) throws {
        try withFolder { folder in
            let fixture = try Fixture(folder, packedFrom: packedFrom)
            let state = fixture.state
            try fixture.run(100)
            try fixture.run(200)
            let digest = state.digest

            // when
            let ended = try #require(try state.takeEnded(limit: 9, at: 3))
            let again = try state.takeEnded(limit: 9, at: 3)
            let moved = try fixture.archiver.add([ended], now: 0)
            let left = try state.forgetEnded(moved)

            // then: nothing of it is anywhere but in the history, and all members still agree
            #expect(ended.keys == [Sample.key(100), Sample.key(200)] && again == nil)
            #expect(moved == ended.keys && left.isEmpty)
            #expect(try state.processInstance(Sample.key(100)) == nil)
            #expect(try state.rows(TimerRecord.self).get(Sample.key(104)) == nil)
            #expect(state.digest == digest)
            try state.commit(Sample.position(3))
            #expect(state.digest == digest && state.savedDigest == digest)
            #expect(try SQLiteState.recomputeDigest(state.openReader()) == digest)
            #expect(try fixture.saved("process_instance") == 0 && fixture.saved("timer") == 0)
            #expect(try fixture.shown() == [2, 2, 2, 2])
        }
    }

    @Test func `a reader frees the packs of a partition that is dropped, and keeps the others`() throws {
        try withFolder { folder in
            let fixture = try Fixture(folder)
            let reader = try StateReader(live: try #require(fixture.state.file), history: fixture.history)
            var cached: [Int] = []
            for (counter, now) in [(100, 0), (200, 50_000)] as [(Int64, GroupTime)] {
                try fixture.run(counter)
                let ended = try #require(try fixture.state.takeEnded(limit: 9, at: 3))
                _ = try fixture.state.forgetEnded(try fixture.archiver.add([ended], now: now))
                let row = try reader.query(until: .now + .seconds(600), QueryEffort()) {
                    try reader.row(.processInstance, Sample.key(counter))
                }
                #expect(row != nil)
                cached.append(reader.packs.byteCount)
            }

            // when
            let dropped = try fixture.archiver.dropExpired(now: 100_000, readers: nil)
            reader.releaseDroppedPartitions()

            // then
            #expect(dropped.count == 1 && 0 < cached[0] && cached[0] < cached[1])
            #expect(reader.packs.byteCount == cached[1] - cached[0])
        }
    }

    @Test func `members that save at other times have the same digest`() throws {
        try withFolder { folder in
            let fixture = try Fixture(folder)
            try fixture.run(100)
            let ended = try #require(try fixture.state.takeEnded(limit: 9, at: 3))
            _ = try fixture.state.forgetEnded(ended.keys)
            try withFolder { other in
                let slow = try Fixture(other)
                try slow.run(100)
                try slow.state.commit(Sample.position(3))
                try slow.state.removeArchived(instances: ended.keys)
                try slow.state.commit(Sample.position(3))

                #expect(try slow.saved("process_instance") == 0)
                #expect(slow.state.digest == fixture.state.digest)
            }
        }
    }

    @Test func `what is saved on its way leaves with the next save, and is in the history once`() throws {
        try withFolder { folder in
            let fixture = try Fixture(folder)
            let state = fixture.state
            try fixture.run(100)
            let ended = try #require(try state.takeEnded(limit: 9, at: 3))
            try state.commit(Sample.position(3))
            let moved = try fixture.archiver.add([ended], now: 0)

            // when: a new partition of the history has begun
            let left = try state.forgetEnded(moved)
            let again = try fixture.archiver.archive(limit: 9, now: 11_000)
            try state.removeArchived(instances: left)
            try state.commit(Sample.position(4))

            // then
            #expect(left == ended.keys && again.isEmpty)
            #expect(try fixture.saved("process_instance") == 0)
            #expect(try fixture.shown() == [1, 1, 1, 1])
        }
    }

    @Test func `what an open batch has changed stays until that is certain`() throws {
        try withFolder { folder in
            let fixture = try Fixture(folder)
            let state = fixture.state
            try fixture.run(100)
            let ended = try #require(try state.takeEnded(limit: 9, at: 3))

            // when
            try state.begin()
            _ = try state.rows(JobRecord.self).update(Sample.key(103)) { $0.worker = "another" }
            let left = try state.forgetEnded(ended.keys)
            try state.rollback()

            // then
            #expect(left == ended.keys)
            #expect(try state.rows(JobRecord.self).get(Sample.key(103))?.worker == "worker-1")
        }
    }

    @Test func `an end that is taken back is none`() throws {
        try withFolder { folder in
            let fixture = try Fixture(folder)
            let state = fixture.state
            try state.begin()
            var instance = Sample.instance(100)
            instance.awaitingRequest = nil
            try state.insert(instance)
            try state.beginNext()
            try state.endProcessInstance(Sample.key(100), state: .completed, at: 9)
            state.keep()
            #expect(try state.takeEnded(limit: 9, at: 3) == nil)

            try state.rollback()
            state.keep()
            #expect(try state.takeEnded(limit: 9, at: 3) == nil)
            #expect(try state.processInstance(Sample.key(100))?.state == .active)
        }
    }

    @Test func `instances with called ones, and those whose result may be asked for again, take the longer way`() throws
    {
        try withFolder { folder in
            let fixture = try Fixture(folder)
            try fixture.run(100, child: 150)
            try fixture.run(200, isAwaited: true)

            #expect(try fixture.state.takeEnded(limit: 9, at: 3) == nil)

            try fixture.state.commit(Sample.position(3))
            #expect(try fixture.state.finishedInstances(limit: 9) == [Sample.key(100), Sample.key(200)])
        }
    }

    @Test func `after a crash nothing is in the history twice`() throws {
        try withFolder { folder in
            // given: the history has an instance of which the state knows nothing
            try {
                let fixture = try Fixture(folder)
                try fixture.run(100)
                let ended = try #require(try fixture.state.takeEnded(limit: 9, at: 3))
                #expect(try fixture.archiver.add([ended], now: 0) == ended.keys)
                fixture.pool.close()
            }()

            // when: the log brings it back
            let fixture = try Fixture(folder)
            let state = fixture.state
            try fixture.run(100)
            let ended = try #require(try state.takeEnded(limit: 9, at: 3))
            let early = try fixture.archiver.add([ended], now: 11_000)
            try state.commit(Sample.position(3))
            let late = try fixture.archiver.add([ended], now: 11_000)
            let known = try fixture.archiver.archive(limit: 9, now: 11_000)

            // then
            #expect(early.isEmpty && late.isEmpty && known == ended.keys)
            try state.removeArchived(instances: known)
            try state.commit(Sample.position(4))
            #expect(try fixture.shown() == [1, 1, 1, 1])
        }
    }
}
