import BPMNParsing
import JSON

/// Checks keys and the forms of values. The compiler checks their meaning.
extension Findings {
    /// What other tools call our keys.
    private static let foreignKeys = [
        "run": "shell", "script": "shell", "command": "shell", "uses": "call", "when": "if", "condition": "if",
        "retries": "retry", "max": "attempts", "maxAttempts": "attempts", "cap": "maxDelay", "on": "retryOn",
        "forEach": "each", "foreach": "each", "for": "each", "tasks": "steps", "jobs": "steps", "do": "steps",
        "then": "steps", "errors": "onError", "catch": "onError", "compensate": "undo", "sleep": "wait",
        "name": "title", "label": "runner", "key": "correlationKey", "parameters": "inputs",
        "file": "rowsOf", "rows": "rowsOf", "folder": "filesIn",
    ]

    /// - Parameter place: its location, for findings: "in 'retry'".
    mutating func check(_ node: YAMLNode, as shape: Shape, _ place: String) {
        switch (shape, node.content) {
        case (.either(let shapes), _):
            guard let fitting = shapes.first(where: { $0.isOfKind(node) }) else {
                return self.refuse(node, shape, place)
            }
            self.check(node, as: fitting, place)
        case (.anything, .list(let items)): for item in items { self.check(item, as: shape, place) }
        case (.anything, .mapping): self.check(node, as: .map(keys: nil, .anything), place)
        case (.list(let inner), .list(let items)) where !items.isEmpty:
            for item in items { self.check(item, as: inner, place) }
        case (.map(let keys, let inner), .mapping(let entries)):
            for entry in self.distinct(entries) {
                if let keys { self.check(entry.key, as: .pattern(keys), "as a key \(place)") }
                self.check(entry.value, as: inner, "in \(quoted(entry.name))")
            }
        case (.object(let fields), .mapping): self.check(node, has: fields, place)
        case (.step, .mapping): self.check(step: node)
        default: if !shape.admits(scalar: node) { self.refuse(node, shape, place) }
        }
    }

    private mutating func check(step: YAMLNode) {
        let outer = self.stepID
        defer { self.stepID = outer }
        self.stepID = step["id"]?.scalar
        let actions = self.vocabulary.actions(in: step)
        if actions.count == 1 { return self.check(step, has: actions[0].fields, "beside '\(actions[0].name)'") }
        let names = self.vocabulary.actions.map(\.name)
        var advice = actions.isEmpty ? "Use one of \(names.joined(separator: ", "))." : "Make a step of each."
        if actions.isEmpty {
            let known = Set(self.vocabulary.actions.flatMap(\.fields).map(\.name))
            let strange = (step.entries ?? []).map(\.name).filter { !known.contains($0) && $0 != "name" }
            if let word = strange.first, let hint = self.hint(forKey: word, among: names) { advice = hint }
        }
        let got = actions.isEmpty ? "none" : actions.map { "'\($0.name)'" }.joined(separator: " and ")
        self.add(
            .bundleKey,
            at: step,
            "A step needs one key that says what it does, but this one has \(got).",
            advice: advice
        )
    }

    private mutating func check(_ node: YAMLNode, has fields: [Field], _ place: String) {
        let names = fields.map(\.name)
        var hints: [String] = []
        for entry in self.distinct(node.entries ?? []) {
            if let field = fields.first(where: { $0.name == entry.name }) {
                self.check(entry.value, as: field.shape, "in '\(field.name)'")
                continue
            }
            let hint = self.hint(forKey: entry.name, among: names)
            if let hint { hints.append(hint) }
            self.add(
                .bundleKey,
                at: entry.key,
                "The key \(quoted(entry.name)) is not allowed \(place).",
                advice: hint ?? "Use one of \(names.joined(separator: ", "))."
            )
        }
        for group in fields.requirements where group.allSatisfy({ node[$0] == nil }) {
            let keys = group.map { "'\($0)'" }
            // A mistyped key is one fault, not two.
            if keys.contains(where: { hints.contains("Did you mean \($0)?") }) { continue }
            let message = "The key \(keys.joined(separator: " or ")) is missing \(place)."
            self.add(.bundleKey, at: node, message, advice: "Add it.")
        }
    }

    private mutating func hint(forKey word: String, among names: [String]) -> String? {
        if let ours = Self.foreignKeys[word], names.contains(ours) { return "Did you mean '\(ours)'?" }
        return self.hint(for: word, among: names)
    }

    /// The entries whose keys are texts, and the first of each.
    private mutating func distinct(_ entries: [YAMLNode.Entry]) -> [YAMLNode.Entry] {
        var lines: [String: Int] = [:]
        var kept: [YAMLNode.Entry] = []
        for entry in entries {
            if entry.name.isEmpty || entry.name == "<<" {
                let advice =
                    entry.name.isEmpty
                    ? "Put a value that contains braces in quotes."
                    : "Mappings cannot be merged: use 'defaults', or an alias for the whole value."
                self.add(.bundleKey, at: entry.key, "A key must be a text, not \(entry.key.phrase).", advice: advice)
            } else if let line = lines.updateValue(entry.key.line, forKey: entry.name) {
                let message = "The key \(quoted(entry.name)) occurs twice (before in line \(line))."
                self.add(.bundleKey, at: entry.key, message, advice: "Remove one, or begin a new step with '-'.")
            } else {
                kept.append(entry)
            }
        }
        return kept
    }

    private mutating func refuse(_ node: YAMLNode, _ shape: Shape, _ place: String) {
        let advice = self.advice(for: node, as: shape) ?? "Correct the value."
        self.add(.bundleValue, at: node, "There must be \(shape.phrase) \(place), not \(node.phrase).", advice: advice)
    }

    private mutating func advice(for node: YAMLNode, as shape: Shape) -> String? {
        switch shape {
        case .computed(let inner): return self.advice(for: node, as: inner)
        case .words(let words): return node.scalar.flatMap { self.hint(for: $0, among: words) }
        case .list: return "Begin each item with '- ', or write [a, b]."
        case .step: return "Write what it does, like '- shell: ./run.sh'."
        case .text where node.entries != nil: return "Put the text in quotes."
        case .pattern(let pattern):
            let corrected = String((node.scalar ?? "").map { $0 == "-" || $0 == " " ? "_" : $0 })
            return pattern.matches(corrected) ? "Did you mean \(quoted(corrected))? \(pattern.advice)" : pattern.advice
        default: return nil
        }
    }
}

extension Shape {
    /// Whether both are scalars, lists or mappings.
    fileprivate func isOfKind(_ node: YAMLNode) -> Bool {
        switch self {
        case .list: node.items != nil
        case .map, .object, .step: node.entries != nil
        default: node.scalar != nil
        }
    }

    fileprivate func admits(scalar node: YAMLNode) -> Bool {
        guard let value = node.value else { return false }
        switch self {
        case .anything: return true
        case .text: return value != .null && node.scalar != ""
        case .boolean: return value.boolValue != nil
        case .integer(let range): return value.int64Value.map(range.contains) ?? false
        case .number(let range):
            return value.numberValue?.double.map { $0 >= Double(range.lowerBound) && $0 <= Double(range.upperBound) }
                ?? false
        case .pattern(let pattern): return value.stringValue.map(pattern.matches) ?? false
        case .words(let words): return value.stringValue.map { words.contains($0) } ?? false
        case .computed(let inner): return node.isComputed || inner.admits(scalar: node)
        case .list, .map, .object, .either, .step: return false
        }
    }
}
