import Basics
import RaftCore
import Testing

/// Node 1 led and is now paused. Nodes 2 and 3 time out in the same tick, and each votes for itself.
struct SplitVoteTests {
    /// The next leader, and how many ticks after the split vote it was elected.
    private func recover(splitVoteTicks: Int?, ahead: UInt64?, seed: UInt64) throws -> (leader: Int, ticks: Int) {
        var group = try TestGroup(3) {
            $0.splitVoteTicks = splitVoteTicks
            $0.randomSeed = seed * 4 + $0.id.rawValue
        }
        group.elect(1)
        let next = group[1].term.rawValue + 1
        for number in [2, 3] {
            if ahead == UInt64(number) {
                let last = try #require(group.log(number).last)
                let (index, term) = (last.index.rawValue, last.term.rawValue)
                group[number].step(
                    .between(1, UInt64(number), term: term, append(index, term, [entry(index + 1, term)]))
                )
            }
            // This skips the pre-vote, which a shorter log would not pass.
            group[number].step(.between(1, UInt64(number), term: next - 1, .timeoutNow))
        }
        let isPaused = { (message: RaftMessage) in message.from == NodeID(1) || message.to == NodeID(1) }
        group.settle(losing: isPaused)
        try #require(group[2].role == .candidate && group[3].role == .candidate)

        for ticks in 1...200 {
            for number in [2, 3] { group[number].tick() }
            group.settle(losing: isPaused)
            if let leader = [2, 3].first(where: { group[$0].role == .leader }) { return (leader, ticks) }
        }
        return (0, .max)
    }

    @Test(arguments: [nil, 2, 3] as [UInt64?])
    func `the candidate with the newer log, or else the lower id, leads soon after`(ahead: UInt64?) throws {
        for seed: UInt64 in 1...50 {
            let result = try self.recover(splitVoteTicks: 3, ahead: ahead, seed: seed)

            #expect(result.leader == Int(ahead ?? 2) && result.ticks == 3, "seed \(seed): \(result)")
        }
    }

    @Test func `without the early retry, a split vote costs another election timeout`() throws {
        #expect(try self.recover(splitVoteTicks: nil, ahead: nil, seed: 1).ticks >= 10)
    }
}
