import Basics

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
        let date = CivilDate.civil(days: day)
        (self.dayOfMonth, self.month) = (date.day, date.month)
        self.lengthOfMonth = CivilDate.dayCount(year: date.year, month: date.month)
        self.weekday = CivilDate.weekday(days: day) % 7
    }

    /// The day of the week of another day of the same month.
    func weekday(of other: Int) -> Int {
        Int(CivilDate.floorModulo(Int64(self.weekday + other - self.dayOfMonth), 7))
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
