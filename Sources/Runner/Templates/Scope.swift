import JSON
import JobKit
import Mustache

/// The state of one call of `Template.render`. The library cannot throw, so the first failure is kept here.
final class Rendering {
    let template: Template
    let formatter: ValueFormatter
    var failure: (any Error)?
    private var bytes = 0

    init(_ template: Template, _ formats: TemplateFormats) {
        (self.template, formatter) = (template, ValueFormatter(formats))
    }

    /// Counts output before it is produced.
    func charge(_ count: Int) throws {
        bytes += count
        guard bytes > Template.outputLimit else { return }
        throw JobFailure.tooLarge("The template \(quoted(template.name)) gives more than 32 MiB. Use less data")
    }
}

/// The data that a section sees. The library asks it for tags by their number.
final class Scope: MustacheParent {
    private let value: JSONValue
    private let outer: Scope?
    /// In the innermost list, counting from 1.
    private let place: (position: Int, count: Int)?
    private let rendering: Rendering

    init(_ value: JSONValue, in rendering: Rendering, outer: Scope? = nil, place: (Int, Int)? = nil) {
        (self.value, self.rendering, self.outer) = (value, rendering, outer)
        self.place = place.map { (position: $0.0, count: $0.1) } ?? outer?.place
    }

    func child(named name: String) -> Any? {
        guard rendering.failure == nil, let number = Int(name) else { return false }
        let tag = rendering.template.tags[number]
        do {
            return try content(of: tag)
        } catch {
            rendering.failure = (error as? TagMistake)?.failure(in: rendering.template.name, line: tag.line) ?? error
            return false
        }
    }

    /// A text for a value; for a section, whether it is shown or the scopes in which it is.
    private func content(of tag: TemplateTag) throws -> Any {
        let value = try evaluate(tag.expression)
        if tag.role == .value {
            guard let text = value.isNull ? "" : value.scalarText else {
                let name = quoted(tag.expression.subject)
                throw TagMistake("\(name) is \(value.kindName), which cannot be printed. Use it in a section")
            }
            let escaped =
                rendering.template.escaping == .html ? MarkupContext.escaped(text, inStyle: tag.isInStyle) : text
            try rendering.charge(escaped.utf8.count)
            return escaped
        }
        let isSet = Self.isSet(value)
        if isSet == (tag.role == .invertedSection) { return isSet }
        let items = isSet ? value.arrayValue : nil
        try rendering.charge(tag.contentBytes * (items?.count ?? 1))
        if let items {
            return items.enumerated().map { Scope($1, in: rendering, outer: self, place: ($0 + 1, items.count)) }
        }
        if !isSet || value == .bool(true) { return isSet }
        return [Scope(value, in: rendering, outer: self)]
    }

    private static func isSet(_ value: JSONValue) -> Bool {
        switch value {
        case .null: false
        case .bool(let flag): flag
        case .string(let text): !text.isEmpty
        case .array(let items): !items.isEmpty
        case .number, .object: true
        }
    }

    private func evaluate(_ expression: TagExpression) throws(TagMistake) -> JSONValue {
        switch expression {
        case .literal(let value): return value
        case .field(let names):
            if let value = find(names) { return value }
            let name = expression.subject
            throw TagMistake(
                "the field \(quoted(name)) is missing. Add it to the data, or test for it with {{#has(\(name))}}"
            )
        case .call(let function, let arguments): return try call(function, arguments)
        }
    }

    /// The first name is looked up from the inside out; the others only in what it has found.
    private func find(_ names: [String]) -> JSONValue? {
        guard let first = names.first else { return value }
        guard let start = value.objectValue?[first] else { return outer?.find(names) }
        return names.dropFirst().reduce(Optional(start)) { $0?.objectValue?[$1] }
    }

    private func call(_ function: TagExpression.Function, _ arguments: [TagExpression]) throws(TagMistake) -> JSONValue
    {
        switch function {
        case .has:
            guard case .field(let names) = arguments[0] else { return .bool(true) }
            return .bool(find(names).map(Self.isSet) ?? false)
        case .count:
            let list = try evaluate(arguments[0])
            guard let items = list.isNull ? [] : list.arrayValue else {
                throw TagMistake("\(quoted(arguments[0].subject)) is \(list.kindName), but count needs a list")
            }
            return .count(items.count)
        case .position, .first, .last:
            guard let place else { throw TagMistake("\(function.example) works only in the section of a list") }
            if function == .position { return .count(place.position) }
            return .bool(place.position == (function == .first ? 1 : place.count))
        case .number, .money, .percent, .date, .time:
            let values = try arguments.map(evaluate)
            if values[0].isNull { return .null }
            return .string(try rendering.formatter.format(values, as: function, subject: arguments[0].subject))
        }
    }
}
