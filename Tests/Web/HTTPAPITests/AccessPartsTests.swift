import ProcessEngine
import Testing

@testable import HTTPAPI
@testable import IdentityFeature
@testable import RunnersFeature

@Suite struct AccessPartsTests {
    private static let rows = ["ada", "bob", "a*b", nil, "bob"].enumerated().map { place, name in
        ViewRow(values: [.integer(Int64(place + 1)), ViewValue(text: name)])
    }

    private static func keys(
        _ filter: SearchFilter = .all([]),
        at position: SearchPosition = .offset(0),
        limit: Int = 9
    ) -> [ViewValue] {
        let view = View.listing("name", [ViewField("name", .string, isNullable: true)])
        let sort = [SearchSort(field: 1, isDescending: true)]
        let request = SearchRequest(view: view, filter: filter, sort: sort, position: position, limit: limit)
        return request.page(of: Self.rows).rows.map { $0.values[0] }
    }

    @Test func `rows at hand are sorted and paged in both directions`() {
        #expect(Self.keys() == [5, 2, 1, 3, 4].map { .integer($0) })
        #expect(Self.keys(at: .after([.text("bob"), .integer(5)]), limit: 2) == [.integer(2), .integer(1)])
        #expect(Self.keys(at: .before([.text("a*b"), .integer(3)]), limit: 2) == [.integer(2), .integer(1)])
        #expect(Self.keys(at: .offset(4)) == [.integer(4)])
    }

    @Test(
        arguments: [("a*", [1, 3]), ("*b", [5, 2, 3]), ("?d?", [1]), ("a\\*b", [3]), ("**o**", [5, 2]), ("a", [])]
            as [(String, [Int64])]
    )
    func `a pattern finds its rows`(pattern: String, keys: [Int64]) {
        #expect(Self.keys(.compare(field: 1, .like, values: [.text(pattern)])) == keys.map { .integer($0) })
    }

    @Test(
        arguments: [(.less, [1]), (.lessOrEqual, [2, 1]), (.greater, [5, 3, 4]), (.greaterOrEqual, [5, 2, 3, 4])]
            as [(ComparisonOperator, [Int64])]
    )
    func `rows at hand are compared by order, and null with nothing`(comparison: ComparisonOperator, keys: [Int64]) {
        #expect(Self.keys(.compare(field: 0, comparison, values: [.integer(2)])) == keys.map { .integer($0) })
        #expect(!Self.keys(.compare(field: 1, comparison, values: [.text("b")])).contains(.integer(4)))
    }

    @Test func `each tenant has its own room for alarms, within a bound for all`() {
        func fits(_ source: String, beside prefixes: [String]) -> Bool {
            let open = prefixes.flatMap { prefix in (0..<20).map { "\(prefix)alarm-\($0)" } }
            do { try RunnerRoutes.checkRoom(forAlarm: source, beside: open) } catch { return false }
            return true
        }

        #expect(!fits("north.a", beside: ["north."]) && !fits("a", beside: [""]))
        #expect(fits("north.a", beside: ["", "south.", "north.east."]) && fits("a", beside: ["north."]))
        #expect(!fits("north.a", beside: (0..<10).map { "tenant-\($0)." }))
    }

    @Test func `strangers who fill their room take nothing from users, and give it back`() {
        let budgets = BodyBudgets(HTTPAPIConfiguration.Limits(), hasLogin: true)
        let (stranger, user) = (Peer(nil), Peer(nil))
        user.noteAdmitted()
        func fits(_ count: Int, _ peer: Peer) -> Bool {
            BodyBudget.Share(of: budgets.forRequests(of: peer)).resize(to: count)
        }
        var shares = (0..<4).map { _ in BodyBudget.Share(of: budgets.forRequests(of: stranger)) }

        #expect(shares.allSatisfy { $0.resize(to: 32 << 20) })
        #expect(!fits(1 << 20, stranger) && fits(16_000, stranger) && fits(32 << 20, user))

        shares.removeLast()
        #expect(fits(1 << 20, stranger) && shares.count == 3)
    }
}
