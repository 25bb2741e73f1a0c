import BPMNParsing
import Basics
import FEEL
import FEELChecking
import JSON

/// A value of a bundle as FEEL.
struct Formula {
    var source: String
    /// The variables that it reads.
    var names: Set<String> = []
    /// Whether it contains no expression of the author's.
    var isLiteral = true

    init(source: String) { self.source = source }

    init(text: String) {
        self.source = "\""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\"", "\\": self.source += "\\\(scalar)"
            case "\n": self.source += "\\n"
            case "\r": self.source += "\\r"
            case "\t": self.source += "\\t"
            default: self.source.unicodeScalars.append(scalar)
            }
        }
        self.source += "\""
    }

    /// - Parameter source: made of the parts.
    init(source: String, of parts: [Formula]) {
        self.source = source
        self.names = Set(parts.flatMap(\.names))
        self.isLiteral = parts.allSatisfy(\.isLiteral)
    }

    /// An object whose values do not see each other.
    init(entries: [(key: String, value: Formula)]) {
        let pairs = entries.map { (key: Formula(text: $0.key).source, value: $0.value.source) }
        let source =
            Self.hideEachOther(entries)
            ? "context([" + pairs.map { "{value: \($0.value), key: \($0.key)}" }.joined(separator: ", ") + "])"
            : "{" + pairs.map { "\($0.key): \($0.value)" }.joined(separator: ", ") + "}"
        self.init(source: source, of: entries.map(\.value))
    }

    /// In a FEEL context, and among input mappings, an entry hides the variable of its name from later entries.
    static func hideEachOther(_ entries: [(key: String, value: Formula)]) -> Bool {
        var earlier: Set<String> = []
        for entry in entries {
            if entry.value.names.contains(where: earlier.contains) { return true }
            earlier.insert(entry.key)
        }
        return false
    }

    /// As it stands in a model.
    var attribute: String { "=" + self.source }
}

extension YAMLNode {
    var isTemplate: Bool { self.scalar.map { !$0.hasPrefix("=") && $0.contains("${{") } ?? false }
    /// Whether it is an expression, or a text with expressions inside.
    var isComputed: Bool { self.scalar?.hasPrefix("=") ?? false || self.isTemplate }
}

extension Compiler {
    /// Common mistakes from other languages.
    private static let habits: [(sign: String, advice: String)] = [
        ("==", "FEEL compares with a single '='."), ("&&", "Write 'and'."), ("||", "Write 'or'."),
        ("'", "Texts in FEEL stand in double quotes."),
    ]

    /// Any value, with the expressions at any depth of it.
    mutating func value(_ node: YAMLNode) -> Formula {
        if let items = node.items {
            let parts = items.map { self.value($0) }
            return Formula(source: "[" + parts.map(\.source).joined(separator: ", ") + "]", of: parts)
        }
        switch node.value {
        case nil: return Formula(entries: self.entries(node))
        case .string?: return self.text(node)
        case .bool(let flag)?: return Formula(source: "\(flag)")
        case .number(let number)?:
            // FEEL has no exponents.
            let hasExponent = number.text.contains { $0 == "e" || $0 == "E" }
            return Formula(source: hasExponent ? "from json(\"\(number)\")" : number.text)
        default: return Formula(source: "null")
        }
    }

    mutating func entries(_ node: YAMLNode?) -> [(key: String, value: Formula)] {
        (node?.entries ?? []).map { ($0.name, self.value($0.value)) }
    }

    /// A scalar that is a text unless it is computed, whatever it looks like.
    mutating func text(_ node: YAMLNode) -> Formula {
        let text = node.scalar ?? ""
        if text.hasPrefix("=") { return self.expression(text.dropFirst(), at: node) }
        self.reviewText(node)
        return node.isTemplate ? self.template(text, at: node) : Formula(text: text)
    }

    /// The same for an attribute of a model, where a text stands for itself.
    mutating func attribute(_ node: YAMLNode?) -> String? {
        guard let node else { return nil }
        return node.isComputed ? self.text(node).attribute : node.scalar
    }

    /// A value at a place where a fixed text would make no sense, so that `=` may be left out.
    mutating func computed(_ node: YAMLNode, expecting kinds: StaticType.Kinds = .all) -> Formula {
        guard let text = node.value?.stringValue, !node.isTemplate else { return self.value(node) }
        return self.expression(text.trimmingPrefix("="), at: node, expecting: kinds)
    }

    private mutating func expression(_ text: Substring, at node: YAMLNode, expecting kinds: StaticType.Kinds = .all)
        -> Formula
    {
        let source = String(text.trimmed)
        var formula = Formula(source: "null")
        formula.isLiteral = false
        guard let names = self.parsed(source, at: node)?.variableNames else { return formula }
        self.review(source, at: node, expecting: kinds)
        formula.names = Set(names)
        self.noteRead(formula.names)
        let isPath = source.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" || $0 == "." }
        let zoned = self.zone?.applied(to: source) ?? source
        // A comment at its end must not take the parenthesis with it.
        formula.source = isPath ? source : source.contains("//") ? "(\(zoned)\n)" : "(\(zoned))"
        return formula
    }

    /// Nil, with a finding, if it is no FEEL.
    @discardableResult
    mutating func parsed(_ source: String, at node: YAMLNode) -> FEELExpression? {
        do {
            return try FEELExpression(source)
        } catch {
            let line = error.line > 1 ? "line \(error.line), " : ""
            self.findings.add(
                .feelSyntax,
                at: node,
                "Expected \(shown(error.expected, limit: 200)) at \(line)column \(error.column) of \(quoted(source)), "
                    + "but got \(shown(error.found, limit: 200)).",
                advice: Self.habits.first { source.contains($0.sign) }?.advice ?? "Correct the expression."
            )
            return nil
        }
    }

    /// A text with `${{ … }}` inside. A part without a value stops the run: a path with a hole in it can do harm.
    private mutating func template(_ text: String, at node: YAMLNode) -> Formula {
        var rest = text[...]
        var template = Escaping.Template()
        while let open = rest.firstRange(of: "${{") {
            guard let close = rest[open.upperBound...].firstRange(of: "}}") else {
                let message = "A '${{' is not closed by '}}'."
                self.findings.add(.bundleValue, at: node, message, advice: "Close the expression.")
                break
            }
            let inside = rest[open.upperBound..<close.lowerBound]
            var part = self.expression(inside, at: node)
            let isAlone = open.lowerBound == text.startIndex && close.upperBound == text.endIndex
            if isAlone, self.escapings[node.position] != .html { return part }
            let cause = Formula(text: "\(inside.trimmed) has no value").source
            part.source = "string(assert(\(part.source), \(part.source) != null, \(cause)))"
            template.texts.append(String(rest[..<open.lowerBound]))
            template.values.append(part)
            template.expressions.append(inside.trimmed)
            rest = rest[close.upperBound...]
        }
        template.texts.append(String(rest))
        let parts = self.escapings[node.position]?.parts(of: template) ?? template.parts
        return Formula(source: "string join([" + parts.map(\.source).joined(separator: ", ") + "])", of: parts)
    }
}
