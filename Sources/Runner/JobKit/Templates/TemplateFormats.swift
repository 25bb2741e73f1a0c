package import FEEL
import Foundation
import JSON
package import JobSchema

/// How a template prints numbers and dates.
package struct TemplateFormats: Sendable {
    package static let defaultLocale = "en-US"

    /// For the declaration of a job that fills templates.
    package static let arguments = [
        JobArgument("locale", .text, "The locale of numbers and dates, like `de-DE`.", default: .string(defaultLocale)),
        JobArgument("timeZone", .text, "The zone to show times in, like `Europe/Berlin`. Without it: as written."),
    ]

    let locale: String
    let timeZone: String?
    let zones: any TimeZoneRules

    /// Reads `arguments`.
    package init(_ with: JobArguments, _ context: JobContext) throws {
        let zone = try with.text("timeZone") ?? context.attempt.origin.timeZone
        try self.init(locale: with.text("locale"), timeZone: zone, zones: context.zones)
    }

    package init(locale: String?, timeZone: String?, zones: any TimeZoneRules) throws {
        let locale = locale ?? Self.defaultLocale
        let parts = locale.split(omittingEmptySubsequences: false) { $0 == "-" || $0 == "_" }
        guard parts.count <= 8, Self.languages.contains(parts[0].lowercased()),
            parts.allSatisfy({
                (1...8).contains($0.count) && $0.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }
            })
        else { throw JobFailure.invalid("The locale \(quoted(locale)) is unknown. Use one like en-GB or de-DE") }
        if let timeZone, zones.offsetSeconds(zone: timeZone, utcEpochSeconds: 0) == nil {
            throw JobFailure.invalid("The time zone \(quoted(timeZone)) is unknown. Use one like Europe/Berlin")
        }
        (self.locale, self.timeZone, self.zones) = (locale, timeZone, zones)
    }

    private static let languages = Set(Locale.availableIdentifiers.map { String($0.prefix { $0 != "_" }) })
}

final class ValueFormatter {
    private static let styles: [String: DateFormatter.Style] = [
        "short": .short, "medium": .medium, "long": .long, "full": .full,
    ]

    private let formats: TemplateFormats
    private let locale: Locale
    private var dateFormatters: [String: DateFormatter] = [:]

    init(_ formats: TemplateFormats) { (self.formats, locale) = (formats, Locale(identifier: formats.locale)) }

    /// - Parameter values: the arguments of the call.
    func format(_ values: [JSONValue], as function: TagExpression.Function, subject: String) throws(TagMistake)
        -> String
    {
        let options = Array(values.dropFirst())
        if function == .date || function == .time {
            return try moment(values[0], style: options.first?.scalarText, isTime: function == .time, subject)
        }
        // Exact amounts often arrive as texts.
        guard let text = values[0].scalarText, JSONNumber(text: text) != nil,
            let number = Foundation.Decimal(string: text),
            !number.isNaN
        else { throw TagMistake("\(quoted(subject)) is not a number like 1234.5, so \(function) cannot format it") }
        if function == .number, let pattern = options.first?.stringValue {
            return try self.number(text, pattern: pattern, subject)
        }
        if number < 0, number > -1 {
            // What rounds to zero has no sign.
            let zero = try decimal(0, as: function, options, subject)
            if try decimal(-number, as: function, options, subject) == zero { return zero }
        }
        return try decimal(number, as: function, options, subject)
    }

    private func number(_ text: String, pattern: String, _ subject: String) throws(TagMistake) -> String {
        let written: String?
        do throws(FormatMistake) {
            written = try NumberFormat(pattern, FormatLocale(formats.locale)).text(of: .string(text))
        } catch {
            throw TagMistake(error.description)
        }
        guard let written else { throw TagMistake("\(quoted(subject)) is too large for a pattern") }
        return written
    }

    private func decimal(
        _ number: Foundation.Decimal,
        as function: TagExpression.Function,
        _ options: [JSONValue],
        _ subject: String
    ) throws(TagMistake) -> String {
        let rule = FloatingPointRoundingRule.toNearestOrAwayFromZero
        if function == .money {
            guard let code = options[0].stringValue, code.utf8.count == 3,
                code.utf8.allSatisfy({ (65...90).contains($0) })
            else { throw TagMistake("the currency of \(quoted(subject)) must be a code like \"EUR\"") }
            let style = Foundation.Decimal.FormatStyle.Currency(code: code, locale: locale).rounded(rule: rule)
            guard options.count > 1 else { return style.format(number) }
            return style.precision(try precision(options[1])).format(number)
        }
        let digits = try precision(options.first)
        return function == .percent
            ? Foundation.Decimal.FormatStyle.Percent(locale: locale).rounded(rule: rule).precision(digits).format(
                number
            )
            : Foundation.Decimal.FormatStyle(locale: locale).rounded(rule: rule).precision(digits).format(number)
    }

    private func precision(_ value: JSONValue?) throws(TagMistake) -> NumberFormatStyleConfiguration.Precision {
        guard let value else { return .fractionLength(0...20) }
        guard let digits = value.int64Value, (0...20).contains(digits) else {
            throw TagMistake("the number of decimals must be between 0 and 20")
        }
        return .fractionLength(Int(digits))
    }

    private func moment(_ value: JSONValue, style: String?, isTime: Bool, _ subject: String) throws(TagMistake)
        -> String
    {
        // Databases put a space between the date and the time, and may leave out the minutes of an offset.
        var text = (value.stringValue ?? "").replacing(" ", with: "T", maxReplacements: 1)
        if text.contains(":"), ["+", "-"].contains(text.dropLast(2).last) { text += ":00" }
        if isTime, FEELTime(text) != nil { text = "2000-01-01T" + text }
        guard let moment = FEELDateTime(text), (1...9_999).contains(moment.date.year) else {
            throw TagMistake("\(quoted(subject)) is not a date like 2026-03-31 or 2026-03-31T14:30:00Z")
        }
        var offset = moment.offsetSeconds(formats.zones) ?? 0
        let instant = moment.date.daysSinceEpoch * 86_400 + moment.time.secondOfDay - Int64(offset)
        if let zone = formats.timeZone, moment.time.zone != nil {
            offset = formats.zones.offsetSeconds(zone: zone, utcEpochSeconds: instant) ?? offset
        }
        let style = style ?? (isTime ? "short" : "medium")
        guard style.utf8.count <= 100 else { throw TagMistake("a date pattern may have at most 100 bytes") }
        return formatter(style, isTime: isTime, offset: offset).string(
            from: Date(timeIntervalSince1970: Double(instant))
        )
    }

    private func formatter(_ style: String, isTime: Bool, offset: Int) -> DateFormatter {
        let key = "\(isTime) \(offset) \(style)"
        if let known = dateFormatters[key] { return known }
        let formatter = DateFormatter()
        formatter.locale = locale
        // ISO dates are Gregorian before 1582 too.
        formatter.gregorianStartDate = Date(timeIntervalSince1970: -1e11)
        formatter.timeZone = TimeZone(secondsFromGMT: offset) ?? .gmt
        if let named = Self.styles[style] {
            formatter.dateStyle = isTime ? .none : named
            formatter.timeStyle = isTime ? named : .none
        } else {
            formatter.dateFormat = style
        }
        if dateFormatters.count < 100 { dateFormatters[key] = formatter }
        return formatter
    }
}
