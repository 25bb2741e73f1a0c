import BackupCore
import Basics
import Testing

@Suite struct ConsistentCutTests {
    private typealias Step = (stage: ConsistentCut.Stage, link: ConsistentCut.Link, sequence: Int64)

    /// The logs of three groups that send each other transfers, a step for each entry.
    private static func logs(_ random: inout SplitMix64) -> [[Step]] {
        var logs: [[Step]] = [[], [], []]
        var counts: [ConsistentCut.Link: [Int64]] = [:]
        for _ in 0..<45 {
            let source = random.next(below: 3)
            let target = (source + 1 + random.next(below: 2)) % 3
            let link = ConsistentCut.Link(from: GroupID(UInt32(source)), to: GroupID(UInt32(target)))
            let stage = random.next(below: 3)
            var reached = counts[link] ?? [0, 0, 0]
            guard stage == 0 || reached[stage] < reached[stage - 1] else { continue }
            reached[stage] += 1
            counts[link] = reached
            logs[stage == 1 ? target : source].append(([.sent, .received, .acknowledged][stage], link, reached[stage]))
        }
        return logs
    }

    private static func isConsistent(_ logs: [[Step]], _ ends: [Int]) -> Bool {
        let steps = zip(logs, ends).flatMap { $0.prefix($1) }
        return steps.allSatisfy { step in
            let cause: Step = (step.stage == .acknowledged ? .received : .sent, step.link, step.sequence)
            return steps.contains { $0 == cause }
        }
    }

    @Test func `the cut is the latest consistent one that trying all of them finds`() {
        var movedBack = 0
        for seed in UInt64(1)...200 {
            var random = SplitMix64(seed: seed)
            let logs = Self.logs(&random)
            let limits = logs.map { random.next(below: $0.count + 1) }
            var cut = ConsistentCut()
            var bounds: [GroupID: ClosedRange<LogIndex>] = [:]
            for (group, log) in logs.enumerated() {
                bounds[GroupID(UInt32(group))] = LogIndex.zero...LogIndex(UInt64(limits[group]))
                for (place, step) in log.enumerated() {
                    cut.note(step.stage, step.sequence, on: step.link, at: LogIndex(UInt64(place + 1)))
                }
            }

            let found = cut.latest(within: bounds)

            let all = limits.reduce([[Int]()]) { cuts, limit in cuts.flatMap { cut in (0...limit).map { cut + [$0] } } }
            let expected = all.last { Self.isConsistent(logs, $0) }
            let ends = found.ends.sorted { $0.key < $1.key }.map { Int($0.value.rawValue) }
            #expect(ends == expected && found.gaps.isEmpty, "seed \(seed)")
            if expected != limits { movedBack += 1 }
        }
        #expect(movedBack > 50)
    }

    @Test func `a group that cannot go back far enough leaves a gap`() throws {
        var cut = ConsistentCut()
        let link = ConsistentCut.Link(from: 1, to: 2)
        cut.note(.sent, 4, on: link, at: 10)
        cut.note(.received, 6, on: link, at: 20)
        cut.note(.received, 7, on: link, at: 21)

        let found = cut.latest(within: [1: 10...12, 2: 20...25])

        let gap = try #require(found.gaps.first)
        #expect(found.ends == [1: 12, 2: 20] && found.gaps.count == 1)
        #expect(gap.link == link && gap.missing == .sent && gap.sequences == 5...6)
    }
}
