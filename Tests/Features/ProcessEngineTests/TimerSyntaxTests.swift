import BPMNModel
import Basics
import FEEL
import Testing

@testable import ProcessEngine

@Suite struct TimerSyntaxTests {
    private static let intervals: [(String, Int64, Int64)] = [
        ("PT1S", 0, 1_000), ("P1D", 0, 86_400_000), ("P2W", 0, 1_209_600_000), ("P1M", 1, 0), ("PT1M", 0, 60_000),
        ("P1Y2M3DT4H5M6.789S", 14, 273_906_789), ("-P1Y", -12, 0), ("-PT0.5S", 0, -500), ("PT0.0019S", 0, 1),
        ("P0D", 0, 0), ("PT36H", 0, 129_600_000), ("PT-1H", 0, -3_600_000), ("PT-1H-30M", 0, -5_400_000),
        ("PT-0.5S", 0, -500), ("P-1D", 0, -86_400_000), ("P-1Y2M", -10, 0), ("-PT-6H+3M", 0, 21_420_000),
        ("+PT1H", 0, 3_600_000), ("P-2W", 0, -1_209_600_000), ("PT1,5S", 0, 1_500), ("PT1H-1S", 0, 3_599_000),
        ("PT30s", 0, 30_000), ("p1mt1m", 1, 60_000),
    ]

    @Test(arguments: intervals) func `intervals are read`(text: String, months: Int64, milliseconds: Int64) {
        #expect(TimerInterval(text) == TimerInterval(months: months, milliseconds: milliseconds))
    }

    @Test(arguments: [
        "", "P", "-P", "PT", "P1DT", "1D", "P1", "PD", "P1D1Y", "PT1S1M", "PT1.5M", "PT1.S", "PT.5S", "P1W2D", "P1DW",
        "PT-H", "P5S", "PTS5", "P-", "PT--1H", "PT-S", "PT-.5S", "--P1D", "P-768614336404564650Y-8M", "P1D ", " P1D",
        "PT1H1H", "P999999999999999999Y", "P9999999999999999999D", "P1\u{0661}D",
    ])
    func `what is no interval is refused`(text: String) {
        #expect(TimerInterval(text) == nil)
    }

    @Test(arguments: [
        "R/PT1H", "R1/P1D", "R2147483647/P1Y", "R3/2027-01-01T00:00:00Z/PT1H", "0 0 9 * * MON-FRI", "@daily",
    ])
    func `cycles are read`(text: String) {
        #expect(TimerCycleSyntax(text) != nil)
    }

    @Test(arguments: [
        "", "R", "R/", "R0/PT1H", "R-1/PT1H", "R+1/PT1H", "R/PT0S", "R/-PT1H", "R99999999999/PT1H", "RR/PT1H", "R1PT1H",
        "* * * * *", "* * * * * * *", "60 * * * * *", "* * 24 * * *", "* * * 0 * *", "* * * * 13 *", "* * * * * 8",
        "5-1 * * * * *", "*/0 * * * * *", "*/9223372036854775807 * * * * *", "1/2/3 * * * * *", ", * * * * *",
        "@nightly", "? * * * * *", "* * * * ? *", "* * * L-0 * *", "* * * L-31 * *", "* * * 0W * *", "* * * 32W * *",
        "* * * W * *", "* * * 1-5W * *", "* * * L/2 * *", "* * * ?,1 * *", "* * * * L *", "L * * * * *", "* * * * * L",
        "* * * * * 8L", "* * * * * MON#0", "* * * * * MON#6", "* * * * * #1", "* * * * * MON#", "* * * * * FRI-MON",
        "* * * 1#1 * *", "* * * * * 1W", "* * * +1 * *", "0 0 0 L+1 * *",
        "- * * * * *",
    ])
    func `what is no cycle is refused`(text: String) {
        #expect(TimerCycleSyntax(text) == nil)
    }

    private static let cronTimes: [(String, String, String?)] = [
        ("0 0 9 * * MON-FRI", "2027-01-15T08:00:00Z", "2027-01-15T09:00:00Z"),
        ("0 0 9 * * MON-FRI", "2027-01-15T09:00:00Z", "2027-01-18T09:00:00Z"),
        ("* * * * * *", "2027-01-15T08:00:00.999Z", "2027-01-15T08:00:01Z"),
        ("59 59 23 31 12 *", "2027-12-31T23:59:59Z", "2028-12-31T23:59:59Z"),
        ("0 0 0 29 2 *", "2027-01-01T00:00:00Z", "2028-02-29T00:00:00Z"),
        ("0 0 0 29 2 *", "2096-02-29T00:00:00Z", "2104-02-29T00:00:00Z"),
        ("0 0 0 29 FEB MON", "2028-03-01T00:00:00Z", "2044-02-29T00:00:00Z"),
        ("0 0 0 30 2 *", "2027-01-01T00:00:00Z", nil),
        ("0 */15 * * * *", "2027-01-15T08:50:00Z", "2027-01-15T09:00:00Z"),
        ("0 5/20 8 * * ?", "2027-01-15T08:06:00Z", "2027-01-15T08:25:00Z"),
        ("0 0 0 * * 7", "2027-01-15T00:00:00Z", "2027-01-17T00:00:00Z"),
        ("@weekly", "2027-01-15T00:00:00Z", "2027-01-17T00:00:00Z"),
        ("@hourly", "2027-01-15T08:00:00Z", "2027-01-15T09:00:00Z"),
        ("@yearly", "2027-01-15T08:00:00Z", "2028-01-01T00:00:00Z"),
        ("0 0 0 1 1 *", "1960-06-01T00:00:00Z", "1961-01-01T00:00:00Z"),
        ("0 0 0 * * FRI-SUN", "2027-01-17T00:00:00Z", "2027-01-22T00:00:00Z"),
        ("0 0 0 * * 7-1", "2027-01-15T00:00:00Z", "2027-01-17T00:00:00Z"),
        ("0 0 0 * * sun-tue", "2027-01-16T00:00:00Z", "2027-01-17T00:00:00Z"),
        // The last day, and days before it.
        ("0 0 9 L * *", "2027-01-31T09:00:00Z", "2027-02-28T09:00:00Z"),
        ("0 0 9 L * ?", "2028-02-01T00:00:00Z", "2028-02-29T09:00:00Z"),
        ("0 0 9 L 4 *", "2027-01-01T00:00:00Z", "2027-04-30T09:00:00Z"),
        ("0 0 9 l * *", "2100-02-01T00:00:00Z", "2100-02-28T09:00:00Z"),
        ("0 0 0 L-3 * *", "2027-01-01T00:00:00Z", "2027-01-28T00:00:00Z"),
        ("0 0 0 L-3 * *", "2027-01-28T00:00:00Z", "2027-02-25T00:00:00Z"),
        ("0 0 0 L-30 * *", "2027-01-01T00:00:00Z", "2027-03-01T00:00:00Z"),
        ("0 0 0 1,L * *", "2027-01-02T00:00:00Z", "2027-01-31T00:00:00Z"),
        ("0 0 0 1,L * *", "2027-01-31T00:00:00Z", "2027-02-01T00:00:00Z"),
        ("0 0 0 L * FRI", "2027-01-01T00:00:00Z", "2027-04-30T00:00:00Z"),
        // The weekday nearest to a day: Saturday the 16th, Sunday the 17th, Saturday the 1st, Sunday the 31st.
        ("0 0 0 16W 1 *", "2027-01-01T00:00:00Z", "2027-01-15T00:00:00Z"),
        ("0 0 0 17W 1 *", "2027-01-01T00:00:00Z", "2027-01-18T00:00:00Z"),
        ("0 0 0 15W 1 *", "2027-01-01T00:00:00Z", "2027-01-15T00:00:00Z"),
        ("0 0 0 1W * *", "2027-04-30T00:00:00Z", "2027-05-03T00:00:00Z"),
        ("0 0 0 1W * *", "2027-07-31T00:00:00Z", "2027-08-02T00:00:00Z"),
        ("0 0 0 31W * *", "2027-01-01T00:00:00Z", "2027-01-29T00:00:00Z"),
        ("0 0 0 31W * *", "2027-01-29T00:00:00Z", "2027-03-31T00:00:00Z"),
        ("0 0 0 30W 2 *", "2027-01-01T00:00:00Z", nil),
        // The last weekday.
        ("0 0 0 LW * *", "2027-01-01T00:00:00Z", "2027-01-29T00:00:00Z"),
        ("0 0 0 LW * *", "2027-02-01T00:00:00Z", "2027-02-26T00:00:00Z"),
        ("0 0 0 LW * *", "2027-03-01T00:00:00Z", "2027-03-31T00:00:00Z"),
        ("0 0 0 lw 7 *", "2027-03-01T00:00:00Z", "2027-07-30T00:00:00Z"),
        // The last Friday and the like.
        ("0 0 0 * * FRIL", "2027-01-01T00:00:00Z", "2027-01-29T00:00:00Z"),
        ("0 0 0 * * 5L", "2027-01-29T00:00:00Z", "2027-02-26T00:00:00Z"),
        ("0 0 0 ? * 7L", "2027-01-01T00:00:00Z", "2027-01-31T00:00:00Z"),
        ("0 0 0 ? * 0L", "2028-02-01T00:00:00Z", "2028-02-27T00:00:00Z"),
        ("0 0 0 ? * MON,FRIL", "2027-01-26T00:00:00Z", "2027-01-29T00:00:00Z"),
        // The second Friday and the like.
        ("0 0 0 ? * FRI#2", "2027-01-01T00:00:00Z", "2027-01-08T00:00:00Z"),
        ("0 0 0 ? * 5#2", "2027-01-08T00:00:00Z", "2027-02-12T00:00:00Z"),
        ("0 0 0 ? * MON#1", "2027-01-01T00:00:00Z", "2027-01-04T00:00:00Z"),
        ("0 0 0 ? * MON#5", "2027-01-01T00:00:00Z", "2027-03-29T00:00:00Z"),
        ("0 0 0 ? * 0#5", "2027-02-01T00:00:00Z", "2027-05-30T00:00:00Z"),
        ("0 0 0 ? * MON#1,MON#3", "2027-01-04T00:00:00Z", "2027-01-18T00:00:00Z"),
        ("0 0 0 29 2 MON#5", "2028-03-01T00:00:00Z", "2044-02-29T00:00:00Z"),
    ]

    @Test(arguments: cronTimes) func `a cron expression finds its next time`(
        text: String,
        now: String,
        expected: String?
    ) throws {
        let cron = try #require(CronSchedule(text))
        let next = cron.next(after: try Self.time(now).rawValue)
        #expect(next == (try expected.map { try Self.time($0).rawValue }))
    }

    @Test func `a cron expression far beyond the calendar has no next time`() throws {
        let cron = try #require(CronSchedule("* * * * * *"))
        #expect(cron.next(after: .max) == nil)
        #expect(cron.next(after: .min) == nil)
    }

    private static let cycles: [(String, String, String, String)] = [
        ("R/PT1H", "2027-01-15T08:00:00Z", "2027-01-15T08:00:00Z", "2027-01-15T09:00:00Z"),
        ("R/PT1H", "2027-01-15T08:00:00Z", "2027-01-15T12:30:00Z", "2027-01-15T13:00:00Z"),
        ("R/P1M", "2027-01-15T08:00:00Z", "2027-04-20T08:00:00Z", "2027-05-15T08:00:00Z"),
        ("R/P1M", "0001-01-01T00:00:00Z", "2027-04-20T08:00:00Z", "2027-05-01T00:00:00Z"),
        ("R/P1Y", "2024-02-29T00:00:00Z", "2024-02-29T00:00:00Z", "2025-02-28T00:00:00Z"),
        ("R/P1MT1H", "2027-01-15T08:00:00Z", "2027-01-15T08:00:00Z", "2027-02-15T09:00:00Z"),
        ("@daily", "2027-01-15T00:00:00Z", "2027-01-20T08:00:00Z", "2027-01-21T00:00:00Z"),
    ]

    @Test(arguments: cycles) func `a cycle goes on after now, in its rhythm`(
        text: String,
        due: String,
        now: String,
        expected: String
    ) throws {
        let cycle = try TimerCycle(text, rules: FixedOffsetRules())
        #expect(try cycle.nextDue(after: Self.time(due), now: Self.time(now)) == Self.time(expected))
    }

    @Test func `a cycle that began before the calendar goes on at once`() throws {
        for interval in ["PT0.001S", "P1M", "P1Y", "P1MT1S", "P999999999D"] {
            let cycle = try TimerCycle("R/\(interval)", rules: FixedOffsetRules())
            let now = try Self.time("2027-01-15T08:00:00Z")
            for due in [GroupTime.min, GroupTime(-1 << 62), 0] {
                // Beyond the range it is refused, but it neither hangs nor traps.
                if let next = try? cycle.nextDue(after: due, now: now) { #expect(next > now) }
            }
            _ = try? cycle.nextDue(after: .max, now: now)
            _ = try? cycle.nextDue(after: .max, now: .max)
        }
    }

    private static func time(_ text: String) throws -> GroupTime {
        GroupTime(try #require(FEELDateTime(text)?.epochMilliseconds(FixedOffsetRules())))
    }
}
