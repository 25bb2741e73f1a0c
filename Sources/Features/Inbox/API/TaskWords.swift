import Basics
import TimeZones

/// The words of a search for tasks. People type numbers and dates as the list shows them, not as they are stored.
struct TaskWords {
    /// What a row of the list shows.
    struct Shown {
        var texts: [String] = []
        /// As JSON.
        var numbers: [String] = []
        /// In milliseconds since 1970.
        var times: [Int64] = []
    }

    private static let zones = SystemTimeZones()
    private static let months = [
        "january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november",
        "december",
    ]

    private let words: [(text: String, numbers: [String], datePart: String)]
    private let zone: String
    private let now: Int64

    /// - Parameter zone: in which the reader sees times. An unknown one counts as UTC.
    init(_ text: String, zone: String, now: Int64) {
        self.words = text.lowercased().split(whereSeparator: \.isWhitespace).filter { $0 != "·" }.map { word in
            let bare = word.dropLast(word.reversed().prefix { ",.".contains($0) }.count)
            return (String(word), [".", ","].compactMap { Self.number(word, decimal: $0) }, String(bare))
        }
        self.zone = zone
        self.now = now
    }

    var isEmpty: Bool { words.isEmpty }

    func match(_ shown: Shown) -> Bool {
        let text = shown.texts.joined(separator: " ").lowercased()
        let open = words.filter { word in
            text.firstRange(of: word.text) == nil
                && !word.numbers.contains { digits in shown.numbers.contains { $0.firstRange(of: digits) != nil } }
        }
        guard !open.isEmpty else { return true }
        let parts =
            shown.texts.flatMap(spellings(ofISO:))
            + shown.times.flatMap { Self.spellings(of: local(CivilDate.floorDivide($0, 1_000))) }
        // A few digits would occur in most dates, so they must be a whole part of one.
        return open.allSatisfy { word in
            let isBeginning = word.datePart.count >= 3 && !word.datePart.allSatisfy(\.isNumber)
            return parts.contains { isBeginning ? $0.hasPrefix(word.datePart) : $0 == word.datePart }
        }
    }

    /// The word as a part of a JSON number; nil if its separators do not fit this decimal separator.
    private static func number(_ word: Substring, decimal: Character) -> String? {
        let sides = word.replacing("−", with: "-").split(separator: decimal, omittingEmptySubsequences: false)
        let groups = sides[0].split(omittingEmptySubsequences: false) { ".,'’".contains($0) }
        // India has groups of two before the last.
        guard sides.count <= 2, groups.dropFirst().allSatisfy({ (2...3).contains($0.count) }),
            groups.count == 1 || groups.last?.count == 3
        else { return nil }
        let text = ([groups.joined()] + sides.dropFirst().map(String.init)).joined(separator: ".")
        return text.contains(where: \.isNumber) ? text : nil
    }

    // MARK: Dates and times

    private func local(_ seconds: Int64) -> Int64 {
        seconds + Int64(Self.zones.offsetSeconds(zone: zone, utcEpochSeconds: seconds) ?? 0)
    }

    /// None unless the text is a date, a time or both in ISO 8601.
    private func spellings(ofISO text: String) -> [String] {
        let bytes = Array(text.utf8.prefix(40))
        func number(_ start: Int, _ length: Int = 2) -> Int64? {
            Int64(String(decoding: bytes.dropFirst(start).prefix(length), as: UTF8.self))
        }
        func has(_ sign: Unicode.Scalar, at index: Int) -> Bool {
            index < bytes.count && bytes[index] == UInt8(ascii: sign)
        }
        var days = CivilDate.floorDivide(now, 86_400_000)
        let hasDate = has("-", at: 4) && has("-", at: 7)
        if hasDate {
            guard let year = number(0, 4), let month = number(5), let day = number(8), (1...12).contains(month) else {
                return []
            }
            days = CivilDate.days(year: year, month: Int(month), day: Int(day))
        }
        let start = hasDate ? 11 : 0
        guard has(":", at: start + 2), let hour = number(start), let minute = number(start + 3) else {
            return hasDate ? Self.spellings(ofDay: days) : []
        }
        var seconds = days * 86_400 + hour * 3_600 + minute * 60
        let rest = bytes.dropFirst(start + 5).prefix { !"@[".utf8.contains($0) }
        if let sign = rest.firstIndex(where: "Z+-".utf8.contains) {
            let offset = (number(sign + 1) ?? 0) * 3_600 + (number(sign + 4) ?? 0) * 60
            seconds = local(has("Z", at: sign) ? seconds : seconds + (has("-", at: sign) ? offset : -offset))
        }
        return hasDate ? Self.spellings(of: seconds) : Self.spellings(ofTime: seconds)
    }

    /// The words of a local time in the notations of English and German.
    private static func spellings(of seconds: Int64) -> [String] {
        spellings(ofDay: CivilDate.floorDivide(seconds, 86_400)) + spellings(ofTime: seconds)
    }

    private static func spellings(ofDay days: Int64) -> [String] {
        let (year, month, day) = CivilDate.civil(days: days)
        let dd = padded(day)
        let mm = padded(month)
        return [
            "\(dd).\(mm).\(year)", "\(dd)/\(mm)/\(year)", "\(day)/\(mm)/\(year)", "\(year)", "\(day)", dd,
            months[month - 1],
        ]
    }

    private static func spellings(ofTime seconds: Int64) -> [String] {
        let (hour, minute) = Int(CivilDate.floorModulo(seconds, 86_400) / 60).quotientAndRemainder(dividingBy: 60)
        let clocks = [padded(hour), "\(hour)", "\((hour + 11) % 12 + 1)"].map { "\($0):\(padded(minute))" }
        return clocks + (hour < 12 ? ["am", "a.m"] : ["pm", "p.m"])
    }

    private static func padded(_ number: Int) -> String { number < 10 ? "0\(number)" : "\(number)" }
}
