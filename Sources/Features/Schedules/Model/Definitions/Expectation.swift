import BPMNModel
import StateMachine

/// What a schedule's `expect` promises. Durations are in seconds.
struct Expectation: Hashable {
    private static let longest = 400 * Zone.day
    private static let units: [Character: Int64] = ["d": Zone.day, "h": 3_600, "m": 60, "s": 1]
    /// A calendar with next to no working days sets no deadline.
    private static let dayLimit = 4_000

    let successEvery: Int64?
    let finishWithin: Int64?

    /// Nil for a definition without one.
    init?(_ definition: Properties) throws(Rejection) {
        guard let value = definition["expect"] else { return nil }
        let given = try Properties(value, allowed: ["successEvery", "finishWithin"], path: "expect.")
        let expected = "a duration from one second to 400 days, like '25h', '1h30m' or 'P2D'"
        successEvery = try given.value("successEvery", expected, Self.seconds)
        finishWithin = try given.value("finishWithin", expected, Self.seconds)
        guard successEvery != nil || finishWithin != nil else {
            throw .invalid("'expect' needs 'successEvery', 'finishWithin' or both")
        }
    }

    private static func seconds(_ text: String) -> Int64? {
        var total: Int64 = 0
        if let interval = TimerInterval(text) {
            guard interval.months == 0, interval.milliseconds % 1_000 == 0 else { return nil }
            total = interval.milliseconds / 1_000
        } else {
            var rest = text.prefix(64)
            while !rest.isEmpty {
                let digits = rest.prefix { $0.isASCII && $0.isNumber }
                rest = rest.dropFirst(digits.count)
                guard let count = Int32(digits), let unit = rest.popFirst().flatMap({ units[$0] }) else { return nil }
                total += Int64(count) * unit
            }
        }
        return text.count <= 64 && (1...longest).contains(total) ? total : nil
    }

    /// The instant at which so many seconds of working days have passed.
    static func end(of seconds: Int64, from start: Int64, in calendar: WorkCalendar, _ zone: Zone) -> Int64? {
        var time = start
        var left = seconds
        let first = Zone.day(of: start + zone.offset(at: start))
        for day in first..<first + Int64(dayLimit) {
            let midnight = max(time, zone.instant(reading: (day + 1) * Zone.day))
            if calendar.closure(on: day) == nil {
                guard left > midnight - time else { return time + left }
                left -= midnight - time
            }
            time = midnight
        }
        return nil
    }
}
