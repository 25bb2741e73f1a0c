import BPMNModel
import Basics
import FEELChecking
import JSON
import JobSchema

/// Compares a value that is written out with the type of its argument, as the runner will.
package enum ArgumentNotation {
    case bundle
    /// Input mappings, in which everything but a text is an expression.
    case model

    /// Nil if the value fits, or is known only at run time. What is inside a list or an object is left to the caller.
    func mismatch(of value: JSONValue, named name: String, as type: JobArgument.ValueType) -> FEELFinding? {
        guard !value.isNull, !Self.isUnknown(value, as: type), !Self.fits(value, type) else { return nil }
        let message = "The argument \(excerpt(name)) must be \(Self.phrase(type)), but is \(Self.phrase(value))."
        return FEELFinding(.typeMismatch, message, advice: self.advice(for: value, as: type))
    }

    /// A template with anything around its value gives a text, though not a known one.
    private static func isUnknown(_ value: JSONValue, as type: JobArgument.ValueType) -> Bool {
        guard let text = value.stringValue else { return false }
        if text.hasPrefix("=") || text.hasPrefix("${{") && text.hasSuffix("}}") { return true }
        switch type {
        case .words, .booleanOr, .duration: return text.contains("${{")
        default: return false
        }
    }

    private static func fits(_ value: JSONValue, _ type: JobArgument.ValueType) -> Bool {
        switch type {
        case .any: true
        case .text, .expression, .script, .sql, .connection: value.stringValue != nil
        case .scalar: value.arrayValue == nil && value.objectValue == nil
        case .boolean: value.boolValue != nil
        case .booleanOr(let words): value.boolValue != nil || Self.fits(value, .words(words))
        case .integer(let range): value.int64Value.map { range.contains(Int($0)) } ?? false
        case .duration: value.int64Value != nil || value.stringValue.flatMap(DurationText.lifetime) != nil
        case .words(let words): value.stringValue.map { words.contains($0) } ?? false
        case .list: value.arrayValue != nil
        case .map, .object: value.objectValue != nil
        }
    }

    private static func phrase(_ type: JobArgument.ValueType) -> String {
        switch type {
        case .any, .text, .script, .sql: "a text"
        case .expression: "an expression in a text"
        case .connection: "the name of a connection"
        case .scalar: "a text or a number"
        case .boolean: "true or false"
        case .booleanOr(let words): "true, false or " + words.map { excerpt($0) }.joined(separator: " or ")
        case .integer(let range):
            "a whole number from \(range.lowerBound)" + (range.upperBound == .max ? "" : " to \(range.upperBound)")
        case .duration: "a duration"
        case .words(let words): "one of " + words.map(Self.literal).joined(separator: ", ")
        case .list: "a list"
        case .map, .object: "keys with values"
        }
    }

    private static func phrase(_ value: JSONValue) -> String {
        switch value {
        case .string(let text): "the text \(excerpt(text))"
        case .number(let number): "the number \(number.text)"
        case .bool(let flag): "\(flag)"
        case .array: "a list"
        case .object: "keys with values"
        case .null: "nothing"
        }
    }

    private static func literal(_ text: String) -> String {
        String(decoding: JSONValue.string(text).serialized(), as: UTF8.self)
    }

    private func advice(for value: JSONValue, as type: JobArgument.ValueType) -> String {
        let start = self == .model ? "=" : ""
        let text = value.stringValue.flatMap { $0.utf8.count <= 60 && !$0.isEmpty ? $0 : nil }
        switch type {
        case .expression where self == .model: return "Write the expression without '=' before it."
        case .expression where value.objectValue != nil: return #"Put it in quotes, like "{id: number}"."#
        case .any, .text, .script, .sql, .connection, .scalar, .expression:
            guard Self.fits(value, .scalar) else { return "Give a single text." }
            return self == .model ? "Write it without '=' before it." : "Put it in quotes."
        case .boolean, .booleanOr: return "Write \(start)true or \(start)false."
        case .integer(let range):
            let number = text.flatMap { Int($0) }.flatMap { range.contains($0) ? $0 : nil }
            return "Write it like \(start)\(number ?? max(range.lowerBound, 1))."
        case .duration: return "Write it like 30s, 10m or PT1H."
        case .words(let words):
            return text.flatMap { NearestWord.hint(for: $0, among: words) } ?? "Choose one of them."
        case .list(.object(let members)): return "Write it like \(start)[\(Self.example(of: members, with: text))]."
        case .list: return "Write it like \(start)[\(Self.literal(text ?? "a"))]."
        case .map(.object(let members)):
            return "Write it like \(start){name: \(Self.example(of: members, with: nil))}."
        case .map: return "Write it like \(start){name: \"value\"}."
        case .object(let members): return "Write it like \(start)\(Self.example(of: members, with: text))."
        }
    }

    /// With what is required, or else the first member. It is the same in YAML and in FEEL.
    private static func example(of members: [JobArgument], with text: String?) -> String {
        let required = members.requirements.compactMap { group in members.first { $0.name == group.first } }
        let shown = required.isEmpty ? Array(members.prefix(1)) : required
        let entries = shown.map { member in
            let value =
                switch member.type {
                case .object(let inner): Self.example(of: inner, with: nil)
                case .list: "[\(Self.literal(text ?? "a"))]"
                case .integer(let range): "\(max(range.lowerBound, 1))"
                case .words(let words): Self.literal(words.first ?? "")
                default: Self.literal(text ?? "a")
                }
            return "\(member.name): \(value)"
        }
        return "{\(entries.joined(separator: ", "))}"
    }
}
