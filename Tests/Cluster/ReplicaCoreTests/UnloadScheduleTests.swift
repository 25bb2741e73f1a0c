import Basics
import ReplicaCore
import Testing

@Suite struct UnloadScheduleTests {
    /// The seconds at which a group unloads that is asked every second.
    private static func times(through end: Int64, saved: (Int64) -> UInt64) -> [Int64] {
        var pace = UnloadSchedule()
        var found: [Int64] = []
        for second in 0...end {
            let (index, now) = (LogIndex(saved(second)), WallTime(second * 1_000))
            guard pace.isDue(saved: index, now: now) else { continue }
            pace.noteUnloaded(saved: index, now: now)
            found.append(second)
        }
        return found
    }

    @Test func `a group in which nothing happens unloads at once, and then ever more seldom`() {
        let times = Self.times(through: 2_000) { _ in 1 }
        #expect(times == [0, 10, 30, 70, 150, 310, 630, 1_270, 1_910])
    }

    @Test func `a group that saves all the time unloads once in ten seconds`() {
        let times = Self.times(through: 35) { UInt64($0) }
        #expect(times == [0, 10, 20, 30])
    }

    @Test func `after a save it begins anew`() {
        let times = Self.times(through: 135) { $0 < 100 ? 1 : 2 }
        #expect(times == [0, 10, 30, 70, 100, 110, 130])
    }
}
