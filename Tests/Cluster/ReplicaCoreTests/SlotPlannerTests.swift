import Basics
import RaftCore
import Records
import ReplicaCore
import StateMachine
import Testing

@Suite struct SlotPlannerTests {
    @Test func `names have the same slots for ever, and spread evenly`() {
        #expect(["a", "c", "d"].map { Slot(of: $0, tenantID: defaultTenantID).number } == [11_761, 8_895, 3_914])
        let table = SlotTable(founded: 8)
        var shares: [GroupID: Int] = [:]
        for number in 0..<4_000 {
            shares[table.run(of: Slot(of: "order-\(number)", tenantID: defaultTenantID)).group, default: 0] += 1
        }
        #expect(shares.count == 8 && shares.values.allSatisfy { (450...550).contains($0) }, "\(shares)")
    }

    @Test func `a table keeps the newest of what it hears, in any order`() throws {
        let news = [SlotRun(10..<30, group: 2, epoch: 1), SlotRun(20..<30, group: 3, epoch: 2)]
        var (one, other) = (SlotTable(founded: 1), SlotTable(founded: 1))
        for run in news { one.learn(run) }
        for run in news.reversed() { other.learn(run) }

        #expect(one == other && one.shares == [1: Slot.count - 20, 2: 10, 3: 10])
        #expect(one.holds(news[1]) && !one.holds(news[0]))
        var writer = ByteWriter()
        one.write(to: &writer)
        var reader = ByteReader(writer.bytes)
        #expect(try SlotTable(from: &reader) == one)
    }

    @Test func `a table with a gap is refused`() {
        var writer = ByteWriter()
        writer.write(list: [SlotRun(1..<Slot.count, group: 1, epoch: 0)])
        let bytes = writer.bytes
        #expect(throws: DecodingFailure.self) {
            var reader = ByteReader(bytes)
            _ = try SlotTable(from: &reader)
        }
    }

    @Test func `groups that come and go end with even shares, and no slot moves that need not`() {
        var table = SlotTable(founded: 3)
        #expect(SlotPlanner(table, takers: [1, 2, 3]).nextMove == nil)
        let stages: [[GroupID]] = [[1, 2, 3, 4, 5], [1, 3, 4, 5], [1, 3, 4, 5, 6, 7, 8], [1]]
        for takers in stages {
            let planner = SlotPlanner(table, takers: takers)
            let (before, moves) = (table.shares, planner.moves(limit: 1_000))
            for move in moves {
                #expect(table.holds(move.run))
                table.learn(move.result)
            }

            let (after, share) = (table.shares, Slot.count / takers.count)
            #expect(after.keys.sorted() == takers && after.values.allSatisfy { $0 == share || $0 == share + 1 })
            let gained = after.reduce(0) { $0 + max(0, $1.value - (before[$1.key] ?? 0)) }
            let moved = moves.reduce(0) { $0 + $1.run.slots.count }
            #expect(moved == gained && planner.slotsToMove == gained)
        }
    }

    @Test func `a drained group gives its slots away one move at a time, unless moves are paused`() throws {
        let node = NodeID(1)
        var directory = GroupDirectory()
        let led = GroupCounts.groups(3).map { GroupReport($0, term: 1, index: 1, members: .init(voters: [node])) }
        directory.note(NodeReport(version: 0, visibleGroups: 3, led: led), from: node, now: 0)
        let founding = PlacementTable(voters: [[node], [node], [node]])
        var survey = PlacementSurvey(founding, members: [node], directory: directory)
        for group in [GroupID(1), GroupID(4)] {
            #expect(throws: PlacementRefusal.self) { try survey.drain(group: group) }
        }
        try survey.drain(group: 3)
        survey.table.isPaused = true
        #expect(survey.afterNextSlotMove() == nil && survey.slotsToMove == 5_462)

        survey.table.isPaused = false
        for _ in 1...2 {
            survey.table = try #require(survey.afterNextSlotMove())
            #expect(survey.afterNextSlotMove() == nil && survey.retiringGroups.isEmpty)
            let move = try #require(survey.slotMoveInProgress)
            survey.slots.learn(move.result)
        }

        #expect(survey.slotsToMove == 0 && survey.retiringGroups == [3])
        let table = survey.table
        #expect(try PlacementTable(version: 0, counts: table.counts, content: table.content) == table)
    }
}
