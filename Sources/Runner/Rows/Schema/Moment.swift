import FEEL

/// A date, a time of day, or both.
struct Moment {
    var date: FEELDate?
    var time: FEELTime?
}

extension Moment {
    /// Reads ISO 8601 and the spellings that have only one meaning.
    init(_ text: ByteSpan) throws(Field.Problem) {
        self.init()
        var cursor = DateCursor(text)
        do throws(Field.Problem) {
            time = cursor.wholeTime()
            if time != nil { return }
            cursor = DateCursor(text)
            date = try cursor.date()
            if cursor.isAtEnd { return }
            // XML Schema's dates: 2026-12-31Z and 2026-12-31+01:00.
            var ahead = cursor
            if [11, 15, 16].contains(text.count), text[4] == .minus, let zone = ahead.zone(), ahead.isAtEnd {
                time = FEELTime(hour: 0, minute: 0, second: 0, nanosecond: 0, zone: zone)
                return
            }
            _ = cursor.skip(.comma)
            guard cursor.skip(UInt8(ascii: "T")) || cursor.skipSpaces(), let rest = cursor.wholeTime() else {
                throw .malformed
            }
            time = rest
        } catch {
            guard case .malformed = error else { throw error }
            // FEEL's own forms: named zones, and years with a sign or more digits.
            let whole = text.text
            (date, time) = (FEELDate(whole), FEELTime(whole))
            if date == nil, let both = FEELDateTime(whole) { (date, time) = (both.date, both.timeWithOffset) }
            if date != nil || time != nil { return }
            guard text.allSatisfy({ $0.isDigit || $0 == .point }), text.count(where: { $0 == .point }) < 2 else {
                throw .malformed
            }
            throw .advice("Set format: serial for a spreadsheet's day numbers, or a pattern like format: yyyyMMdd")
        }
    }

    /// From the days since a spreadsheet's epoch, to the millisecond.
    init?(serial: Double, isFrom1904: Bool = false) {
        guard serial >= 0, serial < 2_958_466 else { return nil }
        let (days, milliseconds) = Int((serial * 86_400_000).rounded()).quotientAndRemainder(dividingBy: 86_400_000)
        // The 1900 system counts a 29 February 1900, which never was.
        guard isFrom1904 || days != 60 else { return nil }
        let (epoch, seconds) = (isFrom1904 ? 24_107 : days < 60 ? 25_568 : 25_569, milliseconds / 1_000)
        let nanosecond = Int32(milliseconds % 1_000 * 1_000_000)
        self.init(
            date: FEELDate(daysSinceEpoch: Int64(days - epoch)),
            time: FEELTime(
                hour: seconds / 3_600,
                minute: seconds / 60 % 60,
                second: seconds % 60,
                nanosecond: nanosecond
            )
        )
    }
}

/// Reads the parts of dates and times from a text.
struct DateCursor {
    /// English and German. Any beginning of three or more letters counts.
    private static let months = [
        "january januar jänner", "february februar", "march märz maerz mrz", "april", "may mai", "june juni",
        "july juli",
        "august", "september", "october oktober", "november", "december dezember",
    ].map { $0.split(separator: " ") }

    private let text: ByteSpan
    private var index = 0

    init(_ text: ByteSpan) { self.text = text }

    var isAtEnd: Bool { index == text.count }
    private var next: UInt8 { index < text.count ? text[index] : 0 }

    mutating func skip(_ byte: UInt8) -> Bool {
        guard !isAtEnd, next == byte else { return false }
        index += 1
        return true
    }

    @discardableResult
    mutating func skipSpaces() -> Bool {
        let start = index
        while case let size = text.spaceSize(at: index), size > 0 { index += size }
        return index > start
    }

    /// Skips a punctuation mark, spaces, or both.
    @discardableResult
    mutating func skipSeparators() -> Bool {
        let hasMark = skip(.comma) || skip(.point) || skip(.minus) || skip(.slash)
        return skipSpaces() || hasMark
    }

    mutating func number(digits: ClosedRange<Int>) -> Int? {
        var (value, end) = (0, index)
        while end < text.count, end - index < digits.upperBound, text[end].isDigit {
            (value, end) = (10 * value + Int(text[end] - .zeroDigit), end + 1)
        }
        guard end - index >= digits.lowerBound else { return nil }
        index = end
        return value
    }

    /// The next letters, in lower case.
    mutating func word() -> String {
        let start = index
        while next.isLetter || next >= 0x80 && text.spaceSize(at: index) == 0 { index += 1 }
        return index == start ? "" : text.part(start..<index).text.lowercased()
    }

    /// Skips the next word if it is one of these.
    private mutating func skip(words: String...) -> Bool {
        var ahead = self
        guard next.isLetter, words.contains(ahead.word()) else { return false }
        self = ahead
        return true
    }

    mutating func monthName() -> Int? {
        let word = word()
        return word.count < 3 ? nil : Self.months.firstIndex { $0.contains { $0.hasPrefix(word) } }.map { $0 + 1 }
    }

    mutating func nanoseconds() -> Int32? {
        let start = index
        guard var value = number(digits: 1...9) else { return nil }
        for _ in index - start..<9 { value *= 10 }
        return Int32(value)
    }

    /// 0 for AM and 12 for PM.
    mutating func halfOfDay() -> Int? { skip(words: "am") ? 0 : skip(words: "pm") ? 12 : nil }

    mutating func zone() -> FEELZone? {
        let isNamed = skip(words: "z", "utc", "gmt")
        let sign = skip(.minus) ? -1 : skip(.plus) ? 1 : 0
        guard sign != 0 else { return isNamed ? .offset(0) : nil }
        guard let hours = number(digits: 2...2), let minutes = skip(.colon) || next.isDigit ? number(digits: 2...2) : 0,
            minutes < 60, 60 * hours + minutes <= 18 * 60
        else { return nil }
        return .offset(Int32(sign * (3_600 * hours + 60 * minutes)))
    }

    /// A time of day that reaches to the end of the text.
    mutating func wholeTime() -> FEELTime? {
        guard var hour = number(digits: 1...2) else { return nil }
        var (minute, second, nanosecond): (Int?, Int?, Int32?) = (0, 0, 0)
        let hasMinute = skip(.colon)
        guard hasMinute || next == .space || next.isLetter else { return nil }
        if hasMinute {
            minute = number(digits: 2...2)
            if skip(.colon) {
                second = number(digits: 2...2)
                if skip(.point) || skip(.comma) { nanosecond = nanoseconds() }
            }
        }
        skipSpaces()
        if let half = halfOfDay() {
            guard (1...12).contains(hour) else { return nil }
            hour = hour % 12 + half
        } else if !skip(words: "uhr"), !hasMinute {
            return nil
        }
        skipSpaces()
        let hasZone = !isAtEnd
        let zone = hasZone ? zone() : nil
        guard isAtEnd, hasZone == (zone != nil), let minute, let second, let nanosecond else { return nil }
        return FEELTime(hour: hour, minute: minute, second: second, nanosecond: nanosecond, zone: zone)
    }

    mutating func date() throws(Field.Problem) -> FEELDate {
        var (year, month, day): (Int?, Int?, Int?)
        if let first = number(digits: 4...4) {
            let mark = next
            guard skip(.minus) || skip(.slash) || skip(.point) else { throw .malformed }
            (year, month) = (first, number(digits: 1...2))
            day = skip(mark) ? number(digits: 1...2) : nil
        } else if let first = number(digits: 1...2) {
            _ = skip(words: "st", "nd", "rd", "th")
            let mark = next
            skipSeparators()
            guard !next.isDigit else { return try numericDate(first, mark: mark) }
            (day, month) = (first, monthName())
            skipSeparators()
            year = month == nil ? nil : try fullYear(example: mark == .minus ? "dd-MMM-yy" : "d MMM yy")
        } else {
            month = monthName()
            skipSeparators()
            day = number(digits: 1...2)
            _ = skip(words: "st", "nd", "rd", "th")
            year = month != nil && skipSeparators() ? try fullYear(example: "MMM d, yy") : nil
        }
        guard let year, let month, let day, let date = FEELDate(year: year, month: month, day: day) else {
            throw .malformed
        }
        return date
    }

    /// With points the day comes first. Slashes and hyphens are used for both orders.
    private mutating func numericDate(_ first: Int, mark: UInt8) throws(Field.Problem) -> FEELDate {
        guard mark == .point || mark == .slash || mark == .minus, let second = number(digits: 1...2), skip(mark) else {
            throw .malformed
        }
        skipSpaces()
        let sign = Unicode.Scalar(mark)
        let isDayFirst = mark == .point || second <= 12
        let year = try fullYear(example: isDayFirst ? "dd\(sign)MM\(sign)yy" : "MM\(sign)dd\(sign)yy")
        guard let date = FEELDate(year: year, month: isDayFirst ? second : first, day: isDayFirst ? first : second)
        else {
            throw .malformed
        }
        guard mark == .point || first == second || max(first, second) > 12 else {
            let time = isAtEnd ? "" : ", followed by a pattern for the time such as HH:mm"
            throw .ambiguous(
                "Set format: dd\(sign)MM\(sign)yyyy or format: MM\(sign)dd\(sign)yyyy for the field\(time)"
            )
        }
        return date
    }

    private mutating func fullYear(example: @autoclosure () -> String) throws(Field.Problem) -> Int {
        if let year = number(digits: 4...4) { return year }
        guard number(digits: 2...2) != nil, !next.isDigit else { throw .malformed }
        throw .ambiguous("Its year has two digits. Set a format for the field, like format: \(example())")
    }
}

extension ByteStore {
    func append(_ date: FEELDate) {
        guard (0...9_999).contains(date.year) else { return append(date.description) }
        append(Int(date.year), digits: 4)
        append(.minus)
        append(Int(date.month), digits: 2)
        append(.minus)
        append(Int(date.day), digits: 2)
    }

    func append(_ time: FEELTime) {
        guard time.nanosecond == 0, time.zone == nil else { return append(time.description) }
        append(Int(time.hour), digits: 2)
        append(.colon)
        append(Int(time.minute), digits: 2)
        append(.colon)
        append(Int(time.second), digits: 2)
    }
}
