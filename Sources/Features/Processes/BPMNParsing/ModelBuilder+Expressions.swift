import BPMNModel
import Basics
import FEEL
import FEELChecking

/// Literal values, expressions and mappings.
extension ModelBuilder {
    /// An attribute that holds a value or, after `=`, an expression; nil when it is absent or empty.
    mutating func expression(_ name: String, of node: Int) -> ModelExpression? {
        guard let text = self.tree.attribute(name, of: node), !text.isEmpty else { return nil }
        return self.expression(text, named: name, at: node)
    }

    /// - Parameter position: where the text begins, if that is not an attribute.
    mutating func expression(
        _ text: String,
        named name: String,
        at node: Int,
        position: XMLPosition? = nil
    ) -> ModelExpression {
        guard text.hasPrefix("=") else { return .literal(text) }
        self.checkFEEL(String(text.dropFirst()), named: name, at: node, position: position)
        let source = self.replacingSecrets(in: String(text.dropFirst()), at: node)
        self.sites?.append(ExpressionSite(source: source, name: name, node: node))
        return .feel(source)
    }

    /// The text inside an element without the white space around it, and where it begins.
    func trimmedText(of node: Int) -> (text: String, position: XMLPosition) {
        let content = self.tree[node]
        var position = content.textPosition ?? content.position
        var text = Substring(content.text)
        while let first = text.first, first.isWhitespace {
            if first.isNewline {
                position = XMLPosition(line: position.line + 1, column: 1)
            } else {
                position.column += 1
            }
            text.removeFirst()
        }
        return (String(text.trimmed), position)
    }

    private mutating func checkFEEL(_ source: String, named name: String, at node: Int, position: XMLPosition?) {
        do throws(FEELSyntaxError) {
            let expression = try FEELExpression(source)
            let named = expression.variableNames.filter { NameScope.partyFunctions[$0] != nil }
            if !self.isDeployed, named.contains(where: { source.filter { !$0.isWhitespace }.contains($0 + "(") }) {
                self.noteNamedTasks(in: source, at: node)
            }
        } catch {
            // The equals sign belongs to the text, but not to the expression.
            let column = error.line == 1 ? error.column + 1 : error.column
            var place: XMLPosition?
            if let position {
                place = XMLPosition(
                    line: position.line + error.line - 1,
                    column: error.line == 1 ? position.column + error.column : error.column
                )
            }
            self.report(
                .feelSyntax,
                at: node,
                position: place,
                "Expected \(shown(error.expected, limit: 200)) in '\(name)' at line \(error.line), column \(column), "
                    + "but got \(shown(error.found, limit: 200)).",
                advice: "Correct the expression \(quoted("=" + source))."
            )
        }
    }

    /// An expression of a process's start event is evaluated when only cluster variables exist.
    mutating func checkReadsNoVariables(_ expression: ModelExpression?, at node: Int) {
        guard case .feel(let source)? = expression,
            let name = Self.variables(of: source).first(where: { $0 != "camunda" })
        else { return }
        self.report(
            .startEventVariables,
            at: node,
            "An expression on a start event cannot use variables, but this one uses \(quoted(name)).",
            advice: "Write the value out: nothing has a value before an instance starts."
        )
    }

    /// The variables that the expression reads; empty if it is invalid, which has been reported already.
    static func variables(of source: String) -> [String] {
        do throws(FEELSyntaxError) {
            return try FEELExpression(source).variableNames
        } catch {
            return []
        }
    }

    /// `zeebe:ioMapping` of an element.
    mutating func readMappings(of context: inout ElementContext) {
        guard let node = context.extensions[.ioMapping] else { return }
        for child in self.tree[node].children where self.tree[child].namespace == .zeebe {
            switch self.tree[child].name {
            case "input":
                self.checkMapping(
                    child,
                    isAllowed: context.element.kind.isMapped || context.element.kind.isThrowing,
                    context
                )
                if let mapping = self.readMapping(child) { context.element.inputMappings.append(mapping) }
            case "output":
                self.checkMapping(
                    child,
                    isAllowed: context.element.kind.isMapped || context.element.kind.isThrowing
                        || context.element.kind.isCatching,
                    context
                )
                if let mapping = self.readMapping(child) { context.element.outputMappings.append(mapping) }
            default:
                break
            }
        }
    }

    private mutating func checkMapping(_ node: Int, isAllowed: Bool, _ context: ElementContext) {
        if isAllowed { return }
        self.report(
            .mappingNotAllowed,
            at: node,
            "An \(self.tree[node].name) mapping is not allowed on \(context.element.kind.phrase).",
            advice: "Move the mapping to another element."
        )
    }

    private mutating func readMapping(_ node: Int) -> VariableMapping? {
        let source = self.expression("source", of: node)
        let target = self.tree.attribute("target", of: node) ?? ""
        guard let path = self.variablePath(target) else {
            self.report(
                .mappingTarget,
                at: node,
                "The target must be a variable name or a path such as 'order.total', not \(quoted(target)).",
                advice: "Use letters, digits and '_', and at most \(self.limits.pathParts) parts."
            )
            return nil
        }
        return VariableMapping(source: source, target: path)
    }
}

extension ElementKind {
    /// With its article, as findings name it.
    var phrase: String { self.traits.phrase }
    var words: String { self.traits.words }
    var isActivity: Bool { self.traits.role == .activity }
    /// Whether this kind always allows input and output mappings.
    var isMapped: Bool { self.isActivity || self.traits.role == .eventSubProcess }
    /// Whether it is a gateway whose flows have conditions.
    var isDeciding: Bool { [.exclusiveGateway, .inclusiveGateway, .complexGateway].contains(self) }
    var isCatching: Bool { self.traits.role == .catching }
    var isThrowing: Bool { self.traits.role == .throwing }
}
