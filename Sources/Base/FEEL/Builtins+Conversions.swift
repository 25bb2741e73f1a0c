import JSON

/// Conversion functions (DMN 1.3, table 72).
extension BuiltinFunction {
    static let conversions: [BuiltinFunction] = [
        BuiltinFunction("string", "from -> string") { evaluator, arguments throws(FEELEvaluationError) in
            if arguments[0].isNull { return .null }
            var text = ""
            try evaluator.write(arguments[0], to: &text, depth: 0)
            return try evaluator.produce(text)
        },
        BuiltinFunction(
            "number",
            "from: string/number | from: string/number, grouping separator: string"
                + " | from: string/number, grouping separator: string, decimal separator: string -> number",
            number
        ),
        BuiltinFunction("boolean", "from: string/boolean -> boolean") { _, arguments in
            switch arguments[0] {
            case .boolean: return arguments[0]
            case .string("true"): return .boolean(true)
            case .string("false"): return .boolean(false)
            default: return nil
            }
        },
        BuiltinFunction("to json", "value -> string") { evaluator, arguments throws(FEELEvaluationError) in
            var text = ""
            try evaluator.writeJSON(arguments[0], to: &text, depth: 0)
            return try evaluator.produce(text)
        },
        BuiltinFunction("from json", "value: string") { evaluator, arguments throws(FEELEvaluationError) in
            guard let text = arguments.string(0) else { return nil }
            var reader = JSONReader(text)
            return try reader.read(&evaluator)
        },
    ]

    private static func number(
        _ evaluator: inout Evaluator,
        _ arguments: BuiltinArguments
    ) throws(FEELEvaluationError) -> FEELValue? {
        if arguments.count == 1, case .number = arguments[0] { return arguments[0] }
        guard var text = arguments.string(0).map({ Array($0.utf8) }), text.count <= 1024 else { return nil }
        guard let grouping = BuiltinFunction.separator(arguments[1]), arguments.signature != 1 || grouping != nil,
            let decimal = BuiltinFunction.separator(arguments[2]), grouping == nil || grouping != decimal
        else { return nil }
        // The standard refuses a lone grouping separator that may just as well stand for the decimals.
        let isAmbiguous = grouping == 0x2E || arguments.signature == 1 && grouping == 0x2C && !text.contains(0x2E)
        if decimal == nil, isAmbiguous, evaluator.follows(.standard) { return nil }
        if let grouping { text.removeAll { $0 == grouping } }
        if let decimal, decimal == 0x2C {
            guard !text.contains(0x2E) else { return nil }
            for index in text.indices where text[index] == 0x2C { text[index] = 0x2E }
        }
        return Decimal(utf8: text).map(FEELValue.number)
    }

    /// A separator that is allowed, or nil where none is given; nil altogether if it is not allowed.
    private static func separator(_ value: FEELValue) -> UInt8?? {
        switch value {
        case .null: .some(nil)
        case .string(" "): .some(0x20)
        case .string(","): .some(0x2C)
        case .string("."): .some(0x2E)
        default: nil
        }
    }
}

extension Evaluator {
    /// Writes a value as `string()` shows it: a string bare at the top, quoted inside lists and contexts.
    mutating func write(_ value: FEELValue, to text: inout String, depth: Int) throws(FEELEvaluationError) {
        try self.enterText(text, depth)
        switch value {
        case .null: text += "null"
        case .boolean(let boolean): text += boolean ? "true" : "false"
        case .number(let number): text += number.textWithPlaces
        case .string(let string): text += depth == 0 ? string : "\"\(string)\""
        case .date(let date): text += date.description
        case .time(let time): text += time.description
        case .dateTime(let dateTime): text += dateTime.description
        case .daysTimeDuration(let duration): text += duration.description
        case .yearsMonthsDuration(let duration): text += duration.description
        case .list(let elements):
            text += "["
            for (index, element) in elements.enumerated() {
                if index > 0 { text += ", " }
                try self.write(element, to: &text, depth: depth + 1)
            }
            text += "]"
        case .context(let context):
            text += "{"
            for (index, entry) in context.entries.enumerated() {
                text += index > 0 ? ", " : ""
                text += "\(entry.key):"
                try self.write(entry.value, to: &text, depth: depth + 1)
            }
            text += "}"
        case .range(let range): try self.write(range, to: &text, depth: depth)
        case .function(let function): text += "function(\(function.parameterNames.joined(separator: ", ")))"
        }
    }

    private mutating func write(_ range: FEELRange, to text: inout String, depth: Int) throws(FEELEvaluationError) {
        if let comparison = range.comparison {
            text += "(\(comparison.rawValue) "
            try self.write(range.start.isNull ? range.end : range.start, to: &text, depth: depth + 1)
            text += ")"
            return
        }
        text += range.isStartIncluded ? "[" : "("
        try self.write(range.start, to: &text, depth: depth + 1)
        text += ".."
        try self.write(range.end, to: &text, depth: depth + 1)
        text += range.isEndIncluded ? "]" : ")"
    }

    private mutating func enterText(_ text: String, _ depth: Int) throws(FEELEvaluationError) {
        try self.step()
        if depth > self.environment.depthLimit { throw .depthLimitExceeded(self.environment.depthLimit) }
        if text.utf8.count > self.environment.memoryLimitBytes {
            throw .memoryLimitExceeded(self.environment.memoryLimitBytes)
        }
    }

    private static func quote(_ string: String, to text: inout String) {
        var writer = JSONWriter(shortEscapes: .whiteSpace)
        writer.string(string)
        text += String(decoding: writer.bytes, as: UTF8.self)
    }

    /// Writes a value as JSON; temporal values and ranges become strings, functions null.
    mutating func writeJSON(_ value: FEELValue, to text: inout String, depth: Int) throws(FEELEvaluationError) {
        try self.enterText(text, depth)
        switch value {
        case .null, .function: text += "null"
        case .boolean: try self.write(value, to: &text, depth: depth)
        case .number(let number): text += number.description
        case .string(let string): Self.quote(string, to: &text)
        case .list(let elements):
            text += "["
            for (index, element) in elements.enumerated() {
                if index > 0 { text += "," }
                try self.writeJSON(element, to: &text, depth: depth + 1)
            }
            text += "]"
        case .context(let context):
            text += "{"
            for (index, entry) in context.entries.enumerated() {
                if index > 0 { text += "," }
                Self.quote(entry.key, to: &text)
                text += ":"
                try self.writeJSON(entry.value, to: &text, depth: depth + 1)
            }
            text += "}"
        case .dateTime(let dateTime):
            Self.quote((dateTime.resolved(self.environment.timeZoneRules) ?? dateTime).isoText, to: &text)
        case .range, .date, .time, .daysTimeDuration, .yearsMonthsDuration:
            var bare = ""
            try self.write(value, to: &bare, depth: depth)
            Self.quote(bare, to: &text)
        }
    }
}

/// As `string()` shows a range: what it is stored as, for JSON has no ranges.
extension FEELRange: CustomStringConvertible {
    package var description: String {
        if let comparison {
            return "(\(comparison.rawValue) \(Self.text(self.start.isNull ? self.end : self.start)))"
        }
        let opening = self.isStartIncluded ? "[" : "("
        return "\(opening)\(Self.text(self.start))..\(Self.text(self.end))\(self.isEndIncluded ? "]" : ")")"
    }

    /// Only values that have an order are ends of a range.
    private static func text(_ end: FEELValue) -> String {
        switch end {
        case .number(let number): number.description
        case .string(let string): "\"\(string)\""
        case .date(let date): date.description
        case .time(let time): time.description
        case .dateTime(let dateTime): dateTime.description
        case .daysTimeDuration(let duration): duration.description
        case .yearsMonthsDuration(let duration): duration.description
        case .boolean(let boolean): boolean ? "true" : "false"
        case .null, .list, .context, .range, .function: "null"
        }
    }
}
