/// Date-times of ISO 8601 as RFC 3339 profiles them, to and from milliseconds since 1970, in the proleptic Gregorian
/// calendar, years 0000 to 9999.
package enum DateTime {
    private static let millisecondsOfDay: Int64 = 86_400_000
    /// 0000-01-01T00:00:00.000Z and 9999-12-31T23:59:59.999Z.
    private static let bounds: ClosedRange<Int64> = -62_167_219_200_000...253_402_300_799_999

    /// `YYYY-MM-DDThh:mm:ss.sssZ`, clamped to four-digit years.
    package static func text(_ milliseconds: Int64) -> String {
        let milliseconds = max(Self.bounds.lowerBound, min(milliseconds, Self.bounds.upperBound))
        let days = CivilDate.floorDivide(milliseconds, Self.millisecondsOfDay)
        let rest = milliseconds - days * Self.millisecondsOfDay
        let (year, month, day) = CivilDate.civil(days: days)
        var text: [UInt8] = []
        text.reserveCapacity(24)
        Self.append(year, digits: 4, then: "-", to: &text)
        Self.append(Int64(month), digits: 2, then: "-", to: &text)
        Self.append(Int64(day), digits: 2, then: "T", to: &text)
        Self.append(rest / 3_600_000, digits: 2, then: ":", to: &text)
        Self.append(rest / 60_000 % 60, digits: 2, then: ":", to: &text)
        Self.append(rest / 1000 % 60, digits: 2, then: ".", to: &text)
        Self.append(rest % 1000, digits: 3, then: "Z", to: &text)
        return String(decoding: text, as: UTF8.self)
    }

    private static func append(_ value: Int64, digits: Int, then sign: Unicode.Scalar, to text: inout [UInt8]) {
        var divisor: Int64 = 1
        for _ in 1..<digits { divisor *= 10 }
        while divisor > 0 {
            text.append(UInt8(ascii: "0") + UInt8(value / divisor % 10))
            divisor /= 10
        }
        text.append(UInt8(ascii: sign))
    }

    /// Nil unless the text is a date-time with an offset. Seconds may be left out, as Java does when they are zero.
    /// Digits after the millisecond are dropped.
    package static func milliseconds(_ text: String) -> Int64? {
        var reader = Reader(Array(text.utf8))
        guard let year = reader.number(4), reader.take("-"), let month = reader.number(2), reader.take("-"),
            let day = reader.number(2), reader.take("T") || reader.take("t") || reader.take(" "),
            let hour = reader.number(2), reader.take(":"), let minute = reader.number(2)
        else { return nil }
        let hasSeconds = reader.take(":")
        guard let second = hasSeconds ? reader.number(2) : 0, let fraction = hasSeconds ? reader.fraction() : 0 else {
            return nil
        }
        guard (1...12).contains(month), (1...CivilDate.dayCount(year: year, month: Int(month))).contains(Int(day)),
            hour < 24, minute < 60,
            second < 61
        else { return nil }
        guard let offset = reader.offset(), reader.isAtEnd else { return nil }
        // A leap second counts as second 59, as on most clocks.
        let seconds = (hour * 60 + minute) * 60 + min(second, 59) - offset
        let days = CivilDate.days(year: year, month: Int(month), day: Int(day))
        return days * Self.millisecondsOfDay + seconds * 1000 + fraction
    }

    private struct Reader {
        private let bytes: [UInt8]
        private var position = 0

        init(_ bytes: [UInt8]) { self.bytes = bytes }

        var isAtEnd: Bool { self.position == self.bytes.count }

        private var digit: Int64? {
            guard self.position < self.bytes.count else { return nil }
            let byte = self.bytes[self.position]
            return byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9") ? Int64(byte - UInt8(ascii: "0")) : nil
        }

        mutating func take(_ sign: Unicode.Scalar) -> Bool {
            guard self.position < self.bytes.count, self.bytes[self.position] == UInt8(ascii: sign) else {
                return false
            }
            self.position += 1
            return true
        }

        mutating func number(_ count: Int) -> Int64? {
            var value: Int64 = 0
            for _ in 0..<count {
                guard let digit = self.digit else { return nil }
                value = value * 10 + digit
                self.position += 1
            }
            return value
        }

        /// Milliseconds; 0 if there is no fraction, nil if there is a point without digits.
        mutating func fraction() -> Int64? {
            guard self.take(".") else { return 0 }
            var value: Int64 = 0
            var scale: Int64 = 100
            guard self.digit != nil else { return nil }
            while let digit = self.digit {
                value += digit * scale
                scale /= 10
                self.position += 1
            }
            return value
        }

        /// Seconds east of UTC.
        mutating func offset() -> Int64? {
            if self.take("Z") || self.take("z") { return 0 }
            let isWest = self.take("-")
            guard isWest || self.take("+"), let hours = self.number(2), hours < 24, self.take(":"),
                let minutes = self.number(2), minutes < 60
            else { return nil }
            let seconds = (hours * 60 + minutes) * 60
            return isWest ? -seconds : seconds
        }
    }
}

extension DateTime {
    private static let weekdays = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"]
    private static let months = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]

    /// `Sun, 06 Nov 1994 08:49:37 GMT`.
    ///
    /// - Parameter seconds: since 1970; not negative, years of four digits.
    package static func httpText(_ seconds: Int64) -> String {
        let seconds = max(0, min(seconds, 253_402_300_799))
        let (days, rest) = (seconds / 86_400, seconds % 86_400)
        let (year, month, day) = CivilDate.civil(days: days)
        let time = [rest / 3600, rest / 60 % 60, rest % 60].map(Self.twoDigits).joined(separator: ":")
        // The first of January 1970 was a Thursday.
        let weekday = Self.weekdays[Int(days % 7)]
        return "\(weekday), \(Self.twoDigits(Int64(day))) \(Self.months[month - 1]) \(year) \(time) GMT"
    }

    private static func twoDigits(_ number: Int64) -> String { number < 10 ? "0\(number)" : "\(number)" }
}
