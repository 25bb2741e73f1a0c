import Basics
import RaftLog
import ReplicaCore
import Synchronization
import Testing

@testable import Node

private final class RecordingWaker: GroupWaker {
    private let woken = Mutex<[[UInt32]]>([])

    var calls: [[UInt32]] { woken.withLock { $0 } }

    func wake(_ groups: [GroupID]) { woken.withLock { $0.append(groups.map(\.rawValue)) } }
}

/// What groups that share a thread have in common, and what not.
@Suite struct SharedThreadTests {
    private let writes = [1, 2, 3].map { (number: UInt32) in
        LogWrite(group: GroupID(number), incarnation: IncarnationID(1))
    }

    @Test func `what arrives together wakes a thread once, and no group again before it has looked`() {
        let waker = RecordingWaker()
        let (first, second) = (GroupMailbox(group: 1), GroupMailbox(group: 2))
        first.attach(waker)
        second.attach(waker)

        GroupMailbox.post([(first, .tick), (second, .tick), (first, .tick)])
        second.post(.tick)
        #expect(waker.calls == [[1, 2]])

        #expect(second.takeArrived().count == 2)
        second.post(.tick)
        #expect(waker.calls == [[1, 2], [2]])
    }

    @Test func `news that come during a turn are kept for the next one`() {
        let mailbox = GroupMailbox(group: 1)
        mailbox.wake()
        _ = mailbox.takeArrived()
        #expect(mailbox.hasNews)
        _ = mailbox.takeArrived(beginsTurn: true)
        #expect(!mailbox.hasNews)
    }

    @Test func `the writes of a round are one append`() {
        var sizes: [Int] = []
        let failures = GroupRounds.append(writes) { sizes.append($0.count) }.map { $0 != nil }
        #expect(sizes == [3])
        #expect(failures == [false, false, false])
    }

    @Test func `a write that finds no space fails alone`() {
        let failures = GroupRounds.append(writes) { writes in
            if writes.contains(where: { $0.group.rawValue == 2 }) { throw RaftLogError(.diskFull, "no space") }
        }
        let codes = failures.map { ($0 as? RaftLogError)?.code }
        #expect(codes == [nil, RaftLogError.Code.diskFull, nil])
    }

    @Test func `work for many groups keeps their order, and fails if one does`() throws {
        let numbers = Array(0..<40)
        let doubled = try mapGroups(numbers) { $0 * 2 }
        #expect(doubled == numbers.map { $0 * 2 })
        #expect(throws: NodeFailure.self) {
            _ = try mapGroups(numbers) { (number: Int) throws -> Int in
                guard number != 17 else { throw NodeFailure("no") }
                return number
            }
        }
    }

    @Test func `more groups than the limit on open files allows are refused`() throws {
        try GroupStarter.checkFileLimit(groups: 2, limit: 1_024)
        try GroupStarter.checkFileLimit(groups: 1_025, limit: 65_536)
        #expect(throws: NodeFailure.self) { try GroupStarter.checkFileLimit(groups: 100, limit: 1_024) }
    }
}
