import Basics
import ChangeRules
import JSON
package import ProcessEngine
package import Records

/// The result of a change or of its dry run.
package struct ChangeReport: AnswerKind, FieldCoded {
    package static let number: UInt16 = 2_500
    package static let blank = ChangeReport()

    /// Nil unless the instance was changed.
    package var changeKey: Key?
    /// One line for each violation.
    package var refusal: String?
    /// The API's response.
    package var json: [UInt8] = []

    package var receipt: Receipt? { changeKey.map { .made($0) } }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("changeKey", &changeKey)
        try visitor.field("refusal", &refusal)
        try visitor.text("report", &json)
    }
}

extension ChangeReport {
    init(_ outcome: ModelChange.Outcome, of command: ChangeModel, model: [UInt8]?) {
        self.init(changeKey: command.isDryRun ? nil : outcome.changeKey)
        if !outcome.violations.isEmpty { refusal = outcome.violations.map(\.text).joined(separator: "\n") }
        func text(_ key: Key?) -> JSONValue { key.map { .string(String($0.rawValue)) } ?? .null }
        func list(_ ids: [String]) -> JSONValue { .array(ids.prefix(1_000).map { .string($0) }) }
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("dryRun", command.isDryRun)
        writer.member("consistent", outcome.violations.isEmpty)
        writer.member("changeKey", text(changeKey))
        writer.member("processInstanceKey", text(command.key))
        writer.member("revision", outcome.revision)
        writer.member("sourceProcessDefinitionKey", text(outcome.sourceKey))
        writer.member("targetProcessDefinitionKey", text(changeKey == nil ? command.definitionKey : outcome.targetKey))
        writer.member("added", list(outcome.difference.added))
        writer.member("removed", list(outcome.difference.removed))
        writer.member("changed", list(outcome.difference.changed))
        writer.member("activated", list(outcome.forecast.activated))
        writer.member("terminated", list(outcome.forecast.terminated))
        writer.member("calledProcessInstanceKeys", JSONValue.array(outcome.called.map { text($0) }))
        for (name, findings) in [("violations", outcome.violations), ("warnings", outcome.warnings)] {
            writer.objects(name, findings) { writer, finding in
                writer.member("rule", finding.rule.rawValue)
                writer.member("elementId", finding.elementID)
                writer.member("message", finding.message)
            }
        }
        writer.member("model", model.map { JSONValue.string(String(decoding: $0, as: UTF8.self)) } ?? .null)
        writer.endObject()
        json = writer.bytes
    }
}
