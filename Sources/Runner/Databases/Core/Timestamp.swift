import Basics
import Glibc

/// A date and a time in ISO 8601, or as SQL prints them, with or without an offset.
package struct Timestamp {
    /// `2026-03-29T02:30:00`
    private var local: [UInt8]
    /// With its point and without trailing zeros.
    private var fraction: ArraySlice<UInt8> = []
    /// In seconds east of UTC.
    var offset: Int?

    package init?(_ text: String) {
        var bytes = Array(text.utf8)
        // The seconds are optional.
        if bytes.count >= 16, bytes.dropFirst(16).first != UInt8(ascii: ":") {
            bytes.insert(contentsOf: ":00".utf8, at: 16)
        }
        let pattern = "0000-00-00 00:00:00".utf8
        guard bytes.count >= 19, bytes[10] == UInt8(ascii: "T") || bytes[10] == UInt8(ascii: " "),
            zip(bytes, pattern).allSatisfy({ $1 == 48 ? $0 &- 48 < 10 : $1 == 32 || $0 == $1 })
        else { return nil }
        local = Array(bytes[..<19])
        local[10] = UInt8(ascii: "T")
        var rest = bytes[19...]
        if rest.first == UInt8(ascii: ".") {
            fraction = rest.prefix(1 + rest.dropFirst().prefix { $0 &- 48 < 10 }.count)
            rest = rest.dropFirst(fraction.count)
            while fraction.last == 48 || fraction.last == UInt8(ascii: ".") { fraction.removeLast() }
        }
        rest = rest.drop { $0 == 32 }
        // Arithmetic would turn 30 February into a valid day.
        guard exists else { return nil }
        guard let sign = rest.first else { return }
        // FEEL adds the name of the zone, as in +02:00[Europe/Berlin].
        if rest.last == UInt8(ascii: "]") { rest = rest.prefix { $0 != UInt8(ascii: "[") } }
        let digits = rest.dropFirst().filter { $0 != UInt8(ascii: ":") }
        if sign == UInt8(ascii: "Z"), rest.count == 1 {
            offset = 0
        } else if "+-".utf8.contains(sign), [2, 4, 6].contains(digits.count), digits.allSatisfy({ $0 &- 48 < 10 }) {
            let padded = Array(digits) + [48, 48, 48, 48]
            let seconds = [0, 2, 4].reduce(0) { $0 * 60 + Self.number(padded[$1..<$1 + 2]) }
            offset = sign == UInt8(ascii: "-") ? -seconds : seconds
        } else {
            return nil
        }
    }

    /// As `SQLValue.timestamp` has it.
    package var text: String { inUTC + (offset == nil ? "" : "Z") }

    /// Without a zone. A time without an offset is taken to be in UTC.
    package var inUTC: String { reading(at: 0) }

    /// What a clock shows that is so many seconds ahead of UTC.
    func reading(at other: Int) -> String {
        let seconds = other - (offset ?? 0)
        return String(decoding: (seconds == 0 ? local : shifted(by: seconds)) + fraction, as: UTF8.self)
    }

    /// Like `text`, with at most so many digits after the point.
    func text(scale: Int, truncates: Bool) -> String {
        guard fraction.count > scale + 1 else { return text }
        var digits = Array(fraction.dropFirst().prefix(scale))
        let carries = !truncates && fraction[fraction.startIndex + scale + 1] >= 53 && Numeral.increment(&digits)
        while digits.last == 48 { digits.removeLast() }
        var rounded = self
        rounded.fraction = digits.isEmpty ? [] : [UInt8(ascii: ".")] + digits[...]
        return rounded.reading(at: carries ? 1 : 0) + (offset == nil ? "" : "Z")
    }

    /// Seconds since 1970, as if the offset were zero.
    var localSeconds: Int {
        var parts = tm()
        (parts.tm_year, parts.tm_mon, parts.tm_mday) = (field(0, 4) - 1_900, field(5) - 1, field(8))
        (parts.tm_hour, parts.tm_min, parts.tm_sec) = (field(11), field(14), field(17))
        return timegm(&parts)
    }

    /// The numbers from the year to the second, and the nanoseconds.
    var parts: (fields: [Int32], nanoseconds: Int) {
        let digits = (fraction.dropFirst() + [UInt8](repeating: 48, count: 9)).prefix(9)
        return ([field(0, 4)] + [5, 8, 11, 14, 17].map { field($0) }, Self.number(digits))
    }

    private static func number(_ digits: ArraySlice<UInt8>) -> Int { digits.reduce(0) { $0 * 10 + Int($1 - 48) } }

    private func field(_ start: Int, _ count: Int = 2) -> Int32 { Int32(Self.number(local[start..<start + count])) }

    private var exists: Bool {
        let (year, month, day) = (field(0, 4), field(5), field(8))
        let days = (1...12).contains(month) ? CivilDate.dayCount(year: Int64(year), month: Int(month)) : 0
        return day >= 1 && day <= days && field(11) < 24 && field(14) < 60 && field(17) < 60
    }

    private func shifted(by seconds: Int) -> [UInt8] {
        func padded(_ number: Int32, _ count: Int = 2) -> String {
            String(repeating: "0", count: max(0, count - String(number).count)) + String(number)
        }
        var (parts, moment) = (tm(), localSeconds + seconds)
        gmtime_r(&moment, &parts)
        let date = "\(padded(parts.tm_year + 1_900, 4))-\(padded(parts.tm_mon + 1))-\(padded(parts.tm_mday))"
        return Array("\(date)T\(padded(parts.tm_hour)):\(padded(parts.tm_min)):\(padded(parts.tm_sec))".utf8)
    }
}
