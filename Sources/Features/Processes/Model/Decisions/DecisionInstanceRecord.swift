package import Basics
package import Records

/// One decision as it was evaluated. An evaluation has one for the requested decision and one for each that it
/// requires; their keys follow directly on the evaluation's key, in the order of evaluation.
package struct DecisionInstanceRecord: Hashable, Sendable {
    package var key = Key(0)
    package var evaluationKey = Key(0)
    /// Its id in the API: the evaluation's key, a dash, and its number in the evaluation, from 1.
    package var instanceKey = ""
    package var definitionKey = Key(0)
    package var decisionID = ""
    package var name = ""
    package var version: Int32 = 0
    package var type = ""
    package var requirementsKey = Key(0)
    package var rootDefinitionKey = Key(0)
    package var isFailed = false
    package var failure: String?
    /// JSON, like the two lists (`DecisionTrace`).
    package var result = Array("null".utf8)
    package var inputs = Array("[]".utf8)
    package var matchedRules = Array("[]".utf8)
    package var evaluatedAt: GroupTime = 0
    package var tenantID = ""
    /// Both are nil for an evaluation that a client asked for.
    package var processInstanceKey: Key?
    package var elementInstanceKey: Key?
    /// For evaluations outside processes: the running total of `byteCount`.
    package var standalonePosition: Int64?

    /// Its approximate size.
    var byteCount: Int { 512 + result.count + inputs.count + matchedRules.count + (failure?.utf8.count ?? 0) }
}

extension DecisionInstanceRecord: Record {
    package static let process = Index("decision_instance_process", ["processInstanceKey"], servesSearches: true)
    package static let standalone = Index(
        "decision_instance_standalone",
        ["standalonePosition"],
        where: .isPresent("standalonePosition")
    )

    package static let table = Table(
        number: 80,
        name: "decision_instance",
        key: ["decisionRowKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [process, standalone],
        since: 2
    )
    package static let blank = DecisionInstanceRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("decisionRowKey", &key)
        try visitor.field("decisionEvaluationKey", &evaluationKey)
        try visitor.field("decisionEvaluationInstanceKey", &instanceKey)
        try visitor.field("decisionDefinitionKey", &definitionKey)
        try visitor.field("decisionDefinitionId", &decisionID)
        try visitor.field("decisionDefinitionName", &name)
        try visitor.field("decisionDefinitionVersion", &version)
        try visitor.field("decisionDefinitionType", &type)
        try visitor.field("decisionRequirementsKey", &requirementsKey)
        try visitor.field("rootDecisionDefinitionKey", &rootDefinitionKey)
        try visitor.field("state", &isFailed)
        try visitor.field("evaluationFailure", &failure)
        try visitor.text("result", &result)
        try visitor.text("evaluatedInputs", &inputs)
        try visitor.text("matchedRules", &matchedRules)
        try visitor.field("evaluationDate", &evaluatedAt)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("standalonePosition", &standalonePosition)
    }
}

extension RecordStore {
    /// A version of a decision that is not deleted.
    func decision(_ key: Key) throws -> FileVersionRecord? {
        try fileVersion(key).flatMap { $0.kind == .decision && $0.deletedAt == nil ? $0 : nil }
    }

    func decisionInstances(ofEvaluation key: Key) throws -> [DecisionInstanceRecord] {
        var found: [DecisionInstanceRecord] = []
        while let next = try rows(DecisionInstanceRecord.self).get(Key(key.rawValue &+ Int64(found.count + 1))),
            next.evaluationKey == key
        {
            found.append(next)
        }
        return found
    }

    /// The position of the newest decision instance outside of processes.
    func standaloneDecisionBytes() throws -> Int64 {
        try rows(DecisionInstanceRecord.self).scan(DecisionInstanceRecord.standalone, isReversed: true, limit: 1)
            .first?.standalonePosition ?? 0
    }
}

extension EngineEvents {
    static let decisions: [any EventKind.Type] = [DecisionEvaluated.self, EvaluationDeleted.self]
}

package struct DecisionEvaluated: InsertsRow {
    package static let number: UInt64 = 700
    package var row: DecisionInstanceRecord
    package init(_ row: DecisionInstanceRecord) { self.row = row }

    package var contentBytes: Int { row.byteCount }
}

/// Removes the decision instances of an evaluation outside of any process.
package struct EvaluationDeleted: EventKind, FieldCoded {
    package static let number: UInt64 = 701
    package static let blank = Self(key: Key(0))

    package var key: Key

    package init(key: Key) { self.key = key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("decisionEvaluationKey", &key)
    }

    package func apply(to state: any GroupState) throws {
        for row in try state.decisionInstances(ofEvaluation: key) {
            try state.rows(DecisionInstanceRecord.self).remove(row.key)
        }
    }
}
