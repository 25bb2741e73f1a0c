import FEEL
import StateMachine

/// An instant of a schedule, in seconds since 1970.
struct Occurrence: Hashable {
    var time: Int64
    /// Why nothing runs then; nil if something does.
    var skipReason: String?
    /// Why it differs from the rule's own time.
    var note: String?
    /// The last second of a day that is left out as a whole.
    var lastOfDay: Int64?

    /// The next one comes after this.
    var end: Int64 { max(time, lastOfDay ?? time) }
}

/// The instants of a schedule: a pure function of its timing, its calendar and the rules of its zone.
struct Timetable {
    /// How many days a run is moved at most to reach a working day. Beyond that it is skipped.
    private static let longestMove: Int64 = 40
    /// No clock changes by as much.
    private static let reach = 2 * Zone.day

    let zone: Zone
    private let timing: Timing
    private let calendar: WorkCalendar?
    private let start: Int64?
    private let end: Int64?

    init(_ timing: Timing, calendar: WorkCalendar?, rules: any TimeZoneRules) throws(Rejection) {
        let zone = try Zone(timing.zone, rules: rules)
        self.zone = zone
        self.timing = timing
        self.calendar = calendar
        start = timing.startsAt?.instant(in: zone)
        end = timing.endsAt?.instant(in: zone)
        if let start, let end, end < start { throw .invalid("'endsAt' must be after 'startsAt'") }
    }

    /// Nil when there is no other.
    func next(after instant: Int64) -> Occurrence? {
        let from = max(instant, start.map { $0 - 1 } ?? instant)
        var found: Occurrence?
        switch timing.rule {
        case .cron(let cron): found = next(of: cron, after: from)
        case .every(let seconds):
            let passed = ((from - (start ?? 0)) % seconds + seconds) % seconds
            found = Occurrence(time: from - passed + seconds)
        case .once(let moment):
            let time = moment.instant(in: zone)
            found = time > from ? Occurrence(time: time) : nil
        }
        guard var found, found.time <= end ?? .max else { return nil }
        guard let calendar else { return found }
        let day = Zone.day(of: found.time + zone.offset(at: found.time))
        if let closure = calendar.closure(on: day) {
            found.skipReason = closure
            found.lastOfDay = zone.instant(reading: (day + 1) * Zone.day) - 1
        }
        return found
    }

    /// At most `limit` occurrences of a span, and whether it has more.
    func occurrences(after instant: Int64, through last: Int64, limit: Int) -> (found: [Occurrence], hasMore: Bool) {
        var found: [Occurrence] = []
        while let next = next(after: found.last?.end ?? instant), next.time <= last {
            guard found.count < limit else { return (found, true) }
            found.append(next)
        }
        return (found, false)
    }

    // MARK: Clocks that change

    /// Goes from one span with the same offset to the next: within one, readings and instants differ by a constant.
    private func next(of cron: CronRule, after instant: Int64) -> Occurrence? {
        var (from, spanStart) = (instant, instant)
        // Each round passes a change of the clocks, a repeated reading, or a long time without either.
        for _ in 0..<10_000 {
            let offset = zone.offset(at: spanStart)
            guard let (reading, note) = reading(of: cron, after: from + offset) else { return nil }
            let time = reading - offset
            if let change = zone.change(from: spanStart, through: min(time, spanStart + Self.reach)) {
                let resumed = change + zone.offset(at: change)
                if cron.namesTimes, reading < resumed, self.reading(of: cron, after: resumed - 1)?.value != resumed {
                    let reason = "the clock jumps over \(Zone.text(ofUTC: reading).suffix(9).dropLast())"
                    return timing.skippedTime == .shift
                        ? Occurrence(time: change, note: reason) : Occurrence(time: change, skipReason: reason)
                }
                (from, spanStart) = (change - 1, change)
            } else if time > spanStart + Self.reach {
                from = max(spanStart + Self.reach, time - Self.reach) - 1
                spanStart = from
            } else if cron.namesTimes, zone.instant(reading: reading) < time {
                if timing.repeatedTime == .both { return Occurrence(time: time, note: "the clock shows this again") }
                (from, spanStart) = (time, time)
            } else {
                return Occurrence(time: time, note: note)
            }
        }
        return nil
    }

    // MARK: Days that are moved

    /// The first reading after this one at which the rule fires, once days are moved to working days. Several days that
    /// move to the same one fire once.
    private func reading(of cron: CronRule, after reading: Int64) -> (value: Int64, note: String?)? {
        guard let calendar, timing.onHoliday != .skip else { return cron.next(after: reading).map { ($0, nil) } }
        let (today, step) = (Zone.day(of: reading), Int64(timing.onHoliday == .nextWorkday ? 1 : -1))
        func workday(from day: Int64, _ step: Int64) -> Int64? {
            (0...Self.longestMove).lazy.map { day + step * $0 }.first { calendar.closure(on: $0) == nil }
        }
        // Free days just before today may move to it, or beyond.
        var first = step < 0 ? today : workday(from: today - 1, -1).map { $0 + 1 } ?? today - Self.longestMove
        while let day = cron.next(after: first * Zone.day - 1).map(Zone.day(of:)) {
            first = day + 1
            let target = workday(from: day, step) ?? day
            let shift = (target - day) * Zone.day
            guard let found = cron.next(after: max(reading - shift, day * Zone.day - 1)), Zone.day(of: found) == day
            else { continue }
            let isMoved = shift != 0 && cron.next(after: found + shift - 1) != found + shift
            guard isMoved, let closure = calendar.closure(on: day) else { return (found + shift, nil) }
            return (found + shift, "moved from \(Zone.text(ofUTC: found).prefix(10)), \(closure)")
        }
        return nil
    }
}
