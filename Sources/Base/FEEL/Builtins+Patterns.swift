/// String functions with regular expressions (DMN 1.3, table 74).
extension BuiltinFunction {
    static let patterns: [BuiltinFunction] = [
        BuiltinFunction("matches", "input: string, pattern: string, flags? -> boolean", source: .environment) {
            evaluator,
            arguments throws(FEELEvaluationError) in
            guard let text = arguments.string(0), let pattern = try evaluator.pattern(arguments, flags: 2) else {
                return nil
            }
            return .boolean(try evaluator.match(pattern, Array(text.unicodeScalars), after: nil) != nil)
        },
        BuiltinFunction(
            "replace",
            "input: string, pattern: string, replacement: string, flags? -> string",
            source: .environment,
            replace
        ),
        BuiltinFunction("split", "string: string, delimiter: string -> list", source: .environment, split),
        BuiltinFunction(
            "extract",
            "string: string, pattern: string | input: string, pattern: string -> list",
            source: .environment
        ) {
            evaluator,
            arguments throws(FEELEvaluationError) in
            guard let text = arguments.string(0), let pattern = try evaluator.pattern(arguments, flags: 2) else {
                return nil
            }
            let scalars = Array(text.unicodeScalars)
            var parts: [FEELValue] = []
            var previous: Range<Int>?
            while let match = try evaluator.match(pattern, scalars, after: previous) {
                parts.append(try evaluator.produce(match.range.text(of: scalars)))
                previous = match.range
            }
            return try evaluator.produce(parts)
        },
    ]

    private static func replace(
        _ evaluator: inout Evaluator,
        _ arguments: BuiltinArguments
    ) throws(FEELEvaluationError) -> FEELValue? {
        guard let text = arguments.string(0), let replacement = arguments.string(2),
            let pattern = try evaluator.pattern(arguments, flags: 3)
        else { return nil }
        let scalars = Array(text.unicodeScalars)
        let template = Array(replacement.unicodeScalars)
        var result = String.UnicodeScalarView()
        var previous: Range<Int>?
        var copied = 0
        while let match = try evaluator.match(pattern, scalars, after: previous) {
            try evaluator.produce(bytes: match.range.lowerBound - copied)
            result.append(contentsOf: scalars[copied..<match.range.lowerBound])
            guard try evaluator.expand(template, pattern, match, scalars, into: &result) else { return nil }
            copied = match.range.upperBound
            previous = match.range
        }
        result.append(contentsOf: scalars[copied...])
        return try evaluator.produce(String(result))
    }

    private static func split(
        _ evaluator: inout Evaluator,
        _ arguments: BuiltinArguments
    ) throws(FEELEvaluationError) -> FEELValue? {
        guard let text = arguments.string(0), let pattern = try evaluator.pattern(arguments, flags: 2) else {
            return nil
        }
        let scalars = Array(text.unicodeScalars)
        var parts: [FEELValue] = []
        var start = 0
        var previous: Range<Int>?
        while let match = try evaluator.match(pattern, scalars, after: previous) {
            previous = match.range
            // A delimiter that matches nothing splits between characters, and makes no empty parts.
            if match.range.isEmpty, match.range.lowerBound == start || match.range.lowerBound == scalars.count {
                continue
            }
            parts.append(try evaluator.produce((start..<match.range.lowerBound).text(of: scalars)))
            start = match.range.upperBound
        }
        parts.append(try evaluator.produce((start..<scalars.count).text(of: scalars)))
        return try evaluator.produce(parts)
    }
}

extension Range<Int> {
    func text(of scalars: [Unicode.Scalar]) -> String {
        var view = String.UnicodeScalarView()
        view.append(contentsOf: scalars[self])
        return String(view)
    }
}

extension Evaluator {
    /// The regular expression in the second argument; nil if it or its flags are malformed. What it means depends on
    /// the dialect.
    fileprivate mutating func pattern(
        _ arguments: BuiltinArguments,
        flags index: Int
    ) throws(FEELEvaluationError) -> RegularExpression? {
        guard let source = arguments.string(1), let flags = arguments[index].isNull ? "" : arguments.string(index)
        else { return nil }
        var work = 0
        let pattern = RegularExpression(source, flags: flags, dialect: self.environment.dialect, work: &work)
        try self.step(count: work / 32)
        return pattern
    }

    /// The first match after the previous one, its steps counted as the evaluation's own.
    mutating func match(
        _ pattern: RegularExpression,
        _ scalars: [Unicode.Scalar],
        after previous: Range<Int>?
    ) throws(FEELEvaluationError) -> RegularExpression.Match? {
        var matcher = RegularExpressionMatcher(pattern, scalars, stepLimit: self.remainingSteps)
        let match = matcher.firstMatch(after: previous)
        try self.step(count: matcher.stepCount)
        return match
    }

    /// Appends a replacement, in which `$n` is the n-th group, `${name}` a named one, `\$` a dollar and `\\` a
    /// backslash, unless the pattern is literal. False if malformed.
    mutating func expand(
        _ template: [Unicode.Scalar],
        _ pattern: RegularExpression,
        _ match: RegularExpression.Match,
        _ scalars: [Unicode.Scalar],
        into result: inout String.UnicodeScalarView
    ) throws(FEELEvaluationError) -> Bool {
        var index = 0
        while index < template.count {
            let scalar = template[index]
            index += 1
            if scalar == "\\", !pattern.isLiteral {
                guard index < template.count,
                    pattern.syntax == .java || template[index] == "\\" || template[index] == "$"
                else { return false }
                result.append(template[index])
                index += 1
            } else if scalar == "$", !pattern.isLiteral {
                guard let group = pattern.group(in: template, at: &index) else { return false }
                guard group < match.groups.count, let range = match.groups[group] else { continue }
                try self.produce(bytes: range.count)
                result.append(contentsOf: scalars[range])
            } else {
                try self.produce(bytes: 1)
                result.append(scalar)
            }
        }
        return true
    }
}

extension RegularExpression {
    /// Reads the group after a `$` of a replacement; nil if none is named there.
    fileprivate func group(in template: [Unicode.Scalar], at index: inout Int) -> Int? {
        guard index < template.count else { return nil }
        if template[index] == "{", let end = template[index...].firstIndex(of: "}") {
            defer { index = end + 1 }
            return self.groupNames[(index + 1..<end).text(of: template)]
        }
        guard var group = template[index].digit else { return nil }
        index += 1
        // More digits belong to the number as long as there is such a group.
        while index < template.count, let digit = template[index].digit, group * 10 + digit < self.groupCount {
            group = group * 10 + digit
            index += 1
        }
        return group
    }
}

extension Unicode.Scalar {
    /// The value of an ASCII digit.
    var digit: Int? { "0"..."9" ~= self ? Int(self.value - 0x30) : nil }
}
