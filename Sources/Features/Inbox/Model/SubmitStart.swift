import Basics
package import ProcessEngine
package import Records

/// Starts an instance, and keeps what its requester has entered as a `TaskResultRecord` under the instance's key.
package struct SubmitStart: EngineCommand, FieldCoded {
    package static let number: UInt16 = 7_201
    package static let name = "SUBMIT_START_FORM"
    package static let since: FeatureLevel = 6
    package static let blank = Self(.blank, content: nil)

    private var creation: Command.CreateInstance
    private var content: String?

    package init(_ creation: Command.CreateInstance, content: String?) {
        (self.creation, self.content) = (creation, content)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("content", &content)
        try creation.fields(&visitor)
    }

    package var place: CommandPlace { creation.place }
    package var tenantID: String { creation.tenantID }
    package var culprit: Culprit { creation.culprit }
    package var document: VariableDocument? { creation.document }
    package var byteCount: Int { creation.byteCount + (content?.utf8.count ?? 0) }
    package var sizeRefusal: Rejection? { creation.sizeRefusal }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try creation.authorize(access, in: state)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        let answer = try creation.execute(in: execution, as: request)
        guard let key = answer?.createdInstance?.processInstanceKey else { return answer }
        // Without a person, it is not listed among anybody's completed tasks.
        var row = TaskResultRecord(id: key, processInstanceKey: key, time: execution.transaction.now)
        row.content = content
        try row.hide(creation.variables, at: key, in: execution.transaction)
        try execution.transaction.emit(TaskResultKept(row))
        return answer
    }

    package func repetition(_ receipt: Receipt, in execution: Execution) throws -> Repetition {
        try creation.repetition(receipt, in: execution)
    }
}
