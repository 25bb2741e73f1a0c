import Basics
import Records
import StateMachine
import Testing

@testable import Schedules

/// The world begins on Monday, 5 January 2026, at noon.
@Suite struct ExpectationTests {
    private static let nightly = #""cron":"0 2 * * *","timeZone":"Europe/Berlin""#
    private static let daily = #","expect":{"successEvery":"25h"}"#

    private func due(in world: ScheduleWorld) throws -> String? {
        try world.state.rows(ExpectationRecord.self).scan(limit: 1).first?.successDueAt
            .map { String(Zone.text(ofUTC: $0.seconds).dropFirst(5).prefix(11)) }
    }

    @Test func `only a success moves the deadline, however few runs are kept`() throws {
        let world = try ScheduleWorld()
        try world.save(Self.nightly + Self.daily + #","keepRuns":1"#)
        #expect(try due(in: world) == "01-06T13:00")

        try world.pass(seconds: 14 * 3_600)
        try world.finish()
        try world.pass(seconds: Zone.day)
        try world.finish(as: .canceled)
        try world.save(Self.nightly + Self.daily + #","description":"another""#)

        #expect(try due(in: world) == "01-07T03:00")
    }

    @Test(arguments: [Self.nightly, #""message":{"name":"m"},"timeZone":"Europe/Berlin""#])
    func `days off do not count`(cause: String) throws {
        let world = try ScheduleWorld(at: "2026-01-09T01:10:00Z")
        try world.saveCalendar("{}")
        try world.save(cause + #","calendar":"c""# + Self.daily)
        #expect(try due(in: world) == "01-12T02:10")

        try world.saveCalendar(#"{"holidays":[{"date":"2026-01-12"}]}"#)
        #expect(try due(in: world) == "01-13T02:10")
        try world.saveCalendar(#"{"workdays":[]}"#)
        #expect(try due(in: world) == nil)
    }

    @Test func `nothing is expected before the start, or once it is taken back`() throws {
        let world = try ScheduleWorld()
        try world.save(Self.nightly + #","startsAt":"2026-02-01","expect":{"successEvery":"1d1h30m"}"#)
        #expect(try due(in: world) == "02-02T00:30")

        try world.save(Self.nightly)
        #expect(try world.state.rows(ExpectationRecord.self).scan(limit: 1).isEmpty)
        try world.save(Self.nightly + #","expect":{"finishWithin":"PT2H"}"#)
        #expect(try world.state.rows(ExpectationRecord.self).scan(limit: 1).map(\.finishWithin) == [7_200_000])
        try world.send(DeleteSchedule(ScheduleWorld.address))
        #expect(try world.state.rows(ExpectationRecord.self).scan(limit: 1).isEmpty)
    }

    @Test(arguments: [
        (#""expect":{}"#, "needs 'successEvery'"), (#""expect":{"succesEvery":"1h"}"#, "is unknown"),
        (#""expect":{"successEvery":"25"}"#, "'expect.successEvery' must be"),
        (#""expect":{"finishWithin":"P1M"}"#, "'expect.finishWithin' must be"),
        (#""expect":{"finishWithin":"0s"}"#, "must be"), (#""expect":{"finishWithin":"99999999999d"}"#, "must be"),
        (#""calendar":"c","timeZone":"UTC","expect":{"finishWithin":"1h"}"#, "applies only with"),
        (#""calendar":"c","expect":{"successEvery":"1h"}"#, "'timeZone' must be"),
        (#""timeZone":"UTC","expect":{"successEvery":"1h"}"#, "applies only with"),
        (#""calendar":"c","timeZone":"Mars","expect":{"successEvery":"1h"}"#, "time zone 'Mars'"),
    ])
    func `what would have no effect is refused`(properties: String, reason: String) throws {
        let world = try ScheduleWorld()
        #expect(refusal { try world.save(#""message":{"name":"m"},"# + properties) }.contains(reason))
    }
}
