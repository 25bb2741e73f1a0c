import Basics
import Testing

@testable import RaftCore

/// Node 1 has committed entries 1 to 6 in term 1. Nodes 2 and 3 return with only the first, and elect node 2.
struct ForkTests {
    private static let committed = EntryID(term: Term(1), index: LogIndex(6))

    private func restart(_ number: Int, of group: inout TestGroup, from storage: MemoryStorage) throws {
        var configuration = RaftConfiguration(id: NodeID(UInt64(number)))
        configuration.timeline = group[number].timeline
        let node = try RaftNode(configuration: configuration, storage: storage)
        group.members[number - 1] = TestGroup.Member(node: node, storage: storage)
    }

    private func lead(_ group: inout TestGroup, proposals: Int) throws {
        func isOfNode1(_ message: RaftMessage) -> Bool { [message.from, message.to].contains(NodeID(1)) }
        group[2].campaign()
        group.settle(losing: isOfNode1)
        for _ in 0..<proposals { try group[2].propose([2]) }
        group.settle(losing: isOfNode1)
    }

    private func forked(proposals: Int, isReverted: Bool = true) throws -> TestGroup {
        var group = try TestGroup(3)
        group.elect(1)
        let copies = group.members.map { $0.storage.copy() }
        for _ in 0..<5 { try group[1].propose([1]) }
        group.settle()
        for number in 1...3 {
            let storage = number > 1 && isReverted ? copies[number - 1] : group.members[number - 1].storage
            try restart(number, of: &group, from: storage)
        }
        try lead(&group, proposals: proposals)
        return group
    }

    /// The leader compacts its whole log, restarts, and leads a later term.
    private func compact(_ group: inout TestGroup) throws {
        let storage = group.members[1].storage
        storage.makeSnapshot(at: storage.lastIndex, configuration: group[2].members)
        storage.compact(through: storage.lastIndex)
        try restart(2, of: &group, from: storage)
        group[3].forgetLeader()
        try lead(&group, proposals: 0)
    }

    private func reconnect(_ group: inout TestGroup) {
        group[2].tick()
        group.settle()
    }

    @Test(arguments: [0, 4, 10])
    func `a follower whose entries the leader lacks or contradicts stops`(proposals: Int) throws {
        var group = try forked(proposals: proposals)
        let log = group.log(1)
        reconnect(&group)
        #expect(group[1].fault == .forked(committed: Self.committed, leader: NodeID(2)))
        #expect(group.log(1) == log)
        #expect(group.members[1].alarms.contains(.followerForked(node: NodeID(1), committed: Self.committed)))
    }

    @Test func `a leader that has compacted its log sends no snapshot over them`() throws {
        var group = try forked(proposals: 10)
        try compact(&group)
        reconnect(&group)
        #expect(group[1].fault == .forked(committed: Self.committed, leader: NodeID(2)))
        #expect(group.members[0].storage.lastIndex == Self.committed.index)
    }

    @Test func `a follower that is only behind gets the snapshot`() throws {
        var group = try forked(proposals: 10, isReverted: false)
        try compact(&group)
        reconnect(&group)
        #expect(group[1].fault == nil)
        #expect(group[1].commitIndex == group[2].commitIndex)
    }

    @Test func `a leader that can commit nothing because a quorum is ahead of it disowns that quorum`() throws {
        var group = try TestGroup(3)
        try restart(1, of: &group, from: makeNode(logTerms: [1, 5], term: 5, commit: 1).disk)
        for number in 2...3 {
            try restart(number, of: &group, from: makeNode(logTerms: [1, 3, 3], term: 3, commit: 3).disk)
        }
        group[1].campaign()
        group.settle()
        try #require(group[1].role == .leader)
        group[1].tick()
        group.settle()
        #expect(group[2].fault == .forked(committed: EntryID(term: Term(3), index: LogIndex(3)), leader: NodeID(1)))
    }

    @Test func `a timeline contradicts exactly the entries that its log does not have`() {
        let terms: [UInt64] = [1, 1, 4, 4, 4, 7, 9, 9]
        let ids = terms.enumerated().map { EntryID(term: Term($1), index: LogIndex(UInt64($0 + 1))) }
        let timeline = Timeline([0, 1, 2, 4, 5, 6, 7].map { ids[$0] })
        for id in ids {
            for term in 1...10 as ClosedRange<UInt64> {
                #expect(timeline.contradicts(EntryID(term: Term(term), index: id.index)) == (Term(term) != id.term))
            }
        }
    }

    @Test(arguments: [0, 1_800_000_000_000, 4_000_000_000_000] as [Int64])
    func `copies of one disk begin different terms and keys, whatever their clocks show`(date: Int64) {
        for term in [Term(3), Term(1 << 40)] {
            let (one, other) = (
                term.next(at: WallTime(date), random: 7), term.next(at: WallTime(date + 900), random: 900)
            )
            #expect(one > term && other > term)
            #expect(abs(one.keyFloor - other.keyFloor) > 900_000)
        }
    }

    @Test func `entries that contradict committed ones are not acknowledged`() throws {
        var node = try makeNode(logTerms: [1, 1, 1], term: 1, commit: 3)
        let entry = LogEntry(term: Term(2), index: LogIndex(2))
        let request = AppendRequest(
            previous: EntryID(term: Term(1), index: LogIndex(1)),
            commit: .zero,
            entries: [entry]
        )
        node.step(.between(2, 1, term: 2, .appendRequest(request)))
        #expect(node.ready().messagesAfterPersist == [])
    }
}
