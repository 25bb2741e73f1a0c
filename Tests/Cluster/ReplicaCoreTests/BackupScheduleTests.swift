import BackupCore
import Basics
import Testing

@Suite struct BackupScheduleTests {
    @Test func `a backup is due unless there is a recent one`() {
        let schedule = BackupSchedule(interval: 100, retention: 1_000)

        #expect(schedule.isDue(backups: [], now: 500))
        #expect(!schedule.isDue(backups: [300, 401], now: 500))
        #expect(schedule.isDue(backups: [300, 400], now: 500))
        #expect(schedule.isDue(backups: [300, 9_000], now: 500))
    }

    @Test func `backups that are dated in the future keep their interval`() {
        var schedule = BackupSchedule(interval: 100, retention: 1_000)
        schedule.finished(isSuccess: true, now: 500)

        #expect(!schedule.isDue(backups: [9_000, 9_001], now: 599))
        #expect(schedule.isDue(backups: [9_000, 9_001], now: 600))
        #expect(schedule.isDue(backups: [], now: 501))
    }

    @Test func `a broken archive calls for a backup, and failures back off`() {
        var schedule = BackupSchedule(interval: nil, retention: 1_000)
        #expect(!schedule.isDue(backups: [], now: 0))

        schedule.archiveBroke()
        for _ in 0..<3 { schedule.finished(isSuccess: false, now: 0) }

        #expect(!schedule.isDue(backups: [0], now: 3_999))
        #expect(schedule.isDue(backups: [0], now: 4_000))
        schedule.finished(isSuccess: true, now: 4_000)
        #expect(!schedule.isDue(backups: [4_000], now: 9_000))
    }

    @Test func `the backup that the retention period starts from is kept`() {
        let schedule = BackupSchedule(interval: 100, retention: 1_000)

        #expect(schedule.expiredCount(backups: [100, 200, 300], now: 1_199) == 0)
        #expect(schedule.expiredCount(backups: [100, 200, 300], now: 1_200) == 1)
        #expect(schedule.expiredCount(backups: [100, 200, 300], now: 99_000) == 2)
    }

    @Test func `keys jump further with every restore, and also by a clock that is behind`() throws {
        let now: WallTime = 1_800_000_000_000

        let first = try #require(KeyJump.counter(after: 5_000, now: now))

        #expect(KeyJump.counter(after: 5_000, now: now + 1_000) == first + 1_024_000)
        #expect(KeyJump.counter(after: first, now: 0) == first + 1_099_511_627_776)
        #expect(KeyJump.counter(after: 5_000, now: 4_000_000_000_000) == nil)
    }
}
