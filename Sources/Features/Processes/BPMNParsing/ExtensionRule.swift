import BPMNModel

/// The form of an extension that the model keeps as an `ExtensionElement`. To add one, add its rule to `all`.
struct ExtensionRule: Sendable {
    /// What an attribute may hold.
    enum Form: Sendable {
        case text
        /// Text, or FEEL after `=`.
        case expression
        /// FEEL after `=`.
        case feel
        case variable
        /// Names of variables, separated by commas or spaces.
        case variables
        /// The same, each perhaps followed by names of its members, with dots between them.
        case paths
        case duration
        case integer(ClosedRange<Int>)
        /// One of these words. One that ends in a colon is followed by a code.
        case word([String])
        /// Several of them, separated by commas or spaces.
        case words([String])
    }

    var name: String
    var attributes: [String: Form] = [:]
    var required: [String] = []
    var children: [ExtensionRule] = []
    var isRepeatable = false
    /// Which elements may have it. Called after the rest of the element has been read.
    var applies: @Sendable (Element) -> Bool = { _ in true }

    static let all: [ExtensionRule] = [
        .authorization,
        .serviceNode,
        .region,
        .access,
        .genericNode,
        .activation,
        .assignment,
        .approval,
        .exclude,
        .warnings,
        .sensitive,
        .subject,
    ]

    private static let subject = ExtensionRule(
        name: "subject",
        attributes: ["value": .feel],
        required: ["value"],
        applies: { $0.kind == .process }
    )

    private static let sensitive = ExtensionRule(
        name: "sensitive",
        attributes: ["variables": .paths],
        required: ["variables"],
        applies: { $0.kind == .process }
    )

    /// A bundle's `strict` and `accept`.
    private static let warnings = ExtensionRule(
        name: "warnings",
        attributes: ["strict": .word(["true", "false"]), "accept": .text],
        children: [
            ExtensionRule(
                name: "accept",
                attributes: ["element": .text, "names": .text],
                required: ["element", "names"],
                isRepeatable: true
            )
        ],
        applies: { $0.kind == .process }
    )
}

extension ModelBuilder {
    /// Keeps the extensions of an element that have a rule, including those in its loop marker.
    mutating func readRuledExtensions(of context: inout ElementContext) {
        let tree = self.tree
        let markers = tree.children(of: context.node, .bpmn, "multiInstanceLoopCharacteristics")
        let nodes = ([context.node] + markers).flatMap { tree.children(of: $0, .bpmn, "extensionElements") }
            .flatMap { tree[$0].children }
            .filter { node in tree[node].namespace == .thalweg && Self.rule(named: tree[node].name) != nil }
        guard !nodes.isEmpty else { return }
        context.element.extensionElements = self.read(nodes, by: ExtensionRule.all)
        if ["sensitive", "subject"].contains(where: { context.element[extension: $0] != nil }) {
            self.draft.featureLevel = 6
        }
    }

    static func rule(named name: String) -> ExtensionRule? { ExtensionRule.all.first { $0.name == name } }

    /// Recurses only as deep as the rules do.
    private mutating func read(_ nodes: [Int], by rules: [ExtensionRule]) -> [ExtensionElement] {
        var found: [ExtensionElement] = []
        for node in nodes where self.tree[node].namespace == .thalweg {
            let name = self.tree[node].name
            guard let rule = rules.first(where: { $0.name == name }) else {
                self.reportUnknown("element", name, among: rules.map(\.name), at: node)
                continue
            }
            if !rule.isRepeatable, found.contains(where: { $0.name == name }) {
                let message = "\(quoted("thalweg:" + name)) occurs more than once."
                self.report(.duplicateExtension, at: node, message, advice: "Remove one of the two.")
            }
            let attributes = self.readAttributes(of: node, by: rule)
            let children = self.read(self.tree[node].children, by: rule.children)
            let text = self.trimmedText(of: node).text
            found.append(ExtensionElement(name: name, attributes: attributes, text: text, children: children))
        }
        return found
    }

    private mutating func readAttributes(of node: Int, by rule: ExtensionRule) -> [String: String] {
        var values: [String: String] = [:]
        for attribute in self.tree[node].attributes where !attribute.value.isEmpty {
            values[attribute.name] = attribute.value
            guard let form = rule.attributes[attribute.name] else {
                self.reportUnknown("attribute", attribute.name, among: rule.attributes.keys.sorted(), at: node)
                continue
            }
            self.check(attribute, is: form, at: node)
        }
        for name in rule.required where values[name] == nil {
            let message = "'thalweg:\(rule.name)' needs '\(name)'."
            self.report(.thalwegExtension, at: node, message, advice: "Add the attribute.")
        }
        return values
    }

    mutating func check(_ attribute: XMLAttribute, is form: ExtensionRule.Form, at node: Int) {
        guard let expected = self.expectation(of: form, unmetBy: attribute, at: node) else { return }
        let message = "\(quoted(attribute.name)) must be \(expected), not \(quoted(attribute.value))."
        self.report(.thalwegExtension, at: node, message, advice: "Correct the attribute.")
    }

    /// Nil if the attribute has the form.
    private mutating func expectation(
        of form: ExtensionRule.Form,
        unmetBy attribute: XMLAttribute,
        at node: Int
    ) -> String? {
        let text = attribute.value
        switch form {
        case .text: return nil
        case .expression, .feel:
            _ = self.expression(text, named: attribute.name, at: node)
            if case .feel = form, !text.hasPrefix("=") { return "a FEEL expression after '='" }
            return nil
        case .variable: return Self.isVariableName(text[...]) ? nil : "the name of a variable"
        case .variables:
            let isValid = ExtensionElement.names(in: text).allSatisfy { Self.isVariableName($0[...]) }
            return isValid ? nil : "names of variables, separated by commas"
        case .paths:
            let isValid = ExtensionElement.names(in: text).allSatisfy { path in
                let names = path.split(separator: ".", omittingEmptySubsequences: false)
                return Self.isVariableName(names[0]) && !names.contains { $0.isEmpty || $0.contains("[") }
            }
            return isValid ? nil : "variables or their members, like 'token, customer.iban'"
        case .duration: return DurationText.milliseconds(text) != nil ? nil : "a duration such as '30s' or 'PT30S'"
        case .integer(let range):
            if let number = Int(text), range.contains(number) { return nil }
            return "a whole number from \(range.lowerBound) to \(range.upperBound)"
        case .words(let words):
            let isValid = ExtensionElement.names(in: text).allSatisfy { name in
                words.contains { $0.hasSuffix(":") ? name.hasPrefix($0) && name != $0 : name == $0 }
            }
            let choices = words.map { $0.hasSuffix(":") ? "'\($0)NAME'" : "'\($0)'" }.joined(separator: ", ")
            return isValid && !ExtensionElement.names(in: text).isEmpty ? nil : "a list of \(choices)"
        case .word(let words):
            if words.contains(where: { $0.hasSuffix(":") ? text.hasPrefix($0) && text != $0 : text == $0 }) {
                return nil
            }
            return "one of " + words.map { $0.hasSuffix(":") ? "'\($0)CODE'" : "'\($0)'" }.joined(separator: ", ")
        }
    }

    private mutating func reportUnknown(_ noun: String, _ name: String, among known: [String], at node: Int) {
        self.report(
            .thalwegExtension,
            at: node,
            "The \(noun) \(quoted(name)) is unknown.",
            advice: known.isEmpty ? "Remove it." : "Use one of: \(known.joined(separator: ", "))."
        )
    }
}
