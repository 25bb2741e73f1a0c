/// A calendar day, with the properties that cron expressions need.
struct CronDay {
    /// 1 to 31.
    let dayOfMonth: Int
    /// 1 to 12.
    let month: Int
    /// 28 to 31.
    let lengthOfMonth: Int
    /// 0 is Sunday.
    let weekday: Int

    init(daysSince1970 day: Int64) {
        // 1970-01-01 was a Thursday.
        self.weekday = Int(CronDay.divide(day + 4, by: 7).remainder)
        // The civil calendar in eras of 400 years that begin in March, so that leap days end a year.
        let (era, dayOfEra) = CronDay.divide(day + 719_468, by: 146_097)
        let yearOfEra = (dayOfEra - dayOfEra / 1_460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let monthFromMarch = (5 * dayOfYear + 2) / 153
        self.dayOfMonth = Int(dayOfYear - (153 * monthFromMarch + 2) / 5 + 1)
        self.month = Int(monthFromMarch < 10 ? monthFromMarch + 3 : monthFromMarch - 9)
        switch self.month {
        case 2:
            // February ends a year that began in March of the year before.
            let year = era * 400 + yearOfEra + 1
            self.lengthOfMonth = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) ? 29 : 28
        case 4, 6, 9, 11: self.lengthOfMonth = 30
        default: self.lengthOfMonth = 31
        }
    }

    /// The day of the week of another day of the same month.
    func weekday(of other: Int) -> Int {
        Int(CronDay.divide(Int64(self.weekday + other - self.dayOfMonth), by: 7).remainder)
    }

    static func divide(_ value: Int64, by divisor: Int64) -> (quotient: Int64, remainder: Int64) {
        let (quotient, remainder) = value.quotientAndRemainder(dividingBy: divisor)
        return remainder < 0 ? (quotient - 1, remainder + divisor) : (quotient, remainder)
    }
}

/// The field of days of a month: `*`, `?`, numbers, ranges and steps, and in a list with them `L` (the last day), `L-3`
/// (the third day before the last), `15W` (the weekday, Monday to Friday, that is nearest to the 15th without leaving
/// the month) and `LW` (the last weekday).
struct CronDaysOfMonth: Hashable, Sendable {
    private enum Rule: Hashable, Sendable {
        case last(daysBefore: Int)
        case lastWeekday
        case nearestWeekday(Int)
    }

    private var bits: UInt64 = 0
    private var rules: [Rule] = []

    init?(_ text: Substring) {
        for item in (text == "?" ? "*" : text).split(separator: ",", omittingEmptySubsequences: false) {
            if let values = CronField.dayOfMonth.bits(ofItem: item) {
                self.bits |= values
            } else if let rule = CronDaysOfMonth.rule(item.uppercased()) {
                self.rules.append(rule)
            } else {
                return nil
            }
        }
    }

    private static func rule(_ item: String) -> Rule? {
        if item == "L" { return .last(daysBefore: 0) }
        if item == "LW" { return .lastWeekday }
        if item.hasPrefix("L-") {
            guard let count = CronField.digits(item.dropFirst(2)), (1...30).contains(count) else { return nil }
            return .last(daysBefore: count)
        }
        guard item.hasSuffix("W"), let day = CronField.dayOfMonth.value(item.dropLast()) else { return nil }
        return .nearestWeekday(day)
    }

    func contains(_ day: CronDay) -> Bool {
        if self.bits & (1 << UInt64(day.dayOfMonth)) != 0 { return true }
        return self.rules.contains { rule in
            switch rule {
            case .last(let daysBefore): day.dayOfMonth == day.lengthOfMonth - daysBefore
            case .lastWeekday: day.dayOfMonth == CronDaysOfMonth.nearestWeekday(day.lengthOfMonth, of: day)
            case .nearestWeekday(let wanted): day.dayOfMonth == CronDaysOfMonth.nearestWeekday(wanted, of: day)
            }
        }
    }

    /// Nil in months that do not have the wanted day.
    private static func nearestWeekday(_ wanted: Int, of day: CronDay) -> Int? {
        guard wanted <= day.lengthOfMonth else { return nil }
        switch day.weekday(of: wanted) {
        case 6: return wanted == 1 ? 3 : wanted - 1
        case 0: return wanted == day.lengthOfMonth ? wanted - 2 : wanted + 1
        default: return wanted
        }
    }
}

/// The field of days of a week: `*`, `?`, numbers (0 and 7 are Sunday), names, ranges and steps, and in a list with
/// them `FRIL` or `5L` (the last Friday of the month) and `FRI#2` or `5#2` (the second one).
struct CronDaysOfWeek: Hashable, Sendable {
    private enum Rule: Hashable, Sendable {
        case last(weekday: Int)
        case nth(Int, weekday: Int)
    }

    private var bits: UInt64 = 0
    private var rules: [Rule] = []

    init?(_ text: Substring) {
        for item in (text == "?" ? "*" : text).split(separator: ",", omittingEmptySubsequences: false) {
            if let values = CronField.dayOfWeek.bits(ofItem: item) {
                // 7 is another name of 0.
                self.bits |= (values | values >> 7) & 0x7f
            } else if let rule = CronDaysOfWeek.rule(item) {
                self.rules.append(rule)
            } else {
                return nil
            }
        }
    }

    private static func rule(_ item: Substring) -> Rule? {
        if let mark = item.firstIndex(of: "#") {
            guard let weekday = CronField.dayOfWeek.value(item[..<mark]),
                let count = CronField.digits(item[item.index(after: mark)...]), (1...5).contains(count)
            else { return nil }
            return .nth(count, weekday: weekday % 7)
        }
        guard item.uppercased().hasSuffix("L"), let weekday = CronField.dayOfWeek.value(item.dropLast()) else {
            return nil
        }
        return .last(weekday: weekday % 7)
    }

    func contains(_ day: CronDay) -> Bool {
        if self.bits & (1 << UInt64(day.weekday)) != 0 { return true }
        return self.rules.contains { rule in
            switch rule {
            case .last(let weekday): day.weekday == weekday && day.dayOfMonth + 7 > day.lengthOfMonth
            case .nth(let count, let weekday): day.weekday == weekday && (day.dayOfMonth - 1) / 7 + 1 == count
            }
        }
    }
}
