import DMN
import FEEL
import JSON

/// Records an evaluation's inputs and matched rules. It goes through the log, so its size is bounded: long values are
/// shortened, and once the budget is used up, further inputs and rules are left out.
struct DecisionTrace {
    /// What is kept of a value when the budget is used up.
    private static let leastValueBytes = 256
    private let valueBytes: Int
    private var bytesLeft: Int

    init(_ limits: EngineLimits) { (valueBytes, bytesLeft) = (limits.decisionValueBytes, limits.decisionTraceBytes) }

    private static let ellipsis = "… (shortened)"

    static func isShortened(_ json: [UInt8]) -> Bool {
        json.reversed().dropFirst().starts(with: ellipsis.utf8.reversed())
    }

    /// The value as JSON, or a prefix of that as a JSON string.
    private func json(of value: FEELValue) -> [UInt8] {
        let json = VariableConversion.json(of: value)
        let limit = min(valueBytes, max(bytesLeft, Self.leastValueBytes))
        guard json.count > limit else { return json }
        return VariableConversion.json(of: .string(String(decoding: json.prefix(limit), as: UTF8.self) + Self.ellipsis))
    }

    private func text(of value: FEELValue) -> String { String(decoding: json(of: value), as: UTF8.self) }

    mutating func result(_ value: FEELValue) -> [UInt8] {
        let json = json(of: value)
        bytesLeft -= json.count
        return json
    }

    mutating func inputs(_ inputs: [EvaluatedInput]) -> [UInt8] {
        var writer = JSONWriter()
        writer.beginArray()
        for input in inputs where writer.bytes.count < bytesLeft {
            writer.beginObject()
            writer.member("inputId", input.id)
            writer.member("inputName", input.name)
            writer.member("inputValue", text(of: input.value))
            writer.endObject()
        }
        writer.endArray()
        bytesLeft -= writer.bytes.count
        return writer.bytes
    }

    mutating func rules(_ rules: [MatchedRule]) -> [UInt8] {
        var writer = JSONWriter()
        writer.beginArray()
        for rule in rules where writer.bytes.count < bytesLeft {
            writer.beginObject()
            writer.member("ruleId", rule.id)
            writer.member("ruleIndex", rule.index)
            writer.key("evaluatedOutputs")
            writer.beginArray()
            for output in rule.outputs where writer.bytes.count < bytesLeft {
                writer.beginObject()
                writer.member("outputId", output.id)
                writer.member("outputName", output.name)
                writer.member("outputValue", text(of: output.value))
                writer.member("ruleId", rule.id)
                writer.member("ruleIndex", rule.index)
                writer.endObject()
            }
            writer.endArray()
            writer.endObject()
        }
        writer.endArray()
        bytesLeft -= writer.bytes.count
        return writer.bytes
    }
}
