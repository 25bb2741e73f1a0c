import Basics
import RaftCore
import Testing

@testable import Node

private func message(_ body: RaftMessage.Body, term: UInt64 = 1) -> RaftMessage {
    RaftMessage(
        group: GroupID(1),
        incarnation: IncarnationID(1),
        from: NodeID(1),
        to: NodeID(2),
        term: Term(term),
        body: body
    )
}

private func append(_ commit: UInt64, term: UInt64 = 1) -> RaftMessage {
    let previous = EntryID(term: Term(1), index: LogIndex(1))
    return message(.appendRequest(AppendRequest(previous: previous, commit: LogIndex(commit), entries: [])), term: term)
}

private func follower(applied: LogIndex, committed: LogIndex, leader: UInt64? = 1) -> GroupView {
    var snapshot = GroupView()
    snapshot.appliedIndex = applied
    snapshot.readableIndex = applied
    snapshot.commitIndex = committed
    snapshot.leader = leader.map { NodeID($0) }
    return snapshot
}

@Suite struct LagTests {
    @Test func `a follower learns how far it is behind from what its leaders say`() {
        let signs = LeaderContact()
        signs.note(append(50), at: 1_000)
        signs.note(message(.heartbeat(Heartbeat(commit: LogIndex(20)))), at: 1_100)

        let lag = ReplicaLag(follower(applied: 18, committed: 20), signs.seen, now: 1_150)

        #expect(lag.entries == 32)
        #expect(lag.silence == 50)
        #expect(
            lag.reason(node: 2, group: 1)
                == "node 2 is behind by 32 entries: its state of group 1 ends at 18, while node 1, which leads, "
                + "is at 50 or later"
        )
    }

    @Test func `the answer to a read tells how far the group is, too`() {
        let signs = LeaderContact()
        signs.note(message(.readIndexResponse(ReadRequestID(3), index: LogIndex(70))), at: 1_000)
        signs.note(message(.readIndexResponse(ReadRequestID(4), index: nil)), at: 1_000)

        #expect(signs.seen.committed == 70)
        #expect(signs.seen.heardAt == nil)
    }

    @Test func `whoever led before is no sign of life, but what it committed counts`() {
        let signs = LeaderContact()
        signs.note(append(50, term: 3), at: 1_000)
        signs.note(append(60, term: 2), at: 2_000)

        #expect(signs.seen.heardAt == 1_000)
        #expect(signs.seen.committed == 60)
    }

    @Test func `the time that a follower sleeps is no silence of its leader`() {
        let signs = LeaderContact()
        signs.note(append(50), at: 1_000)
        var view = follower(applied: 50, committed: 50)

        view.isAsleep = true
        #expect(ReplicaLag(view, signs.seen, now: 9_000).silence == 0)
        view.isAsleep = false
        view.wakingTime = 9_000
        #expect(ReplicaLag(view, signs.seen, now: 9_300).silence == 300)
    }

    @Test func `a leader and a node that has all are not behind`() {
        let signs = LeaderContact()
        signs.note(append(50), at: 1_000)
        var leader = follower(applied: 10, committed: 60)
        leader.isLeader = true

        let own = ReplicaLag(leader, signs.seen, now: 9_000)
        let other = ReplicaLag(follower(applied: 50, committed: 40), signs.seen, now: 9_000)

        #expect(own.entries == 0 && own.silence == nil)
        #expect(other.entries == 0 && other.silence == 8_000)
        #expect(other.reason(node: 2, group: 1) == nil)
    }
}
