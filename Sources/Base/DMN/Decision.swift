import FEEL
package import FEELChecking
package import JSON

/// What a model says about one of its decisions.
package struct Decision: Sendable {
    package enum Kind: String, Sendable {
        case decisionTable = "DECISION_TABLE"
        case literalExpression = "LITERAL_EXPRESSION"
        case unknown = "UNKNOWN"
    }

    private let graph: Graph
    private let index: Int

    init(_ graph: Graph, _ index: Int) {
        self.graph = graph
        self.index = index
    }

    private var node: Graph.Node { self.graph.nodes[self.index] }

    package var id: String { self.node.id }
    package var name: String { self.node.name }
    package var versionTag: String? { self.node.versionTag }
    package var kind: Kind { self.node.kind }

    package var requiredDecisionIDs: [String] {
        self.node.requirements.map { self.graph.nodes[$0.node] }.filter { $0.role == .decision }.map(\.id)
    }

    /// The variables that it and all that it requires may read, sorted.
    package var variableNames: [String] { self.graph.variableNames(of: self.index) }

    /// What is known of its result in a variable.
    package var resultType: StaticType { self.node.resultType(isStored: true) }

    /// Names for the result as columns: the outputs of a table that gives one context, or else a single name.
    package var resultNames: [String] {
        guard case .table(let table) = self.node.logic else { return [self.node.variable] }
        let names = table.outputs.map(\.title)
        return names == [""] || names.count > 1 && table.hitPolicy.isMultiple ? [self.node.variable] : names
    }

    /// The decision's table or expression as texts, for display.
    package var json: JSONValue {
        var object = JSONObject()
        object.set("id", .string(self.id))
        object.set("name", .string(self.name))
        object.set("type", .string(self.kind.rawValue))
        object.set("requiredDecisions", Self.array(self.requiredDecisionIDs))
        if let text = self.node.expressionText { object.set("expression", .string(text)) }
        if case .table(let table) = self.node.logic { object.set("table", Self.json(table)) }
        return .object(object)
    }

    private static func array(_ texts: [String]) -> JSONValue { .array(texts.map(JSONValue.string)) }

    private static func json(_ table: DecisionTable) -> JSONValue {
        let inputs = table.inputs.map {
            JSONValue(members: [
                "id": .string($0.id), "label": .string($0.label), "expression": .string($0.text),
                "type": .string($0.typeName),
            ])
        }
        let outputs = table.outputs.map {
            JSONValue(members: [
                "id": .string($0.id), "label": .string($0.label), "name": .string($0.name),
                "type": .string($0.typeName),
            ])
        }
        let rules = table.rules.enumerated().map { index, rule in
            JSONValue(members: [
                "id": .string(rule.id), "index": .int(Int64(index + 1)), "description": .string(rule.description),
                "inputs": Self.array(rule.tests.map(\.source)), "outputs": Self.array(rule.outputTexts),
                "annotations": Self.array(rule.annotations),
            ])
        }
        return JSONValue(members: [
            "hitPolicy": .string(table.hitPolicy.rawValue),
            "aggregation": table.aggregation.map { .string($0.rawValue) } ?? .null,
            "inputs": .array(inputs), "outputs": .array(outputs), "annotations": Self.array(table.annotations),
            "rules": .array(rules),
        ])
    }
}
