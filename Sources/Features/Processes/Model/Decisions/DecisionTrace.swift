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
    /// Whether the inputs and the required decisions are masked: any of them may be made of a hidden value.
    var hidesSteps = false
    var hidesResult = false
    var texts: SensitiveTexts?

    init(_ limits: EngineLimits) { (valueBytes, bytesLeft) = (limits.decisionValueBytes, limits.decisionTraceBytes) }

    private static let ellipsis = "… (shortened)"

    static func isShortened(_ json: [UInt8]) -> Bool {
        json.reversed().dropFirst().starts(with: ellipsis.utf8.reversed())
    }

    /// The value as JSON, or a prefix of that as a JSON string.
    private func json(of value: FEELValue, isHidden: Bool) -> [UInt8] {
        var json = VariableConversion.json(of: value)
        if let texts {
            let shown = ValueMask.parse(json).map {
                ValueMask.shown($0, hiding: isHidden ? [[]] : [], other: texts.masked(message:))
            }
            json = (shown ?? .null).serialized()
        }
        let limit = min(valueBytes, max(bytesLeft, Self.leastValueBytes))
        guard json.count > limit else { return json }
        return VariableConversion.json(of: .string(String(decoding: json.prefix(limit), as: UTF8.self) + Self.ellipsis))
    }

    private func text(of value: FEELValue, isHidden: Bool) -> String {
        String(decoding: json(of: value, isHidden: isHidden), as: UTF8.self)
    }

    mutating func result(_ value: FEELValue) -> [UInt8] {
        let json = json(of: value, isHidden: hidesResult)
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
            writer.member("inputValue", text(of: input.value, isHidden: hidesSteps))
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
                writer.member("outputValue", text(of: output.value, isHidden: hidesResult))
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
