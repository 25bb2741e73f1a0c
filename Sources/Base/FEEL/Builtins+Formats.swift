/// Functions that write numbers and dates for people. A wrong pattern or locale stops the evaluation, because a null
/// would leave a hole in a letter.
extension BuiltinFunction {
    static let formats: [BuiltinFunction] = [
        BuiltinFunction(
            "format number",
            "number: number/string, pattern: string, locale?: string -> string",
            formatNumber
        ),
        BuiltinFunction(
            "format date",
            "date: date/time/dateTime/string, pattern: string, locale?: string, zone?: string -> string",
            source: .environment,
            formatDate
        ),
    ]

    private static func formatNumber(
        _ evaluator: inout Evaluator,
        _ arguments: BuiltinArguments
    ) throws(FEELEvaluationError) -> FEELValue? {
        try formatted(&evaluator, arguments) { pattern, locale throws(FormatMistake) in
            try NumberFormat(pattern, locale).text(of: arguments[0])
        }
    }

    private static func formatDate(
        _ evaluator: inout Evaluator,
        _ arguments: BuiltinArguments
    ) throws(FEELEvaluationError) -> FEELValue? {
        let rules = evaluator.environment.timeZoneRules
        let usual = evaluator.environment.clockZone
        return try formatted(&evaluator, arguments) { pattern, locale throws(FormatMistake) in
            let zone = arguments.count > 3 ? try setting("zone", arguments[3]) : nil
            return try DateFormat(pattern, locale, zone: zone ?? usual, rules: rules).text(of: arguments[0])
        }
    }

    private static func formatted(
        _ evaluator: inout Evaluator,
        _ arguments: BuiltinArguments,
        _ write: (_ pattern: String, FormatLocale) throws(FormatMistake) -> String?
    ) throws(FEELEvaluationError) -> FEELValue? {
        let text: String?
        do throws(FormatMistake) {
            let locale = arguments.count > 2 ? try setting("locale", arguments[2]) : FormatLocale.defaultName
            text = try write(setting("pattern", arguments[1]), FormatLocale(locale))
        } catch {
            throw .failed(error.description)
        }
        let read = (arguments.string(0)?.utf8.count ?? 0) + (arguments.string(1)?.utf8.count ?? 0)
        try evaluator.step(count: read + (text?.utf8.count ?? 0))
        guard let text else { return arguments[0].isNull ? FEELValue.null : nil }
        try evaluator.produce(bytes: text.utf8.count)
        return .string(text)
    }

    private static func setting(_ name: String, _ value: FEELValue) throws(FormatMistake) -> String {
        guard case .string(let text) = value else {
            throw FormatMistake("The \(name) for formatting is \(value.typeName). Give it as a string")
        }
        return text
    }
}
