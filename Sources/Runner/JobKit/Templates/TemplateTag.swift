import Foundation
import JSON

/// A tag that needs the data.
struct TemplateTag: Sendable {
    enum Role: Sendable { case value, section, invertedSection }

    let role: Role
    let expression: TagExpression
    let line: Int
    /// Whether it is in a `<style>` element, where HTML's escapes mean nothing.
    let isInStyle: Bool
    /// The size of a section's content, without that of inner sections.
    var contentBytes = 0
}

/// A piece of a template.
enum TemplatePart: Sendable {
    case text(String)
    /// Only a section has content.
    case tag(TemplateTag, content: [TemplatePart])
}

/// What a tag contains: a field, or a call like `money(total, "EUR")`.
enum TagExpression: Equatable, Sendable {
    enum Function: String, CaseIterable, Sendable {
        case number, money, percent, date, time, has, count, position, first, last

        var argumentCounts: ClosedRange<Int> {
            switch self {
            case .number, .percent, .date, .time: 1...2
            case .money: 2...3
            case .has, .count: 1...1
            case .position, .first, .last: 0...0
            }
        }

        var example: String {
            switch self {
            case .number: "number(weight, 2)"
            case .money: "money(total, \"EUR\")"
            case .percent: "percent(rate, 1)"
            case .date: "date(due, \"long\")"
            case .time: "time(start, \"short\")"
            case .has: "has(note)"
            case .count: "count(lines)"
            case .position, .first, .last: "\(rawValue)()"
            }
        }
    }

    /// The names along a path; none for `.`.
    case field([String])
    case literal(JSONValue)
    case call(Function, [TagExpression])

    init(_ text: String) throws(TagMistake) {
        guard let open = text.firstIndex(of: "(") else {
            self = try Self.path(text)
            return
        }
        let name = text[..<open].trimmingCharacters(in: .whitespacesAndNewlines)
        guard let function = Function(rawValue: name) else {
            let names = Function.allCases.map(\.rawValue).joined(separator: ", ")
            throw TagMistake("there is no function \(quoted(name)). Use one of \(names)")
        }
        let texts = Self.split(text[text.index(after: open)...].dropLast())
        guard text.last == ")", function.argumentCounts.contains(texts.count) else {
            throw TagMistake("\(quoted(text)) is not a valid call. Write it like \(function.example)")
        }
        self = .call(function, try texts.map(Self.argument))
    }

    private static func path(_ text: String) throws(TagMistake) -> TagExpression {
        if text == "." { return .field([]) }
        let names = text.split(separator: ".", omittingEmptySubsequences: false).map { String($0) }
        guard !names.contains(""), !text.contains(where: { "(){}\"\n".contains($0) }) else {
            throw TagMistake("\(quoted(text)) is not the name of a field. Write it like {{customer.name}}")
        }
        return .field(names)
    }

    private static func argument(_ text: String) throws(TagMistake) -> TagExpression {
        if text.count >= 2, text.first == "\"", text.last == "\"" {
            return .literal(.string(String(text.dropFirst().dropLast())))
        }
        if let number = JSONNumber(text: text) { return .literal(.number(number)) }
        return try path(text)
    }

    /// At the commas outside quotation marks.
    private static func split(_ text: Substring) -> [String] {
        var (parts, isQuoted) = ([""], false)
        for character in text {
            if character == "\"" { isQuoted.toggle() }
            if character == ",", !isQuoted { parts.append("") } else { parts[parts.count - 1].append(character) }
        }
        parts = parts.map { $0.trimmingCharacters(in: .whitespacesAndNewlines) }
        return parts == [""] ? [] : parts
    }

    /// The field that messages name.
    var subject: String {
        switch self {
        case .field(let names): names.isEmpty ? "." : names.joined(separator: ".")
        case .literal(let value): value.scalarText ?? ""
        case .call(let function, let arguments): arguments.first?.subject ?? function.example
        }
    }
}
