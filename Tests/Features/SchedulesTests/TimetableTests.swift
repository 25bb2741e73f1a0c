import Basics
import JSON
import StateMachine
import Testing

@testable import Schedules

/// Which instants a definition has. `cronsim` and `holidays` check many more, in *ScheduleTests* of the whole.
@Suite struct TimetableTests {
    private func times(_ cron: String, _ more: String = "", from: String, count: Int64) throws -> String {
        let zone = more.contains("timeZone") ? "" : #","timeZone":"Europe/Berlin""#
        return try ScheduleWorld().preview(#""cron":"\#(cron)"\#(zone)\#(more)"#, from: from, count: count).times
            .joined(separator: " ")
    }

    /// The table of docs/reference/schedules.md.
    @Test(arguments: [
        ("30 2 * * *", "03-29T01:00 03-30T00:30", "10-25T00:30 10-26T01:30"),
        ("0 3 * * *", "03-29T01:00 03-30T01:00", "10-25T02:00 10-26T02:00"),
        ("15 2,3 * * *", "03-29T01:00 03-29T01:15 03-30T00:15", "10-25T00:15 10-25T02:15 10-26T01:15"),
        ("*/30 2 * * *", "03-30T00:00 03-30T00:30", "10-25T00:00 10-25T00:30 10-25T01:00 10-25T01:30 10-26T01:00"),
        ("0 */1 * * *", "03-29T00:00 03-29T01:00 03-29T02:00", "10-25T00:00 10-25T01:00 10-25T02:00"),
        ("0 0,30 2,3 * * *", "03-29T01:00 03-29T01:30", "10-25T00:00 10-25T00:30 10-25T02:00"),
    ])
    func `when the clocks change, a time of day fires once and a rhythm goes on`(
        cron: String,
        spring: String,
        autumn: String
    ) throws {
        for (from, expected) in [("2026-03-29T00:00:00Z", spring), ("2026-10-25T00:00:00Z", autumn)] {
            #expect(try times(cron, from: from, count: Int64(expected.split(separator: " ").count)) == expected)
        }
    }

    @Test func `the other daylight-saving policies skip the lost time and fire the repeated one twice`() throws {
        let skip = #","skippedTime":"skip""#
        #expect(try times("30 2 * * *", skip, from: "2026-03-29", count: 2) == "-03-29T01:00 03-30T00:30")
        #expect(try times("0 2,3 * * *", skip, from: "2026-03-29", count: 2) == "03-29T01:00 03-30T00:00")
        let both = #","repeatedTime":"both""#
        #expect(try times("30 2 * * *", both, from: "2026-10-25", count: 3) == "10-25T00:30 10-25T01:30 10-26T01:30")
    }

    @Test func `a change of the clocks is found from far away, at midnight, and when it is half an hour`() throws {
        #expect(try times("30 2 29 3 *", from: "2025-04-01", count: 2) == "03-29T01:00 03-29T00:30")
        #expect(try times("30 2 25 10 *", from: "2026-10-25T01:10:00Z", count: 1) == "10-25T00:30")
        let (chile, island) = (#","timeZone":"America/Santiago""#, #","timeZone":"Australia/Lord_Howe""#)
        #expect(try times("@daily", chile, from: "2024-09-07T12:00", count: 2) == "09-08T04:00 09-09T03:00")
        #expect(try times("15 2 * * *", island, from: "2024-10-06", count: 2) == "10-05T15:30 10-06T15:15")
    }

    @Test(arguments: [
        ("0 12 L * *", "01-31 02-28"), ("0 12 LW * *", "01-30 02-27"), ("0 12 1W * *", "01-01 02-02"),
        ("0 12 * * FRI#2", "01-09 02-13"), ("0 12 ? * 5L", "01-30 02-27"), ("0 12 L-2 * ?", "01-29 02-26"),
        ("0 12 3 * MON", "01-03 01-05"), ("0 12 */2 * MON", "01-05 01-19"), ("0 12 30 2 MON", "02-02 02-09"),
    ])
    func `days are named as in crontabs, and with L, W and #`(cron: String, days: String) throws {
        #expect(try times(cron, from: "2026-01-01", count: 2).replacing("T11:00", with: "") == days)
    }

    @Test func `an interval counts the time that passes, from its start or from 1970, up to its end`() throws {
        let world = try ScheduleWorld()
        let daily =
            #""every":"P1D","timeZone":"Europe/Berlin","startsAt":"2026-03-28T09:00","endsAt":"2026-03-30T10:00""#

        #expect(
            try world.preview(daily, from: "2026-01-01", count: 9).times == [
                "03-28T08:00", "03-29T08:00", "03-30T08:00",
            ]
        )
        let quarters = try world.preview(#""every":"PT15M","timeZone":"UTC""#, from: "2026-01-01T00:07", count: 2)
        #expect(quarters.times == ["01-01T00:15", "01-01T00:30"])
    }

    // MARK: Calendars

    private static let easter = """
        {"holidays":[{"name":"Good Friday","easter":-2},{"name":"Easter Monday","easter":1},
        {"name":"Stocktaking","date":"2026-04-09","through":"2026-04-10"}],"extraWorkdays":["2026-04-11"]}
        """

    @Test(arguments: [
        (
            "0 8,9 * * *", "skip",
            "04-02T08:00 04-02T09:00 -04-03T08:00 -04-04T08:00 -04-05T08:00 -04-06T08:00 04-07T08:00"
        ),
        ("0 8,9 3-5,10 4 *", "next-workday", "04-07T08:00 04-07T09:00 04-11T08:00 04-11T09:00"),
        ("0 8,9 3-5,10 4 *", "previous-workday", "04-02T08:00 04-02T09:00 04-08T08:00 04-08T09:00"),
        ("0 8 * * *", "next-workday", "04-02T08:00 04-07T08:00 04-08T08:00 04-11T08:00 04-13T08:00"),
    ])
    func `a day off is skipped as a whole, or its runs move to a working day once`(
        cron: String,
        policy: String,
        expected: String
    ) throws {
        let world = try ScheduleWorld()
        try world.saveCalendar(Self.easter)
        let definition = #""cron":"\#(cron)","timeZone":"UTC","calendar":"c","onHoliday":"\#(policy)""#

        let found = try world.preview(
            definition,
            from: "2026-04-02",
            count: Int64(expected.split(separator: " ").count)
        )

        #expect(found.times.joined(separator: " ") == expected)
        #expect(found.reasons.first?.hasSuffix("holiday: Good Friday") ?? (cron == "0 8 * * *"))
    }

    private static func ics(_ events: String...) -> String {
        let text = (["BEGIN:VCALENDAR"] + events.map { "BEGIN:VEVENT\r\n\($0)\r\nEND:VEVENT" } + ["END:VCALENDAR\r\n"])
        let members = JSONValue(members: ["ics": .string(text.joined(separator: "\r\n"))])
        return String(decoding: members.serialized(), as: UTF8.self)
    }

    @Test func `events of an iCalendar file become holidays`() throws {
        let text = Self.ics(
            "SUMMARY;ALTREP=\"cid:a\":Plant\\, clo\r\n sed\r\nDTSTART;VALUE=DATE:20260707\r\nDTEND;VALUE=DATE:20260709"
                + "\r\nBEGIN:VALARM\r\nSUMMARY:Ring\r\nDURATION:PT5M\r\nEND:VALARM",
            "SUMMARY:Thanks\r\nDTSTART:20241128\r\nRRULE:FREQ=YEARLY;BYMONTH=11;BYDAY=4TH;UNTIL=20271101T000000Z",
            "SUMMARY:Founded\r\nDTSTART:20250303\r\nDURATION:P1D\r\nRRULE:FREQ=YEARLY;COUNT=2",
            "SUMMARY:Called off\r\nDTSTART:20260601\r\nSTATUS:CANCELLED"
        )

        let calendar = try WorkCalendar(ICalendar.importing(Array(text.utf8)))

        let first = try ScheduleWorld.seconds("2026-01-01") / Zone.day
        let holidays = (first..<first + 730).compactMap { day in
            calendar.closure(on: day).map { "\(Zone.text(ofUTC: day * Zone.day).prefix(10)) \($0)" }
        }
        #expect(
            holidays.filter { $0.contains("holiday") } == [
                "2026-03-03 holiday: Founded", "2026-07-07 holiday: Plant, closed", "2026-07-08 holiday: Plant, closed",
                "2026-11-26 holiday: Thanks",
            ]
        )
    }

    @Test(arguments: [
        "DTSTART:20260101T090000Z", "DTSTART:20260101\r\nRRULE:FREQ=WEEKLY", "DTSTART:20260230",
        "DTSTART:20260101\r\nRRULE:FREQ=YEARLY\r\nEXDATE:20270101", "DTSTART:20260101\r\nRRULE:FREQ=YEARLY;BYDAY=1TH",
    ])
    func `an event that is no plain holiday is refused by its name`(event: String) {
        #expect(refusal { try ScheduleWorld().saveCalendar(Self.ics("SUMMARY:Odd\r\n" + event)) }.contains("'Odd'"))
    }

    // MARK: Wrong definitions

    @Test(arguments: [
        (#""cron":"0 8 * * *""#, "'timeZone' must be"), (#""cron":"0 8 * * *","timeZone":"Mars""#, "time zone 'Mars'"),
        (#""cron":"0 8 30 2 *","timeZone":"UTC""#, "fits some day, like '30 7 * * MON-FRI', but is"),
        (#""cron":"8 * * *","timeZone":"UTC""#, "five or six"),
        (#""every":"P1M","timeZone":"UTC""#, "'every' must be"),
        (#""every":"PT0.5S","timeZone":"UTC""#, "'every' must be"),
        (#""every":"PT1S","cron":"@daily""#, "exactly one"), (#""crom":"@daily""#, "'crom' is unknown"),
        (#""at":"2020-01-01T00:00","timeZone":"UTC""#, "in the future"),
        (#""every":"PT1S","timeZone":"UTC","maxRunning":2"#, "only with the overlap policy"),
        (#""every":"PT1S","timeZone":"UTC","variables":{"schedule":1}"#, "'schedule' is reserved"),
        (#""every":"PT1S","timeZone":"UTC","startsAt":"2027-01-02","endsAt":"2027-01-01""#, "after 'startsAt'"),
    ])
    func `a wrong definition is refused with what is wrong`(properties: String, words: String) {
        #expect(refusal { try ScheduleWorld().save(properties) }.contains(words))
    }

    @Test func `damaged definitions are refused or taken, and never trap`() throws {
        var random = SplitMix64(seed: 7)
        let world = try ScheduleWorld()
        try world.saveCalendar(Self.easter)
        let schedule =
            #""cron":"0 8 L,3W * 5#2","timeZone":"Europe/Berlin","calendar":"c","onHoliday":"next-workday","#
            + #""startsAt":"2026-02-01T10:00+01:00","jitter":"PT5M","misfire":"all","catchUpLimit":60"#
        let event = "DTSTART:20241128\r\nDTEND:20241129\r\nRRULE:FREQ=YEARLY;BYMONTH=11;BYDAY=-1TH;UNTIL=20271101"
        var refused = 0

        for round in 0..<900 {
            var bytes = Array([schedule, Self.easter, Self.ics(event)][round % 3].utf8)
            for _ in 0...round % 2 {
                bytes[Int.random(in: bytes.indices, using: &random)] =
                    "0199-#L:=*/,".utf8.randomElement(using: &random) ?? 0
            }
            let text = String(decoding: bytes, as: UTF8.self)
            do {
                if round % 3 == 0 {
                    _ = try world.preview(text, from: "2026-01-01", count: 3)
                } else {
                    try world.saveCalendar(text)
                }
            } catch is Rejection {
                refused += 1
            }
        }

        #expect((300..<880).contains(refused))
    }
}
