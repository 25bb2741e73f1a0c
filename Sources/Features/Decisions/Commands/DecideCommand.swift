import CommandLineClient
package import CommandParsing
import JSON

package struct DecideCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "decide",
        abstract: "Evaluate a decision, and show the rules that matched.",
        discussion: """
            Evaluates the latest version. Prints the inputs, the matched rules and the result of each decision that \
            was needed, with the requested one last. If the evaluation fails, the exit code is 1.

            Examples:
              thalweg decide discount --variables '{"customer": "gold", "total": 1200}'
              thalweg decide discount --variables @order.json --json | jq -r .output

            With --json the server's response is printed as one JSON document.
            """
    )

    @Argument(help: "Id of the decision.")
    var decisionID: String

    @OptionGroup var variables: VariablesOption
    @OptionGroup var common: CommonOptions

    package init() {}

    package func run() async throws {
        try await self.common.perform { session in
            var body = JSONFields()
            body["decisionDefinitionId"] = .string(self.decisionID)
            body["variables"] = try self.variables.load()
            let request = APIRequest(
                method: .post,
                path: "/decision-definitions/evaluation",
                body: .json(body.value),
                subject: "decision \(self.decisionID)"
            )
            let answer = try await session.connection.send(request)
            try session.show(answer) { Self.lines(answer) }
            if let failure = answer.member("failureMessage")?.stringValue { throw ClientFailure.refused(failure) }
        }
    }

    static func lines(_ answer: JSONValue) -> [String] {
        func items(_ name: String, of value: JSONValue) -> [JSONValue] { value.member(name)?.arrayValue ?? [] }
        let decisions = items("evaluatedDecisions", of: answer)
        var lines: [String] = []
        for (place, decision) in decisions.enumerated() {
            if place > 0 { lines.append("") }
            lines.append(
                "\(decision.text("decisionDefinitionId")), version \(decision.digits("decisionDefinitionVersion"))"
            )
            for input in items("evaluatedInputs", of: decision) {
                lines.append("  input   \(input.text("inputName")) = \(input.text("inputValue"))")
            }
            let rules = items("matchedRules", of: decision)
            for rule in rules {
                let outputs = items("evaluatedOutputs", of: rule).map { output in
                    [output.text("outputName"), output.text("outputValue")].filter { !$0.isEmpty }.joined(
                        separator: " = "
                    )
                }
                let label = "rule \(rule.digits("ruleIndex"))"
                let padding = String(repeating: " ", count: max(1, 8 - label.count))
                lines.append("  \(label)\(padding)\(outputs.joined(separator: ", "))  (\(rule.text("ruleId")))")
            }
            let isLast = place == decisions.count - 1
            if isLast, answer.member("failureMessage")?.stringValue != nil { break }
            if rules.isEmpty, decision.text("decisionDefinitionType") == "DECISION_TABLE" {
                lines.append("  no rule matched")
            }
            lines.append("  result  \((isLast ? answer : decision).text("output"))")
        }
        return lines.map { TerminalText.sanitized($0) }
    }
}
