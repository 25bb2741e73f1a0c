package import Basics
package import ProcessEngine
package import Records
package import StateMachine

/// Adds the expressions that have failed in a connector to those of its instance. Only nodes send it.
package struct NoteFailedExpressions: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_204
    package static let name = "NOTE_FAILED_EXPRESSIONS"
    package static let blank = Self(ReportedFailures(), ofInstance: Key(0))

    private var instanceKey: Key
    private var failures: String

    package init(_ failures: ReportedFailures, ofInstance key: Key) {
        self.instanceKey = key
        self.failures = failures.text
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("processInstanceKey", &instanceKey)
        try visitor.field("failures", &failures)
    }

    package var group: GroupID { 1 }
    package var place: CommandPlace { .keeper(of: instanceKey) }
    package var culprit: Culprit { .command(.command, name: "the failed expressions of a connector") }
    package var byteCount: Int { failures.utf8.count }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        try ReportedFailures(text: failures).store(ofInstance: instanceKey, in: transaction)
        return .done
    }
}
