import Basics
import ProcessEngine
import ReplicaCore
import Testing

@Suite struct GroupRouterTests {
    private let create = Command.createInstance(.init(definition: .processID("order", version: nil)))
    private let activate = Command.activateJobs(.init(type: "pay", worker: "w", timeoutMilliseconds: 1, limit: 1))

    /// A router for so many groups, with what it said last time in mind.
    private final class Router {
        var router: GroupRouter

        init(_ count: UInt32 = 3) { router = GroupRouter(groups: (1...count).map { GroupID($0) }) }

        func route(_ command: Command, key: String? = nil, without leaderless: GroupID...) -> GroupRouter.Route {
            router.route(command, key: key) { !leaderless.contains($0) }
        }

        /// The groups that new instances go to.
        func spread(_ count: Int, _ command: Command, without leaderless: GroupID...) -> [GroupID] {
            (0..<count).compactMap { _ in
                let route = router.route(command, key: nil) { !leaderless.contains($0) }
                if case .spread(let group) = route { return group }
                return nil
            }
        }
    }

    @Test func `new instances go to one group until it has enough, then to the least busy that has a leader`() {
        let router = Router()
        #expect(router.spread(33, create) == [2] + Array(repeating: 3, count: 32))
        #expect(router.spread(2, create) == [1, 1])

        #expect(router.spread(2, create, without: 1) == [2, 2])
        #expect(router.spread(1, create, without: 1, 2, 3) == [1], "one has to wait for a leader somewhere")
    }

    /// Where new instances go at a node that leads group 2 of three, with so many requests open at a time.
    private func shares(open: Int) -> [Int] {
        var router = GroupRouter(groups: [1, 2, 3])
        var pending: [GroupID] = []
        var counts = [0, 0, 0]
        for _ in 0..<48_000 {
            if pending.count == open { router.end(in: pending.removeFirst()) }
            let route = router.route(create, key: nil, hasLeader: { _ in true }, isLedHere: { $0 == 2 })
            guard case .spread(let group) = route else { continue }
            pending.append(group)
            counts[Int(group.rawValue) - 1] += 1
        }
        return counts
    }

    @Test func `a busy node prefers the groups that it leads, until they are busier than the others`() {
        #expect(shares(open: 1) == [16_000, 16_000, 16_000], "who waits for each answer gains nothing")
        let few = shares(open: 3)
        #expect(few[1] >= 40_000 && few[0] + few[2] >= 2_048, "\(few)")
        let many = shares(open: 300)
        #expect(many.allSatisfy { $0 >= 12_000 }, "\(many)")
    }

    @Test func `the choice among a thousand groups looks at few, and reaches all`() {
        var router = GroupRouter(groups: GroupCounts.groups(1_000))
        var (looks, chosen) = (0, Set<GroupRouter.Route>())
        func isLedHere(_ group: GroupID) -> Bool {
            looks += 1
            return false
        }
        for _ in 0..<1_000 {
            let route = router.route(create, key: nil, hasLeader: { _ in true }, isLedHere: isLedHere)
            chosen.insert(route)
            if case .spread(let group) = route { router.end(in: group) }
        }
        #expect(looks <= 16_000 && chosen.count == 1_000)
    }

    @Test func `a request with a key of the client's always finds the same group`() {
        let router = Router()
        for command in [create, activate] {
            #expect(Set((0..<5).map { _ in router.route(command, key: "k") }).count == 1)
            #expect(Set((0..<40).map { router.route(command, key: "k-\($0)") }) == [.to(1), .to(2), .to(3)])
        }
    }

    @Test func `messages and business ids follow their slot, and a drained group gets no new instances`() {
        let router = Router()
        let commands: [Command] = [
            .publishMessage(.init(name: "m", correlationKey: "a")),
            .correlateMessage(.init(name: "n", correlationKey: "a")),
            .createInstance(.init(definition: .processID("order", version: nil), businessID: "a")),
        ]
        #expect(commands.allSatisfy { router.route($0, key: "d") == .to(3) })

        var slots = SlotTable(founded: 3)
        slots.learn(SlotRun(slots.runs[2].slots, group: 2, epoch: 1))
        router.router.follow(slots, drained: [3])

        #expect(commands.allSatisfy { router.route($0) == .to(2) })
        #expect(router.route(create, key: "a") == .to(2))
        #expect(Set(router.spread(100, create)) == [1, 2])
    }

    @Test func `what has a key goes to its group, and unknown keys to the first`() {
        let router = Router()
        func route(_ key: Key) -> GroupRouter.Route { router.route(.cancelInstance(key)) }
        #expect(route(Key(group: 3, counter: 7)) == .to(3))
        #expect(route(Key(group: 9, counter: 7)) == .to(1))
        #expect(route(Key(group: 0, counter: 7)) == .to(1), "the cluster's own group has no instances")
        #expect(route(Key(-5)) == .to(1))
        #expect(router.route(.evaluateExpression(.init("=1", scope: Key(group: 2, counter: 1)))) == .to(2))
        #expect(router.route(.deploy(resources: [], tenantID: "")) == .to(0))
        #expect(router.route(.broadcastSignal("s")) == .to(1))
    }

    @Test func `workers ask all groups with a leader, each time another one first`() {
        let router = Router()
        let orders = (0..<3).map { _ in router.route(activate) }
        #expect(orders == [.inTurn([2, 3, 1]), .inTurn([3, 1, 2]), .inTurn([1, 2, 3])])
        #expect(router.route(activate, without: 2, 3) == .inTurn([1]))
        #expect(router.route(activate, without: 1, 2, 3) == .inTurn([3, 1, 2]))
    }

    @Test func `batch operations belong to the first group, and so does everything where it is the only one`() {
        #expect(Router().route(.createBatchOperation(.init(.delete))) == .to(1))
        #expect(Router(1).route(create) == .to(1))
    }
}
