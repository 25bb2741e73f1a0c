import FEEL
import JobKit

/// The `format` of a date or time field, in the letters of Unicode's and Java's date patterns.
struct DatePattern {
    private enum Part: Equatable {
        case year, shortYear, month, monthName, day, weekday, hour, minute, second, fraction, halfOfDay, zone
        case literal(UInt8)

        var isNumber: Bool { [.year, .shortYear, .month, .day, .hour, .minute, .second, .fraction].contains(self) }
    }

    let source: String
    /// Empty for `serial`.
    private var parts: [Part] = []
    /// How many digits each part has. Only numbers that touch each other need leading zeros.
    private var widths: [ClosedRange<Int>] = []

    init(_ source: String, for type: Field.ValueType, field: String) throws {
        func invalid(_ reason: String) -> JobFailure {
            .invalid("The format \(quoted(source)) of \(quoted(field)) \(reason)")
        }
        self.source = source
        guard [.date, .datetime, .time].contains(type) else { throw invalid("needs the type date, datetime or time") }
        guard source != "serial" else { return }
        var rest = Array(source.utf8)[...]
        while let byte = rest.popFirst() {
            if byte == .apostrophe {
                let text = rest.prefix { $0 != .apostrophe }
                parts += (text.isEmpty ? [byte] : text).map { .literal($0) }
                rest = rest.dropFirst(text.count + 1)
            } else if byte.isLetter, byte != UInt8(ascii: "T") {
                let count = 1 + rest.prefix { $0 == byte }.count
                guard let part = Self.part(Unicode.Scalar(byte), count) else {
                    throw invalid("has the unknown letter \(Unicode.Scalar(byte)). Put literal text in single quotes")
                }
                parts.append(part)
                rest = rest.dropFirst(count - 1)
            } else {
                parts.append(.literal(byte))
            }
        }
        // People write dd/mm/yyyy: until there is an hour, m can only be the month.
        if !parts.contains(.month), !parts.contains(.monthName), type != .time,
            let index = parts.prefix(while: { $0 != .hour }).firstIndex(of: .minute)
        {
            parts[index] = .month
        }
        let needed: [[Part]] = type == .time ? [[.hour]] : [[.year, .shortYear], [.month, .monthName], [.day]]
        guard needed.allSatisfy({ $0.contains(where: parts.contains) }) else {
            throw invalid(
                type == .time ? "needs an hour, like HH:mm" : "needs a day, a month and a year, like dd/MM/yyyy"
            )
        }
        widths = parts.indices.map { [parts] index in
            let touches = [index - 1, index + 1].contains { parts.indices.contains($0) && parts[$0].isNumber }
            return touches ? 2...2 : 1...2
        }
    }

    /// Whether the values that it describes may have a time of day.
    var hasTime: Bool { parts.isEmpty || parts.contains(.hour) }

    private static func part(_ letter: Unicode.Scalar, _ count: Int) -> Part? {
        switch letter {
        case "y", "Y": count == 2 ? .shortYear : .year
        case "M": count > 2 ? .monthName : .month
        case "d", "D": .day
        case "E": .weekday
        case "H", "h": .hour
        case "m": .minute
        case "s": .second
        case "S": .fraction
        case "a": .halfOfDay
        case "X", "Z": .zone
        default: nil
        }
    }

    func read(_ text: ByteSpan) throws(Field.Problem) -> Moment {
        if let moment = parts.isEmpty ? Double(text.text).flatMap({ Moment(serial: $0) }) : match(text) {
            return moment
        }
        // ISO 8601 has one meaning, unless the pattern gives it another.
        let isISO = text.count >= 10 && text[4] == .minus && text[7] == .minus
        guard isISO, parts.first != .year, let moment = try? Moment(text) else {
            throw .advice("The field's format is \(quoted(source))")
        }
        return moment
    }

    private func match(_ text: ByteSpan) -> Moment? {
        var cursor = DateCursor(text)
        var (year, month, day, hour, half): (Int?, Int?, Int?, Int?, Int?) = (nil, nil, nil, nil, nil)
        var (minute, second, nanosecond, zone): (Int, Int, Int32, FEELZone?) = (0, 0, 0, nil)
        for index in parts.indices {
            let part = parts[index]
            let value: Int? =
                switch part {
                case .year: cursor.number(digits: 4...4)
                case .shortYear: cursor.number(digits: 2...2)
                case .month, .day, .hour, .minute, .second: cursor.number(digits: widths[index])
                case .monthName: cursor.monthName()
                case .weekday: cursor.word().isEmpty ? nil : 0
                case .fraction: cursor.nanoseconds().map { Int($0) }
                case .halfOfDay: cursor.halfOfDay()
                case .zone: if case .offset(let seconds)? = cursor.zone() { Int(seconds) } else { nil }
                case .literal(let byte): (byte == .space ? cursor.skipSpaces() : cursor.skip(byte)) ? 0 : nil
                }
            guard let value else { return nil }
            switch part {
            case .year: year = value
            // As in POSIX.
            case .shortYear: year = value + (value < 69 ? 2_000 : 1_900)
            case .month, .monthName: month = value
            case .day: day = value
            case .hour: hour = value
            case .minute: minute = value
            case .second: second = value
            case .fraction: nanosecond = Int32(value)
            case .halfOfDay: half = value
            case .zone: zone = .offset(Int32(value))
            case .weekday, .literal: break
            }
        }
        var moment = Moment()
        if let year, let month, let day {
            guard let date = FEELDate(year: year, month: month, day: day) else { return nil }
            moment.date = date
        }
        if let hour = hour ?? (zone == nil ? nil : 0) {
            guard half == nil || (1...12).contains(hour) else { return nil }
            let full = half.map { hour % 12 + $0 } ?? hour
            moment.time = FEELTime(hour: full, minute: minute, second: second, nanosecond: nanosecond, zone: zone)
            guard moment.time != nil else { return nil }
        }
        return cursor.isAtEnd ? moment : nil
    }
}
