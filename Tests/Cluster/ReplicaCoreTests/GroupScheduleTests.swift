import Basics
import ReplicaCore
import Testing

/// What groups that share threads do when.
@Suite struct GroupScheduleTests {
    private func due(_ schedule: inout GroupSchedule, at time: Int64) -> [UInt32] {
        schedule.takeDue(now: WallTime(time)).map(\.rawValue)
    }

    @Test func `a round has each woken group once, in the order of waking, and then those whose time has come`() {
        var schedule = GroupSchedule()
        schedule.rest(1, until: 20)
        schedule.rest(2, until: 10)
        schedule.rest(3, until: 21)
        #expect(schedule.wakeTime == WallTime(10))
        for group: UInt32 in [5, 4, 5] { schedule.wake(GroupID(group)) }
        #expect(schedule.hasReady && schedule.wakeTime == WallTime.min)

        let round = due(&schedule, at: 20)

        #expect(round == [5, 4, 2, 1])
        #expect(schedule.wakeTime == WallTime(21))
    }

    @Test func `a group that was stepped or removed is not stepped for an earlier stateRequest`() {
        var schedule = GroupSchedule()
        for group: UInt32 in [1, 2] {
            schedule.rest(GroupID(group), until: 10)
            schedule.wake(GroupID(group))
        }
        schedule.remove(2)

        let round = due(&schedule, at: 0)

        #expect(round == [1])
        #expect(schedule.wakeTime == WallTime.max)
    }

    @Test func `a group that always has work does not keep another from its time`() {
        var schedule = GroupSchedule()
        schedule.rest(2, until: 1)
        var rounds: [[UInt32]] = []
        for time: Int64 in 0...2 {
            schedule.wake(1)
            rounds.append(due(&schedule, at: time))
        }
        #expect(rounds == [[1], [1, 2], [1]])
    }

    @Test func `a thousand groups are each stepped at the last time that they named`() {
        var schedule = GroupSchedule()
        var times: [UInt32: Int64] = [:]
        for number: Int64 in 0..<5_000 {
            let group = UInt32(number * 7 % 1_000)
            let time: Int64? = number % 11 == 0 ? nil : number * 7_919 % 101
            times[group] = time
            if let time {
                schedule.rest(GroupID(group), until: WallTime(time))
            } else {
                schedule.remove(GroupID(group))
            }
        }
        for time: Int64 in 0...100 {
            let expected = times.filter { $0.value == time }.keys.sorted()
            let round = due(&schedule, at: time)
            #expect(round == expected)
        }
    }

    @Test func `group 0 has a thread to itself, and the others get the one with the fewest`() {
        var assignment = ThreadAssignment(sharedThreads: 2)
        var threads: [Int] = []
        for group: UInt32 in [2, 4, 0, 6, 4] { threads.append(assignment.assign(GroupID(group))) }
        #expect(threads == [1, 2, 0, 1, 2])

        let released = [assignment.release(2), assignment.release(2)]
        let next = assignment.assign(8)

        #expect(released == [1, nil])
        #expect(next == 1)
    }

    @Test(
        arguments: [
            (200, 8, 8), (500, 8, 4), (200, 3, 8), (200, 1, 8), (3_000, 8, 1), (30, 1_000, 8),
            (12, 1, 1), (12, 4, 8), (3, 8, 1), (3, 1_000, 1),
        ] as [(Int, Int, Int64)]
    )
    func `a group below the full rate writes less often`(rate: Int, groups: Int, stretch: Int64) {
        var pace = WriteSchedule(now: 0)
        pace.note(ended: rate, saved: 0, groups: groups, now: 999)
        #expect(pace.stretch == 1)
        pace.note(ended: 0, saved: 0, groups: groups, now: 1_000)
        #expect(pace.stretch == stretch)
        #expect(pace.saveStretch == min(stretch, 4))

        pace.note(ended: 0, saved: 0, groups: groups, now: 6_000)

        #expect(pace.stretch == 1)
    }

    @Test(arguments: [(1, 1), (3, 3), (100, 8)] as [(Int, Int64)])
    func `while searches force saves, only the number of groups stretches the intervals`(groups: Int, stretch: Int64) {
        var pace = WriteSchedule(now: 0)
        pace.note(ended: 100, saved: 1, groups: groups, now: 500)
        pace.note(ended: 100, saved: 2, groups: groups, now: 1_000)
        #expect(pace.stretch == stretch)

        pace.note(ended: 1_000, saved: 3, groups: groups, now: 6_000)

        #expect(pace.stretch == 8)
    }

    @Test func `hosts that began at different times come to tick together`() throws {
        var ticks: [WallTime] = []
        for offset: Int64 in [1, 30] {
            let harness = try ReplicaHarness(voters: [1, 2, 3])
            let host = GroupHost(replica: harness.replica, timing: HostTiming(), time: WallTime(1_007 + offset))
            host.alignTick(phase: 7)
            ticks.append(host.nextTick)
        }
        #expect(ticks == [WallTime(1_057), WallTime(1_057)])
    }
}
