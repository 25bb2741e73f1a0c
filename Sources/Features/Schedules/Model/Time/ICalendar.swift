import BPMNModel
import FEEL
import JSON
import StateMachine

/// Reads holidays from iCalendar text (RFC 5545): events of whole days, once or every year. Any other event is refused:
/// ignoring it would let a schedule run on a holiday.
enum ICalendar {
    /// The definition of a calendar, with the events of its property `ics` among its holidays.
    static func importing(_ definition: [UInt8]) throws(Rejection) -> [UInt8] {
        let given = try Properties(definition, allowed: WorkCalendar.properties + ["ics"])
        var object = given.object
        _ = object.remove("ics")
        if let text = try given.text("ics", limit: 1 << 20) {
            let own = try given.list("holidays", limit: WorkCalendar.holidayLimit) ?? []
            object.set("holidays", .array(own + (try holidays(in: text))))
        }
        return JSONValue.object(object).serialized()
    }

    private static func holidays(in text: String) throws(Rejection) -> [JSONValue] {
        let lines = unfolded(text)
        guard lines.first?.uppercased().hasSuffix("BEGIN:VCALENDAR") == true,
            lines.last?.uppercased() == "END:VCALENDAR"
        else { throw .invalid("The text is not iCalendar, which goes from BEGIN:VCALENDAR to END:VCALENDAR") }
        var (holidays, open, event) = ([JSONValue](), [String](), [String: String]())
        for line in lines.dropFirst().dropLast() {
            let (name, value) = parts(of: line)
            if name == "BEGIN" {
                open.append(value.uppercased())
            } else if name == "END" {
                guard open.popLast() == value.uppercased() else {
                    throw .invalid("'END:\(value.prefix(40))' in the iCalendar text has no BEGIN")
                }
                guard open.isEmpty, value.uppercased() == "VEVENT" else { continue }
                if event["STATUS"]?.uppercased() != "CANCELLED" { holidays.append(try holiday(event)) }
                event = [:]
            } else if open == ["VEVENT"] {
                event[name] = value
            }
        }
        guard open.isEmpty else { throw .invalid("A BEGIN in the iCalendar text has no END") }
        return holidays
    }

    /// A line that begins with a blank continues the one before.
    private static func unfolded(_ text: String) -> [String] {
        var lines: [[UInt8]] = []
        for line in text.utf8.split(whereSeparator: { $0 == 10 || $0 == 13 }) {
            if line.first == 32 || line.first == 9, !lines.isEmpty {
                lines[lines.count - 1] += line.dropFirst()
            } else {
                lines.append(Array(line))
            }
        }
        return lines.map { String(decoding: $0, as: UTF8.self) }
    }

    /// Parameters are dropped; in quotes they may have colons.
    private static func parts(of line: String) -> (name: String, value: String) {
        var isQuoted = false
        let colon = line.firstIndex { character in
            if character == "\"" { isQuoted.toggle() }
            return character == ":" && !isQuoted
        }
        return (
            line.prefix { $0 != ";" && $0 != ":" }.uppercased(), colon.map { String(line[$0...].dropFirst()) } ?? ""
        )
    }

    private static func holiday(_ event: [String: String]) throws(Rejection) -> JSONValue {
        let summary = (event["SUMMARY"] ?? "").replacing("\\n", with: " ").replacing("\\", with: "")
        let name = summary.isEmpty ? "no name" : String(decoding: summary.utf8.prefix(96), as: UTF8.self)
        let refusal = Rejection.invalid(
            "Only events of whole days that happen once, or on one day of every year, are supported, but '\(name)' is "
                + "another kind. Take it out of the file, and write it under 'holidays'"
        )
        guard let first = event["DTSTART"].flatMap(date), let days = length(of: event, from: first),
            ["RDATE", "EXDATE", "EXRULE", "RECURRENCE-ID"].allSatisfy({ event[$0] == nil })
        else { throw refusal }
        var holiday = JSONObject()
        holiday.set("name", .string(name))
        if let rule = event["RRULE"] {
            guard days == 1, let (yearly, lastYear) = yearly(rule, from: first) else { throw refusal }
            holiday.set("yearly", .string(yearly))
            holiday.set("fromYear", .int(Int64(first.year)))
            if let lastYear { holiday.set("untilYear", .int(lastYear)) }
        } else {
            holiday.set("date", .string(first.description))
            if days > 1, let last = first.addingDays(days - 1) { holiday.set("through", .string(last.description)) }
        }
        return .object(holiday)
    }

    /// `20270131`
    private static func date(_ text: String) -> FEELDate? {
        guard text.utf8.count == 8, let number = Int(text), number > 0 else { return nil }
        return FEELDate(year: number / 10_000, month: number / 100 % 100, day: number % 100)
    }

    /// In days. The end is not part of an event, though some programs write the same day as its start.
    private static func length(of event: [String: String], from first: FEELDate) -> Int64? {
        var days: Int64? = 1
        if let end = event["DTEND"] { days = date(end).map { $0.daysSinceEpoch - first.daysSinceEpoch } }
        if let duration = event["DURATION"] {
            let length = TimerInterval(duration).flatMap { $0.months == 0 ? $0.milliseconds : nil }
            days = length.flatMap { $0 % 86_400_000 == 0 ? $0 / 86_400_000 : nil }
        }
        return days.flatMap { (0...367).contains($0) ? max(1, $0) : nil }
    }

    private static func yearly(_ text: String, from first: FEELDate) -> (day: String, lastYear: Int64?)? {
        var rule: [Substring: Substring] = [:]
        for part in text.uppercased().split(separator: ";") {
            rule[part.prefix { $0 != "=" }] = part.drop { $0 != "=" }.dropFirst()
        }
        let known: Set<Substring> = ["FREQ", "INTERVAL", "BYMONTH", "BYMONTHDAY", "BYDAY", "COUNT", "UNTIL", "WKST"]
        guard rule["FREQ"] == "YEARLY", known.isSuperset(of: rule.keys), rule["INTERVAL"] ?? "1" == "1",
            rule["BYMONTH"].map({ Int($0) == Int(first.month) }) ?? true,
            rule["BYMONTHDAY"].map({ Int($0) == Int(first.day) }) ?? true,
            // Without a month these two would count within the year.
            rule["BYMONTH"] != nil || rule["BYDAY"] == nil && rule["BYMONTHDAY"] == nil
        else { return nil }
        var day = String(100 + Int(first.day)).dropFirst()
        if let given = rule["BYDAY"] {
            guard rule["BYMONTHDAY"] == nil, let count = Int(given.dropLast(2)), count == -1 || (1...5).contains(count),
                let weekday = WorkCalendar.weekdays.first(where: { $0.hasPrefix(given.suffix(2)) })
            else { return nil }
            day = Substring(weekday + (count < 0 ? "L" : "#\(count)"))
        }
        let yearly = "\(String(100 + Int(first.month)).dropFirst())-\(day)"
        if let count = rule["COUNT"] {
            return Int32(count).flatMap { $0 > 0 ? (yearly, min(9_999, Int64(first.year) + Int64($0) - 1)) : nil }
        }
        guard let until = rule["UNTIL"] else { return (yearly, nil) }
        return date(String(until.prefix(8))).flatMap { end in lastYear(of: yearly, through: end).map { (yearly, $0) } }
    }

    /// The year of the end counts only if its holiday is not after the end.
    private static func lastYear(of yearly: String, through end: FEELDate) -> Int64? {
        let given = try? Properties(JSONValue(members: ["yearly": .string(yearly)]), allowed: ["yearly"])
        guard let holiday = given.flatMap({ try? YearlyHoliday("", $0) }) else { return nil }
        let isReached = (0..<Int64(end.dayOfYear)).contains { end.addingDays(-$0).map(holiday.falls) ?? false }
        return Int64(end.year) - (isReached ? 0 : 1)
    }
}
