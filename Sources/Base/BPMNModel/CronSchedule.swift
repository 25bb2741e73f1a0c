import Basics

/// A cron expression with six fields: second, minute, hour, day of month, month, day of week; all in UTC. Knows `*`,
/// lists, ranges, steps, names of months and days, the macros `@yearly`, `@monthly`, `@weekly`, `@daily`, `@hourly`,
/// and in the two fields of days `?`, `L`, `W` and `#` (`CronDaysOfMonth`, `CronDaysOfWeek`). A time fits when all
/// fields do.
package struct CronSchedule: Hashable, Sendable {
    private var seconds: UInt64
    private var minutes: UInt64
    private var hours: UInt64
    private var days: CronDaysOfMonth
    private var months: UInt64
    private var weekdays: CronDaysOfWeek

    private static let macros: [String: String] = [
        "@yearly": "0 0 0 1 1 *", "@annually": "0 0 0 1 1 *", "@monthly": "0 0 0 1 * *",
        "@weekly": "0 0 0 * * 0", "@daily": "0 0 0 * * *", "@midnight": "0 0 0 * * *", "@hourly": "0 0 * * * *",
    ]

    /// Nil unless the text is a cron expression with six fields, or a macro.
    package init?(_ text: String) {
        let fields = (CronSchedule.macros[text] ?? text).split(separator: " ")
        guard fields.count == 6,
            let seconds = CronField.second.bits(fields[0]),
            let minutes = CronField.minute.bits(fields[1]),
            let hours = CronField.hour.bits(fields[2]),
            let days = CronDaysOfMonth(fields[3]),
            let months = CronField.month.bits(fields[4]),
            let weekdays = CronDaysOfWeek(fields[5])
        else { return nil }
        self.seconds = seconds
        self.minutes = minutes
        self.hours = hours
        self.days = days
        self.months = months
        self.weekdays = weekdays
    }

    /// The first time after `now` that fits, in milliseconds since 1970; nil when there is none within 41 years, the
    /// longest time between two 29ths of February that fall on the same day of the week.
    package func next(after now: Int64) -> Int64? {
        let dayMilliseconds: Int64 = 86_400_000
        let today = CivilDate.floorDivide(now, dayMilliseconds)
        let timeOfDay = CivilDate.floorModulo(now, dayMilliseconds)
        // Far beyond every calendar; keeps the sums below clear of overflow.
        guard today.magnitude < 1 << 31 else { return nil }
        for day in today...(today + 41 * 366) where fits(day) {
            let earliest = day == today ? Int(timeOfDay / 1_000) + 1 : 0
            if let time = firstTime(from: earliest) { return day * dayMilliseconds + Int64(time) * 1_000 }
        }
        return nil
    }

    /// - Parameter day: days since 1970-01-01.
    private func fits(_ day: Int64) -> Bool {
        let day = CronDay(daysSince1970: day)
        return months & (1 << UInt64(day.month)) != 0 && days.contains(day) && weekdays.contains(day)
    }

    /// The first fitting second of a day, not before `earliest`.
    private func firstTime(from earliest: Int) -> Int? {
        guard earliest < 86_400 else { return nil }
        for hour in earliest / 3_600..<24 where hours & (1 << UInt64(hour)) != 0 {
            let firstMinute = hour == earliest / 3_600 ? earliest % 3_600 / 60 : 0
            for minute in firstMinute..<60 where minutes & (1 << UInt64(minute)) != 0 {
                let isFirst = hour == earliest / 3_600 && minute == earliest % 3_600 / 60
                for second in (isFirst ? earliest % 60 : 0)..<60 where seconds & (1 << UInt64(second)) != 0 {
                    return hour * 3_600 + minute * 60 + second
                }
            }
        }
        return nil
    }
}
