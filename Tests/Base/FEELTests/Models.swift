import DMN
import FEEL

/// A file around some elements, each on a line of its own after the first.
func file(_ elements: String..., name: String = "a.dmn", attributes: String = #"namespace="urn:a""#) -> DMNFile {
    let start = #"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="drg" \#(attributes)>"#
    return DMNFile(name: name, bytes: Array(([start] + elements + ["</definitions>"]).joined(separator: "\n").utf8))
}

func text(_ source: String) -> String { "<text><![CDATA[\(source)]]></text>" }

func literal(_ source: String) -> String { "<literalExpression>\(text(source))</literalExpression>" }

func decision(_ id: String, _ logic: String, requires: [String] = [], calls: [String] = []) -> String {
    let decisions = requires.map {
        ##"<informationRequirement><requiredDecision href="#\##($0)"/></informationRequirement>"##
    }
    let functions = calls.map {
        ##"<knowledgeRequirement><requiredKnowledge href="#\##($0)"/></knowledgeRequirement>"##
    }
    return #"<decision id="\#(id)" name="The \#(id)">\#((decisions + functions).joined())\#(logic)</decision>"#
}

/// A table with each rule on a line of its own. An input is `expression` or `expression:type`; a rule lists its input
/// entries, then its output entries.
func table(
    _ attributes: String = "",
    inputs: [String] = ["x"],
    outputs: String = #"<output id="o" name="out"/>"#,
    _ rules: [[String]]
) -> String {
    let columns = inputs.map { input in
        let parts = input.split(separator: ":").map(String.init) + [""]
        return #"<input id="i"><inputExpression typeRef="\#(parts[1])">\#(text(parts[0]))</inputExpression></input>"#
    }
    let rows = rules.enumerated().map { index, cells in
        let tests = cells.prefix(inputs.count).map { "<inputEntry>\(text($0))</inputEntry>" }
        let values = cells.dropFirst(inputs.count).map { "<outputEntry>\(text($0))</outputEntry>" }
        return "\n<rule id=\"r\(index + 1)\">\((tests + values).joined())</rule>"
    }
    return "<decisionTable \(attributes)>\(columns.joined())\(outputs)\(rows.joined())</decisionTable>"
}

func feel(_ source: String) throws -> FEELValue {
    try FEELExpression(source).evaluate(FEELContext(), environment: FEELEnvironment()).value
}

extension DecisionModel {
    /// Evaluates with the entries of a FEEL context as variables.
    func run(_ variables: String = "{}", _ id: String = "d") throws -> DecisionEvaluation {
        var scope = FEELContext()
        if case .context(let context) = try feel(variables) { scope = context }
        return self.evaluate(id, variables: scope, environment: FEELEnvironment())
    }
}

/// A model whose decision `d` has the logic.
func model(_ logic: String) throws -> DecisionModel { try DecisionModel.parse(file(decision("d", logic))) }

func table(_ rules: [[String]]) -> String { table("", rules) }
