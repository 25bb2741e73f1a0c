import Basics
import ProcessEngine
import Records
import SQLite
import TestCatalogue
import Testing

@testable import StateStore

/// Searches that lay rows in memory over what is saved find just what they find when everything is saved.
@Suite struct UnsavedSearchTests {
    /// A state on which random things happen, with a history.
    private struct World {
        let state: SQLiteState
        let archiver: HistoryArchiver
        let pool: ReaderPool
        var random: SplitMix64
        var counter: Int64 = 10
        var index: UInt64 = 1
        var active: [Int64] = []
        var tasks: [Int64] = []
        /// Off where two worlds must stay alike, although only one of them moves instances to its history.
        var changesEndedTasks = true

        init(_ folder: String, seed: UInt64) throws {
            state = try SQLiteState(folder: folder)
            let live = try #require(state.file)
            let history = try HistoryFolder(path: "\(folder)/history", group: 1)
            archiver = try HistoryArchiver(live: live, folder: history, retention: .seconds(80), packedFrom: 2)
            pool = ReaderPool(live: live, history: history)
            random = SplitMix64(seed: seed)
            try state.begin()
            try state.insert(Sample.definition(1))
            try state.commit(Sample.position(1))
        }

        mutating func save() throws {
            index += 1
            try state.commit(Sample.position(index))
        }

        /// One change of an open batch.
        mutating func change() throws {
            switch random.next(below: 6) {
            case 0, 1:
                counter += 10
                var instance = Sample.instance(counter)
                instance.awaitingRequest = nil
                instance.startedAt = GroupTime(counter / 30)
                instance.businessID = random.pick([nil, "b", "é", "e\u{301}"])
                try state.insert(instance)
                active.append(counter)
            case 2, 3:
                guard let key = active.randomElement(using: &random) else { return }
                counter += 10
                var task = Sample.userTask(counter, instance: key)
                task.assignee = random.pick([nil, "ann", "bob", "aNN", "Anna"])
                try state.insert(task)
                tasks.append(counter)
            case 4:
                guard let key = tasks.randomElement(using: &random) else { return }
                _ = try state.rows(UserTaskRecord.self).update(Sample.key(key)) { $0.state = .completed }
            default:
                guard let key = active.randomElement(using: &random) else { return }
                active.removeAll { $0 == key }
                for task in tasks
                where try state.rows(UserTaskRecord.self).get(Sample.key(task))?.processInstanceKey == Sample.key(key) {
                    _ = try state.rows(UserTaskRecord.self).update(Sample.key(task)) { $0.state = .canceled }
                    if !changesEndedTasks { tasks.removeAll { $0 == task } }
                }
                try state.endProcessInstance(Sample.key(key), state: .completed, at: GroupTime(counter))
            }
        }

        /// What has ended moves to the history, on the short way or the long one.
        mutating func move() throws {
            if random.next(below: 2) == 0 {
                guard let ended = try state.takeEnded(limit: 3, at: LogIndex(index)) else { return }
                let left = try state.forgetEnded(try archiver.add([ended], now: 0))
                if !left.isEmpty { try state.removeArchived(instances: left) }
            } else {
                let moved = try archiver.archive(limit: 3, now: 0)
                if !moved.isEmpty { try state.removeArchived(instances: moved) }
            }
        }

        /// The short way alone, and without a random number.
        func moveFromMemory() throws {
            guard let ended = try state.takeEnded(limit: 3, at: LogIndex(index)) else { return }
            _ = try state.forgetEnded(try archiver.add([ended], now: 0))
        }

        func searchUnsaved(_ request: SearchRequest) throws -> SearchPage? {
            try search(request, over: UnsavedSelection(request).map(pool.sparing).flatMap(state.unsavedRows))
        }

        func search(_ request: SearchRequest, over rows: UnsavedRows?) throws -> SearchPage? {
            guard let rows, let selection = try UnsavedSelection(request) else { return nil }
            return try pool.search(selection, over: rows)
        }

        mutating func request() -> SearchRequest {
            let view = random.pick([View.processInstance, .processInstance, .userTask])
            func field(_ name: String) -> Int { view.position(name) }
            let isTask = view == .userTask
            let words = isTask ? ["CREATED", "COMPLETED", "CANCELED"] : ["ACTIVE", "COMPLETED", "TERMINATED"]
            let text = isTask ? "assignee" : "businessId"
            let date = isTask ? "creationDate" : "startDate"
            let filters: [SearchFilter] = [
                .all([]), .compare(field: field("state"), .equal, values: [.text(random.pick(words))]),
                .compare(field: field("state"), .notIn, values: [.text(random.pick(words)), .text("other")]),
                .compare(field: field(text), .notEqual, values: [.text(random.pick(["b", "é", "e\u{301}", "ann"]))]),
                .compare(field: field(text), .exists, values: [.integer(Int64(random.next(below: 2)))]),
                .compare(field: field(date), .less, values: [.integer(counter / 60)]),
                .all([
                    .compare(field: field("state"), .equal, values: [.text(words[0])]),
                    .compare(field: field(text), .sameName, values: [.text("ann"), .text("é")]),
                ]),
                .any([
                    .compare(field: field(text), .equal, values: [.null]),
                    .compare(field: field(text), .in, values: [.text("é"), .text("bob")]),
                ]),
            ]
            let first = random.pick(filters)
            let sorts: [[SearchSort]] = [
                [], [SearchSort(field: 0, isDescending: true)],
                [SearchSort(field: field(date), isDescending: random.next(below: 2) == 0)],
                [
                    SearchSort(
                        field: field(isTask ? "priority" : "businessId"),
                        isDescending: random.next(below: 2) == 0
                    ),
                    SearchSort(field: field(date), isDescending: false),
                ],
            ]
            return SearchRequest(
                view: view,
                filter: random.next(below: 2) == 0 ? first : .all([first, random.pick(filters)]),
                sort: random.pick(sorts),
                position: .offset(Int(random.next(below: 4))),
                limit: 1 + Int(random.next(below: 12))
            )
        }
    }

    @Test(arguments: 1...12) func `rows in memory over saved ones are found like saved ones`(seed: UInt64) throws {
        try withFolder { folder in
            var world = try World(folder, seed: seed)
            let state = world.state
            var compared = 0
            for _ in 0..<60 {
                // given: some batches that are certain, perhaps a save under way, and an open batch
                for _ in 0..<world.random.next(below: 3) {
                    try state.begin()
                    for _ in 0..<world.random.next(below: 6) { try world.change() }
                    state.keep()
                    if world.random.next(below: 3) == 0 { try world.move() }
                }
                if world.random.next(below: 4) == 0 {
                    world.index += 1
                    try state.beginSaving(Sample.position(world.index))
                }
                let (active, tasks) = (world.active, world.tasks)
                try state.begin()
                for _ in 0..<world.random.next(below: 4) { try world.change() }
                let request = world.request()

                // when
                let rows = state.unsavedRows(of: request.view)
                let page = try world.search(request, over: rows)
                try state.rollback()
                (world.active, world.tasks) = (active, tasks)
                if world.random.next(below: 2) == 0 || page != nil { try world.save() }

                // then
                guard let page else { continue }
                compared += 1
                #expect(try world.pool.search(request) == page, "\(request)")
            }
            #expect(compared > 40)
        }
    }

    @Test(arguments: 1...6) func `pages that are picked from many rows in memory are those of a saved state`(
        seed: UInt64
    ) throws {
        try withFolder { folder in
            // given: two states to which the same happens; one is saved before each search, the other hardly ever
            try withFolder { other in
                var worlds = [try World(folder, seed: seed), try World(other, seed: seed)]
                for place in worlds.indices { worlds[place].changesEndedTasks = false }
                var chance = SplitMix64(seed: ~seed)
                for round in 0..<50 {
                    let requests = try (0..<3).map { _ in
                        var request = (worlds[0].request(), worlds[1].request()).0
                        guard let row = try worlds[1].pool.search(request).rows.last else { return request }
                        let cursor = request.cursor(of: row)
                        request.position = chance.pick([request.position, .after(cursor), .before(cursor)])
                        return request
                    }
                    let (count, isKept) = (round == 0 ? 400 : chance.next(below: 6), chance.next(below: 4) > 0)
                    let state = worlds[0].state
                    let before = try requests.map { try worlds[1].pool.search($0) }

                    // when: a batch is open at first, and is then kept or taken back
                    for place in worlds.indices {
                        let (active, tasks) = (worlds[place].active, worlds[place].tasks)
                        try worlds[place].state.begin()
                        for _ in 0..<count { try worlds[place].change() }
                        if !isKept { (worlds[place].active, worlds[place].tasks) = (active, tasks) }
                    }
                    let during = try requests.map(worlds[0].searchUnsaved)
                    for world in worlds { if isKept { world.state.keep() } else { try world.state.rollback() } }
                    try worlds[1].save()
                    if round % 5 == 2 { try worlds[0].moveFromMemory() }
                    if round % 30 == 14 { try state.beginSaving(Sample.position(UInt64(round))) }
                    if round % 30 == 24 { try state.endSaving() }

                    // then
                    try #require(during == before, "round \(round)")
                    let after = try requests.map { try worlds[1].pool.search($0) }
                    try #require(try requests.map(worlds[0].searchUnsaved) == after, "round \(round)")
                }
            }
        }
    }

    @Test func `rows in memory are counted only while the saved ones are not too many`() throws {
        try withFolder { folder in
            // given: one active instance more than are counted is saved, and a search has found that out
            var world = try World(folder, seed: 1)
            let (state, saved) = (world.state, Int64(StateReader.countLimit + 1))
            try state.begin()
            for key in 0..<saved { try state.insert(Sample.instance(100 + key)) }
            try world.save()
            let filter = SearchFilter.compare(
                field: View.processInstance.position("state"),
                .equal,
                values: [.text("ACTIVE")]
            )
            let request = SearchRequest(
                view: .processInstance,
                filter: filter,
                sort: [SearchSort(field: 0, isDescending: true)],
                limit: 2
            )
            _ = try world.searchUnsaved(request)
            try state.begin()
            for key in 0..<20 { try state.insert(Sample.instance(100 + saved + Int64(key * 7 % 20))) }
            state.keep()
            let crowded = try #require(try world.searchUnsaved(request))

            // when: many of the saved ones end
            try state.begin()
            for key in 0..<Int64(200) { try state.endProcessInstance(Sample.key(100 + key), state: .completed, at: 9) }
            state.keep()
            let pages = try [world.searchUnsaved(request), world.searchUnsaved(request)]

            // then: the first attempt is given up, and the second is exact
            try world.save()
            let exact = try world.pool.search(request)
            #expect(crowded.hasMoreTotalItems && crowded.rows == exact.rows)
            #expect(pages == [nil, exact] && exact.totalItems == Int(saved) - 180)
        }
    }

    @Test(arguments: [View.processInstance, .userTask])
    func `a long filter is quick to pick with only while few rows are in memory`(view: View) throws {
        try withFolder { folder in
            // given
            let state = try World(folder, seed: 1).state
            let filter = SearchFilter.compare(field: 0, .in, values: (1...200).map { .integer($0) })
            let long = try #require(try UnsavedSelection(SearchRequest(view: view, filter: filter)))
            let short = try #require(try UnsavedSelection(SearchRequest(view: view)))
            #expect(state.picksQuickly(long))

            // when
            try state.begin()
            for key in Int64(100)..<700 {
                if view == .userTask {
                    try state.insert(Sample.userTask(key, instance: 50))
                } else {
                    try state.insert(Sample.instance(key))
                }
            }
            state.keep()

            // then
            #expect(!state.picksQuickly(long) && state.picksQuickly(short))
        }
    }

    @Test func `a table counts as saved only while SQLite has all of its changes`() throws {
        try withFolder { folder in
            let state = try World(folder, seed: 1).state
            func saved() -> [Bool] { [DefinitionRecord.table, MessageRecord.table].map(state.isSaved) }
            #expect(saved() == [true, true])

            try state.begin()
            try state.insert(Sample.message(2))
            state.keep()
            #expect(saved() == [true, false])

            // The row is committed, but its removal is not.
            try state.begin()
            try state.removeMessage(Sample.key(2))
            #expect(saved() == [true, false])
            try state.rollback()

            try state.beginSaving(Sample.position(2))
            #expect(saved() == [true, false])
            try state.endSaving()
            #expect(saved() == [true, true])

            try state.begin()
            try state.removeMessage(Sample.key(2))
            state.keep()
            #expect(saved() == [true, false])
        }
    }

    @Test func `a search has an only table unless it reads instances or further tables`() {
        func table(_ view: View, _ filter: SearchFilter = .all([])) -> String? {
            SearchRequest(view: view, filter: filter).onlyTable?.name
        }
        let own = SearchFilter.compare(field: 0, .equal, values: [.integer(1)])

        #expect(table(.file, .all([own, .any([own])])) == View.file.table.name)
        #expect(table(.file, .all([own, .any([.related(.job, own)])])) == nil)
        for view in [View.variable, .job, .messageSubscription, .decisionDefinition] { #expect(table(view) == nil) }
    }

    @Test func `a get shows a committed row without a save, and none of an open batch`() throws {
        try withFolder { folder in
            // given: a saved instance that has ended since, a new one, and one of an open batch
            var world = try World(folder, seed: 1)
            let (state, pool) = (world.state, world.pool)
            try state.begin()
            try state.insert(Sample.instance(50))
            try world.save()
            try state.begin()
            try state.endProcessInstance(Sample.key(50), state: .completed, at: 9)
            try state.insert(Sample.instance(60))
            state.keep()
            try state.begin()
            try state.insert(Sample.instance(70))
            let keys = [Sample.key(50), Sample.key(60), Sample.key(70)]

            // when
            var found: [ViewRow?] = []
            for key in keys {
                let rows = try #require(state.unsavedRows(of: .processInstance, key: key))
                if let row = try pool.row(.processInstance, key: key, over: rows) { found.append(row) }
            }
            try state.rollback()
            try world.save()

            // then
            let saved: [ViewRow?] = try keys.map { try pool.row(.processInstance, key: $0) }
            #expect(found == saved)
            #expect(saved.map { $0 != nil } == [true, true, false])
        }
    }

    @Test func `what moves to the history after a look at the rows in memory shows once`() throws {
        try withFolder { folder in
            // given: an instance that is active when its row is copied
            let world = try World(folder, seed: 1)
            let state = world.state
            var instance = Sample.instance(50)
            instance.awaitingRequest = nil
            try state.begin()
            try state.insert(instance)
            state.keep()
            let rows = try #require(state.unsavedRows(of: .processInstance))

            // when: it ends, and the history has it, before anybody searches
            try state.begin()
            try state.endProcessInstance(instance.key, state: .completed, at: 9)
            state.keep()
            let ended = try #require(try state.takeEnded(limit: 3, at: 2))
            _ = try world.archiver.add([ended], now: 0)

            // then
            let page = try #require(try world.search(SearchRequest(view: .processInstance), over: rows))
            #expect(page.rows.count == 1 && page.totalItems == 1)
        }
    }
}
