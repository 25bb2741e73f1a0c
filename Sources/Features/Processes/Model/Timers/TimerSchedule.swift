import BPMNModel
import Basics
import FEEL

/// When a timer is due, and how it repeats.
struct TimerSchedule {
    struct Fault: Error {
        var message: String
    }

    var dueAt: GroupTime
    /// Repetitions after the first; -1 for unlimited.
    var repetitions: Int64
    /// The text of a cycle, to find the next due time.
    var cycle: String?

    init(kind: TimerKind, value: FEELValue, now: GroupTime, rules: any TimeZoneRules) throws {
        switch kind {
        case .date:
            self.init(dueAt: try TimerSchedule.date(value, rules: rules), repetitions: 0, cycle: nil)
        case .duration:
            self.init(dueAt: try TimerSchedule.after(value, from: now), repetitions: 0, cycle: nil)
        case .cycle:
            guard case .string(let text) = value else {
                throw Fault(message: "A cycle must be a text, not \(value.typeName)")
            }
            let cycle = try TimerCycle(text, rules: rules)
            self.init(
                dueAt: try cycle.firstDue(now: now),
                repetitions: cycle.repetitions < 0 ? -1 : cycle.repetitions - 1,
                cycle: text
            )
        }
    }

    private init(dueAt: GroupTime, repetitions: Int64, cycle: String?) {
        self.dueAt = dueAt
        self.repetitions = repetitions
        self.cycle = cycle
    }

    /// The successor of a triggered timer. It keeps to the cycle, and missed occurrences fire once.
    static func next(after record: TimerRecord, now: GroupTime, rules: any TimeZoneRules) throws -> TimerRecord? {
        guard let text = record.cycle, record.repetitions != 0 else { return nil }
        var next = record
        next.dueAt = try TimerCycle(text, rules: rules).nextDue(after: record.dueAt, now: now)
        if next.repetitions > 0 { next.repetitions -= 1 }
        return next
    }

    private static func date(_ value: FEELValue, rules: any TimeZoneRules) throws -> GroupTime {
        switch value {
        case .string(let text): return try date(text, rules: rules)
        case .dateTime(let dateTime):
            if let due = dateTime.epochMilliseconds(rules) { return GroupTime(due) }
        default: break
        }
        throw Fault(message: "The timer needs a date and time, not \(value.typeName)")
    }

    static func date(_ text: String, rules: any TimeZoneRules) throws -> GroupTime {
        guard let due = FEELDateTime(TimerDateSyntax.normalized(text))?.epochMilliseconds(rules) else {
            throw Fault(message: "'\(text.prefix(200))' is not a date and time such as '2027-01-31T12:00:00Z'")
        }
        return GroupTime(due)
    }

    private static func after(_ value: FEELValue, from now: GroupTime) throws -> GroupTime {
        let interval: TimerInterval?
        switch value {
        case .string(let text): interval = TimerInterval(text)
        case .daysTimeDuration(let duration): interval = duration.totalMilliseconds.map { .init(milliseconds: $0) }
        case .yearsMonthsDuration(let duration): interval = .init(months: duration.months)
        default: interval = nil
        }
        guard let due = interval?.added(to: now) else {
            throw Fault(message: "The timer needs a duration, not \(value.typeName)")
        }
        return due
    }
}

extension TimerInterval {
    /// Adds the interval to a time; nil if the result is out of range.
    func added(to time: GroupTime) -> GroupTime? {
        var start = time.rawValue
        if months != 0 {
            guard let dateTime = FEELDateTime(epochMilliseconds: time.rawValue),
                let date = dateTime.date.addingMonths(months),
                let moved = FEELDateTime(date: date, time: dateTime.time).epochMilliseconds(FixedOffsetRules())
            else { return nil }
            start = moved
        }
        let (sum, isOverflow) = start.addingReportingOverflow(milliseconds)
        return isOverflow ? nil : GroupTime(sum)
    }
}

/// A parsed timer cycle.
struct TimerCycle {
    /// -1 for unlimited.
    let repetitions: Int64
    private let start: GroupTime?
    private let rhythm: Rhythm

    private enum Rhythm {
        case interval(TimerInterval)
        case cron(CronSchedule)
    }

    init(_ text: String, rules: any TimeZoneRules) throws {
        switch TimerCycleSyntax(text) {
        case nil:
            throw TimerSchedule.Fault(
                message:
                    "'\(text.prefix(200))' is neither a cycle like 'R3/PT10M', with at least one repetition and an "
                    + "interval greater than zero, nor a cron expression with six fields"
            )
        case .cron(let cron):
            self.repetitions = -1
            self.start = nil
            self.rhythm = .cron(cron)
        case .repetition(let count, let start, let interval):
            self.repetitions = count
            self.start = try start.map { try TimerSchedule.date($0, rules: rules) }
            self.rhythm = .interval(interval)
        }
    }

    func firstDue(now: GroupTime) throws -> GroupTime {
        if let start { return start }
        switch rhythm {
        case .interval(let interval): return try TimerCycle.checked(interval.added(to: now))
        case .cron(let cron): return try TimerCycle.next(of: cron, after: now)
        }
    }

    /// The first occurrence after `now` in the cycle through `due`.
    func nextDue(after due: GroupTime, now: GroupTime) throws -> GroupTime {
        switch rhythm {
        case .cron(let cron): return try TimerCycle.next(of: cron, after: max(due, now))
        case .interval(let interval):
            if interval.months == 0 {
                let step = Int128(interval.milliseconds)
                let missed = now > due ? (Int128(now.rawValue) - Int128(due.rawValue)) / step : 0
                return GroupTime(try TimerCycle.checked(Int64(exactly: Int128(due.rawValue) + (missed + 1) * step)))
            }
            var next = try TimerCycle.checked(interval.added(to: due))
            while next <= now {
                // Skips as many intervals as certainly stay before now; a month has at most 31 days.
                let longest = Int128(interval.months) * 31 * 86_400_000 + Int128(interval.milliseconds)
                let count = max(1, (Int128(now.rawValue) - Int128(next.rawValue)) / longest)
                let jump = TimerInterval(
                    months: try TimerCycle.checked(Int64(exactly: Int128(interval.months) * count)),
                    milliseconds: try TimerCycle.checked(Int64(exactly: Int128(interval.milliseconds) * count))
                )
                next = try TimerCycle.checked(jump.added(to: next))
            }
            return next
        }
    }

    private static func next(of cron: CronSchedule, after time: GroupTime) throws -> GroupTime {
        GroupTime(try checked(cron.next(after: time.rawValue)))
    }

    private static func checked<Value>(_ value: Value?) throws -> Value {
        guard let value else { throw TimerSchedule.Fault(message: "The due time is out of range") }
        return value
    }
}
