package import Basics
import JSON
package import ProcessEngine
package import Records

/// What lets a later attempt at a job continue the work of an earlier one.
package struct JobCheckpoint: AnswerKind, FieldCoded {
    package static let number: UInt16 = 1_600
    package static let blank = JobCheckpoint()
    package static let sizeLimit = 4 << 10

    /// Keys repeat in another cluster and after a restore. Together with this time they do not.
    package var createdAt: GroupTime = 0
    package var text: String?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("creationTime", &createdAt)
        try visitor.field("checkpoint", &text)
    }

    package var receipt: Receipt? { nil }
}

/// Reads or replaces a job's checkpoint, for the holder of its lease. It is a local variable of the job's element, so
/// it ends with the element, and an operator can see it.
package struct KeepCheckpoint: CommandKind, FieldCoded {
    package static let number: UInt16 = 1_600
    package static let name = "KEEP_CHECKPOINT"
    package static let blank = Self(.blank, text: nil)
    private static let variable = "thalwegCheckpoint"

    private var lease: JobLeaseReference
    private var text: String?

    /// - Parameter text: nil only reads.
    package init(_ lease: JobLeaseReference, text: String?) { (self.lease, self.text) = (lease, text) }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try lease.fields(&visitor)
        try visitor.field("checkpoint", &text)
    }

    package var group: GroupID { 1 }
    package var place: CommandPlace { .keeper(of: lease.key) }
    package var culprit: Culprit { .command(.command, name: "the checkpoint of a job") }

    package func authorize(_ access: Access, in state: any GroupState) throws { try lease.authorize(access, in: state) }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let job = try lease.resolve(in: transaction.state, mayBeOver: false).job
        let scope = job.elementInstanceKey
        if let text {
            let entry = VariableDocument.Entry(name: Self.variable, value: JSONValue.string(text).serialized())
            let change = Command.setVariables(scope: scope, variables: VariableDocument([entry]), isLocal: true)
            // A checkpoint is part of the job's work, to which a model's rules for changes do not apply.
            transaction.access = nil
            _ = try change.content.execute(in: transaction, as: request)
        }
        let stored = try transaction.state.variable(
            Self.variable,
            scope: scope,
            processInstance: job.processInstanceKey
        )
        let kept = stored.flatMap { try? JSONParser.parse($0.value) }?.stringValue
        return .content(JobCheckpoint(createdAt: job.createdAt, text: kept))
    }
}
