import Basics
import ProcessEngine
import TestCatalogue
import Testing

@testable import StateStore

/// Several groups, each with a state and a history of its own.
private struct ManyWorlds {
    let worlds: [SearchWorld]
    let pools: [ReaderPool]
    /// Of all groups, but for what each has.
    let rows: [View: [SearchWorld.Row]]

    init(seed: UInt64) throws {
        worlds = try (1...3).map { group in
            let world = try SearchWorld(seed: seed &* 31 &+ UInt64(group), group: Int64(group))
            for _ in 0..<(8 * group) { try world.addInstance() }
            return world
        }
        pools = try worlds.enumerated().map { place, world in
            let folder = try HistoryFolder(path: world.historyPath, group: GroupID(UInt32(place + 1)))
            let archiver = try HistoryArchiver(live: world.live, folder: folder, retention: .seconds(80))
            let copied = try archiver.archive(limit: 6, now: 0)
            try world.remove(Array(copied.prefix(4)))
            return ReaderPool(live: world.live, history: folder, readers: 1)
        }
        var rows: [View: [SearchWorld.Row]] = [:]
        for world in worlds { rows.merge(world.rows) { $0 + $1 } }
        self.rows = rows.filter { !$0.key.isAllInFirstGroup }
    }

    /// Anything but what each group has.
    func request(_ generator: inout SplitMix64) -> SearchRequest {
        while true {
            let request = generator.request(over: rows)
            if !request.view.isAllInFirstGroup { return request }
        }
    }

    func search(_ request: SearchRequest) throws -> SearchPage {
        var merged = try MergedSearch(request)
        for _ in 0...SearchQuery.rowLimit {
            let part = merged.part
            if let page = merged.page(of: try pools.map { try $0.search(part) }) { return page }
        }
        throw SearchError.timeLimit
    }
}

@Suite struct MergedSearchTests {
    @Test(arguments: UInt64(1)...4)
    func `a search over all groups gives what one over all their rows would give`(seed: UInt64) throws {
        let groups = try ManyWorlds(seed: seed)
        let oracle = SearchOracle(rows: groups.rows)
        var generator = SplitMix64(seed: seed)
        for _ in 0..<60 {
            var request = groups.request(&generator)
            let expected = oracle.all(request)
            let offset = Int.random(in: 0...(expected.count + 2), using: &generator)
            request.position = .offset(offset)

            let page = try groups.search(request)

            #expect(page.rows == Array(expected.dropFirst(offset).prefix(request.limit)), "\(request)")
            #expect(page.totalItems == expected.count && !page.hasMoreTotalItems, "\(request)")
            if let keeper = request.keeper {
                #expect(expected.allSatisfy { Self.group(of: $0) == keeper.group }, "\(request)")
            }
        }
    }

    @Test(arguments: UInt64(11)...14)
    func `cursors visit each row of all groups once, in both directions`(seed: UInt64) throws {
        let groups = try ManyWorlds(seed: seed)
        let oracle = SearchOracle(rows: groups.rows)
        var generator = SplitMix64(seed: seed)
        let byDate = SearchRequest(
            view: .processInstance,
            sort: [SearchSort(field: View.processInstance.position("startDate"), isDescending: seed.isMultiple(of: 2))]
        )
        for number in 0..<16 {
            var request = number == 0 ? byDate : groups.request(&generator)
            request.limit = Int.random(in: 1...7, using: &generator)
            let expected = oracle.all(request)

            var forward: [ViewRow] = []
            while forward.count <= expected.count {
                let page = try groups.search(request)
                forward += page.rows
                guard page.rows.count == request.limit, let last = page.rows.last else { break }
                request.position = .after(request.cursor(of: last))
            }
            var backward: [ViewRow] = []
            if let last = expected.last { request.position = .before(request.cursor(of: last)) }
            while !expected.isEmpty, backward.count <= expected.count {
                let page = try groups.search(request)
                backward = page.rows + backward
                guard page.rows.count == request.limit, let first = page.rows.first else { break }
                request.position = .before(request.cursor(of: first))
            }

            #expect(forward == expected, "\(request)")
            #expect(backward == expected.dropLast(), "\(request)")
        }
    }

    @Test(arguments: UInt64(21)...22)
    func `a page that is cut short has the rows nearest to its position, and says so`(seed: UInt64) throws {
        let groups = try ManyWorlds(seed: seed)
        let oracle = SearchOracle(rows: groups.rows)
        var generator = SplitMix64(seed: seed)
        var cutCount = 0
        // Most views have no rows here.
        for _ in 0..<240 {
            var request = groups.request(&generator)
            let all = oracle.all(request)
            guard let place = all.indices.randomElement(using: &generator) else { continue }
            let cursor = request.cursor(of: all[place])
            request.position = [.offset(place + 1), .after(cursor), .before(cursor)][Int(generator.next() % 3)]
            request.byteLimit = Int.random(in: 1...3_000, using: &generator)
            let nearestFirst = request.isBackward ? all[..<place].reversed() : Array(all[(place + 1)...])
            let expected = Array(nearestFirst.prefix(request.limit))

            let page = try groups.search(request)

            let rows = request.isBackward ? page.rows.reversed() : page.rows
            #expect(expected.starts(with: rows) && rows.isEmpty == expected.isEmpty, "\(request)")
            #expect(page.isCutShort == (rows.count < expected.count), "\(request)")
            if page.isCutShort { cutCount += 1 }
        }
        #expect(cutCount >= 10)
    }

    @Test func `a page too far from the beginning is refused with what to do`() throws {
        let error = #expect(throws: SearchError.self) {
            try MergedSearch(SearchRequest(view: .processInstance, position: .offset(9_950), limit: 100))
        }
        #expect("\(String(describing: error))".contains("Use the cursor"))
        #expect(throws: Never.self) {
            try MergedSearch(SearchRequest(view: .processInstance, position: .offset(9_900), limit: 100))
        }
    }

    private static func group(of row: ViewRow) -> GroupID? {
        guard case .integer(let key) = row.values[0] else { return nil }
        return Key(key).group
    }
}
