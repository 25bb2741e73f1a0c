/// An ISO 8601 timer interval: calendar months plus an exact duration.
package struct TimerInterval: Hashable, Sendable {
    package let months: Int64
    package let milliseconds: Int64

    package init(months: Int64 = 0, milliseconds: Int64 = 0) {
        self.months = months
        self.milliseconds = milliseconds
    }

    /// Whether it leads to a later time.
    package var isPositive: Bool { months >= 0 && milliseconds >= 0 && (months > 0 || milliseconds > 0) }

    /// Whether a text is an interval, or a repetition of one, that nodes below feature level 6 cannot read.
    package static func isInLowerCase(_ text: String) -> Bool {
        guard let last = text.split(separator: "/").last else { return false }
        return last.contains(where: \.isLowercase) && TimerInterval(String(last)) != nil
    }

    /// Parses `[±]P[nY][nM][nD][T[nH][nM][n[.n]S]]` with at least one part, or `[±]PnW`. Each number may have a sign
    /// of its own, as in `PT-1H-30M`. Letters may be in lower case. Nil for anything else, and beyond 64 bits.
    package init?(_ text: String) {
        var rest = Substring(text.uppercased()).utf8
        let isNegative = TimerInterval.sign(&rest)
        guard rest.popFirst() == UInt8(ascii: "P"), !rest.isEmpty else { return nil }
        var months: Int64 = 0
        var milliseconds: Int64 = 0
        if rest.last == UInt8(ascii: "W") {
            guard let weeks = TimerInterval.number(&rest), rest.popFirst() == UInt8(ascii: "W"), rest.isEmpty,
                TimerInterval.add(weeks.value, times: 7 * 86_400_000, to: &milliseconds)
            else { return nil }
        } else {
            guard TimerInterval.dateParts(&rest, months: &months, milliseconds: &milliseconds),
                TimerInterval.timeParts(&rest, milliseconds: &milliseconds), rest.isEmpty
            else { return nil }
        }
        self.months = isNegative ? -months : months
        self.milliseconds = isNegative ? -milliseconds : milliseconds
    }

    private static func dateParts(
        _ rest: inout Substring.UTF8View,
        months: inout Int64,
        milliseconds: inout Int64
    ) -> Bool {
        var units: [UInt8] = [UInt8(ascii: "Y"), UInt8(ascii: "M"), UInt8(ascii: "D")]
        while let first = rest.first, first != UInt8(ascii: "T") {
            guard let number = number(&rest), let unit = rest.popFirst(), let position = units.firstIndex(of: unit)
            else {
                return false
            }
            units.removeFirst(position + 1)
            let isAdded =
                switch unit {
                case UInt8(ascii: "Y"): add(number.value, times: 12, to: &months)
                case UInt8(ascii: "M"): add(number.value, times: 1, to: &months)
                default: add(number.value, times: 86_400_000, to: &milliseconds)
                }
            guard isAdded else { return false }
        }
        return true
    }

    private static func timeParts(_ rest: inout Substring.UTF8View, milliseconds: inout Int64) -> Bool {
        guard rest.popFirst() != nil else { return true }
        guard !rest.isEmpty else { return false }
        var units: [(letter: UInt8, milliseconds: Int64)] = [
            (UInt8(ascii: "H"), 3_600_000), (UInt8(ascii: "M"), 60_000), (UInt8(ascii: "S"), 1_000),
        ]
        while !rest.isEmpty {
            guard let number = number(&rest) else { return false }
            var thousandths: Int64 = 0
            if rest.first == UInt8(ascii: ".") || rest.first == UInt8(ascii: ",") {
                rest.removeFirst()
                guard let fraction = TimerInterval.thousandths(&rest), rest.first == UInt8(ascii: "S") else {
                    return false
                }
                thousandths = number.isNegative ? -fraction : fraction
            }
            guard let unit = rest.popFirst(), let position = units.firstIndex(where: { $0.letter == unit }),
                add(number.value, times: units[position].milliseconds, to: &milliseconds),
                add(thousandths, times: 1, to: &milliseconds)
            else { return false }
            units.removeFirst(position + 1)
        }
        return true
    }

    /// Takes a sign, if there is one.
    ///
    /// - Returns: whether it was a minus.
    private static func sign(_ rest: inout Substring.UTF8View) -> Bool {
        let isNegative = rest.first == UInt8(ascii: "-")
        if isNegative || rest.first == UInt8(ascii: "+") { rest.removeFirst() }
        return isNegative
    }

    /// The sign is returned separately, because a fraction may follow `-0`.
    private static func number(_ rest: inout Substring.UTF8View) -> (value: Int64, isNegative: Bool)? {
        let isNegative = sign(&rest)
        var value: Int64 = 0
        var count = 0
        while let byte = rest.first, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte), count < 18 {
            value = value * 10 + Int64(byte - UInt8(ascii: "0"))
            count += 1
            rest.removeFirst()
        }
        return count > 0 ? (isNegative ? -value : value, isNegative) : nil
    }

    /// The digits after the decimal point as milliseconds; further digits are dropped.
    private static func thousandths(_ rest: inout Substring.UTF8View) -> Int64? {
        var value: Int64 = 0
        var count = 0
        while let byte = rest.first, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte), count < 9 {
            if count < 3 { value = value * 10 + Int64(byte - UInt8(ascii: "0")) }
            count += 1
            rest.removeFirst()
        }
        guard count > 0 else { return nil }
        for _ in min(count, 3)..<3 { value *= 10 }
        return value
    }

    private static func add(_ value: Int64, times factor: Int64, to sum: inout Int64) -> Bool {
        let (product, isTooLarge) = value.multipliedReportingOverflow(by: factor)
        let (total, isOverflow) = sum.addingReportingOverflow(product)
        // `Int64.min` cannot be negated, which a leading sign may require.
        let isOutOfRange = isTooLarge || isOverflow || total == .min
        sum = isOutOfRange ? 0 : total
        return !isOutOfRange
    }
}

/// A parsed timer cycle: `R[n]/[start/]interval` of ISO 8601, or a cron expression (UTC).
package enum TimerCycleSyntax: Hashable, Sendable {
    /// A count of -1 means unlimited. The start is a date and time that has not been parsed yet.
    case repetition(count: Int64, start: String?, TimerInterval)
    case cron(CronSchedule)

    /// Nil for an invalid cycle, and for one that would never fire or never advance.
    package init?(_ text: String) {
        guard text.hasPrefix("R") else {
            guard let cron = CronSchedule(text) else { return nil }
            self = .cron(cron)
            return
        }
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        let digits = parts[0].dropFirst()
        guard parts.count >= 2, let interval = TimerInterval(String(parts[parts.count - 1])), interval.isPositive,
            digits.utf8.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }),
            let count = digits.isEmpty ? -1 : Int32(digits), count != 0
        else { return nil }
        // A zone such as `Europe/Berlin` has a slash of its own.
        let start = parts.count == 2 ? nil : parts[1..<parts.count - 1].joined(separator: "/")
        self = .repetition(count: Int64(count), start: start, interval)
    }
}

/// The text of a timer's date and time.
package enum TimerDateSyntax {
    /// The text in the form that FEEL reads. Seconds are added if missing. Of an offset followed by a zone in brackets,
    /// as in `…+01:00[Europe/Berlin]`, only the offset is kept, since it determines the instant.
    package static func normalized(_ text: String) -> String {
        var rest = text[...]
        if rest.last == "]", let bracket = rest.lastIndex(of: "["),
            rest.index(after: bracket) != rest.index(before: rest.endIndex),
            hasOffset(rest[..<bracket])
        {
            rest = rest[..<bracket]
        }
        // `2027-01-31T12:00Z` lacks the seconds.
        guard let start = rest.firstIndex(of: "T") else { return String(rest) }
        let clock = rest[rest.index(after: start)...].prefix { $0.isNumber || $0 == ":" }
        guard clock.utf8.count == 5 else { return String(rest) }
        return rest[..<clock.endIndex] + ":00" + rest[clock.endIndex...]
    }

    /// Whether the text ends with `Z`, `±hh:mm` or `@zone`.
    package static func hasOffset(_ text: some StringProtocol) -> Bool {
        guard let start = text.firstIndex(of: "T") else { return false }
        let time = text[start...].dropFirst()
        return time.contains { "Zz+-@".contains($0) }
    }
}
