import FEEL
import JSON

/// The data of a form is too large, or its expressions take too long.
package struct FormLimitError: Error, Sendable, Equatable, CustomStringConvertible {
    package let description: String
}

/// The names that an expression of a form can read.
struct FormScope: FEELScope {
    /// Converts each value when it is first read: a list with 1,000 rows must not be converted for each row.
    final class Data {
        let json: JSONValue
        private var converted: [[String]: FEELValue] = [:]

        init(_ json: JSONValue) { self.json = json }

        func value(at path: [String]) -> FEELValue? {
            if let known = self.converted[path] { return known }
            let value = self.json[path: path]?.feel
            self.converted[path] = value
            return value
        }
    }

    var data: Data
    /// The paths of the rows of the dynamic lists around the expression, outermost first.
    var rows: [[String]] = []
    /// The elements of the template loops around the expression, outermost first.
    var items: [FEELValue] = []
    /// Forms use `i` both as a number and, as in `i[1]`, as the list of all row numbers.
    var readsIndexList = false
    /// Whether the expression reads `parent.parent` or `parent.this`. Otherwise `parent` is only its data.
    var readsAncestors = false
    /// The number of the component whose expression is evaluated.
    var component = 0

    func value(of name: String) -> FEELValue? {
        for item in self.items.reversed() {
            if case .context(let context) = item, let value = context[name] { return value }
        }
        // A variable hides `this`, `parent` and `i`, but not their spellings with underscores.
        if let value = self.data.value(at: [name]) { return value }
        switch name {
        case "this", "_this_": return self.enclosing(0)
        case "parent", "_parent_": return self.readsAncestors ? self.ancestor(1) : self.enclosing(1)
        case "i", "_i_":
            let numbers = self.rows.compactMap { $0.last.flatMap { Int64($0) } }.map { JSONValue.int($0 + 1).feel }
            return self.readsIndexList ? .list(numbers) : numbers.last
        default: return nil
        }
    }

    /// The enclosing data with its own `this` and `parent`. As above, a variable hides only the plain spellings.
    private func ancestor(_ distance: Int) -> FEELValue? {
        guard let value = self.enclosing(distance) else { return nil }
        var context = if case .context(let own) = value { own } else { FEELContext() }
        for (name, added) in [("this", Optional(value)), ("parent", self.ancestor(distance + 1))] {
            guard let added else { continue }
            context["_\(name)_"] = added
            if context[name] == nil { context[name] = added }
        }
        return .context(context)
    }

    private func enclosing(_ distance: Int) -> FEELValue? {
        if distance < self.items.count { return self.items[self.items.count - 1 - distance] }
        let row = self.rows.count - 1 - (distance - self.items.count)
        return row < -1 ? nil : self.data.value(at: row < 0 ? [] : self.rows[row])
    }
}

/// Markdown or HTML in which values from the data are placeholders, so that they are never read as markup.
struct Markup {
    var source = ""
    var inserts: [String] = []
    /// The indices of those that are numbers, which each reader writes in their own way.
    var numberInserts: [Int] = []

    /// The index in `inserts`, between U+E000 and U+E001.
    mutating func placeholder(for text: String) -> String {
        self.inserts.append(text)
        return "\u{E000}\(self.inserts.count - 1)\u{E001}"
    }
}

/// Evaluates the expressions and templates of one form within a common budget.
struct Evaluation {
    private var environment: FEELEnvironment
    private var steps = 0
    /// What the current round has produced.
    var bytes = 0

    init(_ environment: FEELEnvironment) { self.environment = environment }

    var now: Int64 { self.environment.nowEpochMilliseconds }

    mutating func value(_ expression: FEELExpression, _ scope: FormScope) throws(FormLimitError) -> FEELValue {
        var scope = scope
        var environment = self.environment
        if expression.variableNames.contains(where: { $0 == "i" || $0 == "_i_" }) {
            scope.readsIndexList = expression.source.contains("i[") || expression.source.contains("_i_[")
        }
        if expression.variableNames.contains(where: { $0 == "parent" || $0 == "_parent_" }) {
            let source = expression.source.filter { !$0.isWhitespace && $0 != "_" }
            scope.readsAncestors = source.contains("parent.parent") || source.contains("parent.this")
        }
        if expression.usesRandomness {
            // Each component and row gets its own `uuid()`, and the same one in every round.
            for byte in (["\(scope.component)"] + scope.rows.joined()).joined(separator: ".").utf8 {
                environment.randomSeed = environment.randomSeed &* 1_099_511_628_211 &+ UInt64(byte)
            }
        }
        let result: FEELResult
        do {
            result = try expression.evaluate(scope, environment: environment)
        } catch {
            if case .assertionFailed = error { return .null }
            throw FormLimitError(
                description: "The form's expression '\(expression.source.prefix(100))' failed. \(error)"
            )
        }
        try self.spend(steps: result.steps + 1)
        return result.value
    }

    mutating func spend(steps: Int = 0, bytes: Int = 0) throws(FormLimitError) {
        self.steps += steps
        self.bytes += bytes
        guard self.steps <= FormLimits.steps, self.bytes <= FormLimits.textBytes else {
            throw FormLimitError(
                description: "The form's expressions need more than \(FormLimits.steps) steps or produce more than "
                    + "\(FormLimits.textBytes >> 20) MiB. Simplify them, or show less data"
            )
        }
    }

    /// A property, whether it is a constant, an expression or a template.
    mutating func value(_ name: String, of component: Component, _ scope: FormScope) throws(FormLimitError) -> JSONValue
    {
        switch component.computed[name] {
        case nil: return component[name]
        case .expression(let expression):
            let value = JSONValue(feel: try self.value(expression, scope))
            try self.spend(bytes: value.serialized().count)
            return value
        case .template(let template):
            var output = Markup()
            try self.render(template.parts, scope, into: &output, isMarkup: false)
            return .string(output.source)
        }
    }

    mutating func markup(_ name: String, of component: Component, _ scope: FormScope) throws(FormLimitError) -> Markup {
        var output = Markup()
        if case .template(let template) = component.computed[name] {
            try self.render(template.parts, scope, into: &output, isMarkup: true)
            return output
        }
        output.source = try self.value(name, of: component, scope).text
        guard case .expression(let expression) = component.computed[name] else { return output }
        // An expression may build markup, as in `="# " + title`. What it has copied from variables stays text.
        let copied = expression.variableNames.compactMap(scope.value(of:)).flatMap { JSONValue(feel: $0).strings }
        let signs = Set("<>[]*_`#|&~\\\n".utf8)
        for text in copied.filter({ $0.utf8.contains(where: signs.contains) }).sorted(by: { $0.count > $1.count }) {
            try self.spend(steps: 1 + output.source.utf8.count / 64)
            guard output.source.contains(text) else { continue }
            let placeholder = output.placeholder(for: text)
            output.source = output.source.replacing(text, with: placeholder)
        }
        return output
    }

    private mutating func render(
        _ parts: [Template.Part],
        _ scope: FormScope,
        into output: inout Markup,
        isMarkup: Bool
    ) throws(FormLimitError) {
        for part in parts {
            switch part {
            case .text(let text):
                try self.spend(steps: 1, bytes: text.utf8.count)
                output.source += text
            case .insert(let expression):
                let value = JSONValue(feel: try self.value(expression, scope))
                let text = value.text
                if isMarkup, value.numberValue != nil { output.numberInserts.append(output.inserts.count) }
                try self.spend(bytes: text.utf8.count)
                let inserted = isMarkup ? output.placeholder(for: text) : text
                output.source += inserted
            case .condition(let condition, let body):
                let value = try self.value(condition, scope)
                if [.null, .boolean(false), .string(""), JSONValue.int(0).feel].contains(value) { continue }
                try self.render(body, scope, into: &output, isMarkup: isMarkup)
            case .loop(let list, let body):
                guard case .list(let items) = try self.value(list, scope) else { continue }
                for item in items {
                    var inner = scope
                    inner.items.append(item)
                    try self.render(body, inner, into: &output, isMarkup: isMarkup)
                }
            }
        }
    }
}
