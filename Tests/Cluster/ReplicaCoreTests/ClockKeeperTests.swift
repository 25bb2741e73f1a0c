import Basics
import ReplicaCore
import Testing

private let hour: Int64 = 3_600_000
private let day = 24 * hour

/// Voters that compare their clocks. All offsets are from the true time.
private struct Clocks {
    struct Node {
        var keeper: ClockKeeper
        var errorAtStart: Int64
        var error: Int64
    }

    var time: WallTime = 1_800_000_000_000
    var nodes: [Node] = []
    var down: Set<Int> = []

    init(_ count: Int) {
        let keeper = ClockKeeper(ClockKeeper.Record(trusted: nil), now: time)
        nodes = Array(repeating: Node(keeper: keeper, errorAtStart: 0, error: 0), count: count)
        run()
    }

    var errors: [Int64] { nodes.map { $0.errorAtStart + $0.keeper.standing.correction } }
    var mayExpire: [Bool] { nodes.map(\.keeper.standing.mayExpire) }
    var findings: [ClockKeeper.Finding?] { nodes.map(\.keeper.finding) }

    mutating func restart(_ places: Int..., error: Int64 = 0) {
        for place in places {
            let keeper = ClockKeeper(nodes[place].keeper.record, now: time + error)
            nodes[place] = Node(keeper: keeper, errorAtStart: error, error: error)
        }
    }

    mutating func set(_ places: Int..., error: Int64) { for place in places { nodes[place].error = error } }

    mutating func run(rounds: Int = 10, every interval: Int64 = 500) {
        for _ in 0..<rounds {
            time = time + interval
            for place in nodes.indices where !down.contains(place) { compare(place) }
        }
    }

    private mutating func compare(_ place: Int) {
        let own = nodes[place]
        var readings = ClockKeeper.Readings(steady: time + own.errorAtStart, machine: time + own.error)
        readings.voterCount = nodes.count
        readings.peers = nodes.indices.filter { $0 != place && !down.contains($0) }.map { other in
            var peer = ClockKeeper.Peer(offset: errors[other] - own.errorAtStart)
            peer.step = nodes[other].keeper.step
            peer.isConfirmed = nodes[other].keeper.isConfirmed
            peer.hasGap = nodes[other].keeper.hasGap
            return peer
        }
        nodes[place].keeper.take(readings)
    }
}

@Suite struct ClockKeeperTests {
    @Test(arguments: [2 * hour, -2 * hour, 40 * day, -40 * day])
    func `a node that starts with a wrong date expires nothing, and follows the correction`(error: Int64) {
        var clocks = Clocks(3)
        clocks.restart(2, error: error)
        clocks.run()
        #expect(clocks.mayExpire == [true, true, false])
        #expect(clocks.nodes[2].keeper.yields)
        #expect(clocks.nodes[2].keeper.error == -error)

        clocks.set(2, error: 0)
        clocks.run()

        #expect(clocks.errors == [0, 0, 0])
        #expect(clocks.mayExpire == [true, true, true])
        #expect(clocks.findings == [nil, nil, nil])
    }

    @Test(arguments: [5_000, -5_000, 40 * day]) func `a step of one machine is not followed`(step: Int64) {
        var clocks = Clocks(3)
        clocks.set(0, error: step)
        clocks.run()

        let isAccepted = clocks.nodes[0].keeper.confirm()

        #expect(!isAccepted)
        #expect(clocks.errors == [0, 0, 0])
        #expect(clocks.findings == [.strayMachine(step: step), nil, nil])
    }

    @Test(arguments: [5_000, hour, -2 * hour]) func `a step of all machines is followed, and bars nobody`(step: Int64) {
        var clocks = Clocks(3)
        clocks.set(0, 1, 2, error: step)
        for _ in 0..<3 {
            clocks.run(rounds: 1)
            for node in clocks.nodes {
                var right = LeaderEligibility(isClockKnown: true)
                let objection = right.compareClocks(node.keeper.offsets, yields: node.keeper.yields)
                #expect(objection == nil)
            }
        }

        #expect(clocks.errors == [step, step, step])
    }

    @Test(arguments: [1, 3]) func `a leap of all machines waits for an operator`(count: Int) {
        var clocks = Clocks(count)
        for place in 0..<count { clocks.set(place, error: hour + 1) }
        clocks.run()
        #expect(clocks.errors.allSatisfy { $0 == 0 })
        #expect(clocks.findings.allSatisfy { $0 == .leap(step: hour + 1) })

        // A node that misses the confirmation follows the majority.
        let accepted = (0...count / 2).map { clocks.nodes[$0].keeper.confirm() }
        clocks.run()

        #expect(!accepted.contains(false))
        #expect(clocks.errors.allSatisfy { $0 == hour + 1 })
        #expect(!clocks.mayExpire.contains(false))
    }

    @Test func `one restart during a leap confirms nothing`() {
        var clocks = Clocks(3)
        clocks.set(0, 1, error: 40 * day)
        clocks.restart(2, error: 40 * day)
        clocks.run()

        #expect(clocks.errors == [0, 0, 40 * day])
        #expect(clocks.mayExpire == [true, true, false])
    }

    @Test func `the way back from a clock that was set back is no leap`() {
        var clocks = Clocks(1)
        clocks.set(0, error: -40 * day)
        clocks.run()
        #expect(clocks.errors == [-40 * day])

        clocks.set(0, error: 0)
        clocks.run()

        #expect(clocks.errors == [0] && clocks.mayExpire == [true])
    }

    @Test(arguments: [1, 3]) func `after a gap nothing expires for a day, however often nodes restart`(count: Int) {
        var clocks = Clocks(count)
        clocks.time = clocks.time + 40 * day
        for _ in 0..<2 {
            for place in 0..<count { clocks.restart(place) }
            clocks.run()
            clocks.run(rounds: 11, every: hour)
            #expect(!clocks.mayExpire.contains(true))
            #expect(!clocks.findings.contains(nil))
        }

        clocks.run(rounds: 3, every: hour)

        #expect(!clocks.mayExpire.contains(false))
        #expect(clocks.findings.allSatisfy { $0 == nil })
    }

    @Test func `a second gap starts the wait again`() {
        var clocks = Clocks(1)
        for _ in 0..<2 {
            clocks.time = clocks.time + 40 * day
            clocks.restart(0)
            clocks.run(rounds: 20, every: hour)
        }

        #expect(clocks.mayExpire == [false])
    }

    @Test func `a gap ends with a correction or a confirmation, and less than a day is none`() {
        var clocks = Clocks(1)
        clocks.restart(0, error: 40 * day)
        clocks.run()
        #expect(clocks.mayExpire == [false])
        var confirmed = clocks

        clocks.set(0, error: 0)
        clocks.run()
        #expect(clocks.mayExpire == [true])
        _ = confirmed.nodes[0].keeper.confirm()
        confirmed.run()
        #expect(confirmed.mayExpire == [true])
        clocks.restart(0, error: 23 * hour)
        clocks.run()
        #expect(clocks.mayExpire == [true])
    }

    @Test func `a node that returns to a running cluster has no gap`() {
        var clocks = Clocks(3)
        clocks.down = [2]
        clocks.run(rounds: 72, every: hour)
        clocks.down = []
        clocks.restart(2)
        clocks.run()

        #expect(clocks.mayExpire == [true, true, true])
    }

    @Test(arguments: [2 * hour, -2 * hour]) func `of two clocks the confirmed one leads, else the earlier`(error: Int64)
    {
        var clocks = Clocks(3)
        clocks.down = [2]
        clocks.restart(1, error: error)
        clocks.run()
        #expect(clocks.nodes.prefix(2).map(\.keeper.yields) == [false, true])

        clocks.restart(0)
        clocks.run()

        #expect(clocks.nodes.prefix(2).map(\.keeper.yields) == [error < 0, error > 0])
        #expect(clocks.mayExpire.prefix(2) == [false, false])
    }
}
