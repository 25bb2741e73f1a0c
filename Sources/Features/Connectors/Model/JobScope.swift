package import Basics
package import ProcessEngine
package import Records
package import Runners

/// A job's position in its model, and the variables that its input mappings read.
package struct JobScope: AnswerKind, FieldCoded {
    package static let number: UInt16 = 3_200
    package static let blank = JobScope()

    package var type = ""
    package var tenantID = ""
    package var processID = ""
    package var definitionKey = Key(0)
    package var elementID = ""
    package var variables = VariableDocument()

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("type", &type)
        try visitor.field("tenantId", &tenantID)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("processDefinitionKey", &definitionKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("variables", &variables)
    }

    package var receipt: Receipt? { nil }
}

/// Asks for the `JobScope` of a job whose lease the caller holds. It changes nothing.
package struct ShowJobScope: CommandKind, FieldCoded {
    package static let number: UInt16 = 3_202
    package static let name = "SHOW_JOB_SCOPE"
    package static let blank = Self(.blank)
    private static let byteLimit = 4 << 20

    private var lease: JobLeaseReference
    private var names: [String]
    private var mapped: [String]

    /// - Parameter mapped: the variables that the mappings set. They read those from the scopes around the task.
    package init(_ lease: JobLeaseReference, names: [String] = [], mapped: [String] = []) {
        (self.lease, self.names, self.mapped) = (lease, names, mapped)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try lease.fields(&visitor)
        try visitor.list("names", &names)
        try visitor.list("mapped", &mapped)
    }

    package var group: GroupID { 1 }
    package var place: CommandPlace { .keeper(of: lease.key) }
    package var culprit: Culprit { .command(.command, name: "a question about a connector's job") }

    package func authorize(_ access: Access, in state: any GroupState) throws { try lease.authorize(access, in: state) }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let state = transaction.state
        let job = try lease.resolve(in: state, mayBeOver: false).job
        let (instance, processID) = try state.origin(of: job)
        var chain = [job.elementInstanceKey]
        while !names.isEmpty, let outer = try state.elementInstance(chain[chain.count - 1])?.scopeKey {
            chain.append(outer)
        }
        var scope = JobScope(
            type: job.type,
            tenantID: job.tenantID,
            processID: processID,
            definitionKey: instance.definitionKey,
            elementID: job.elementID
        )
        var size = 0
        for name in names {
            let scopes = chain.dropFirst(mapped.contains(name) ? 1 : 0) + [instance.key]
            guard let value = try transaction.visibleVariable(name, chain: scopes, instance: instance.key) else {
                continue
            }
            scope.variables.entries.append(.init(name: name, value: value))
            size += value.count
            guard size <= Self.byteLimit else {
                throw Rejection(.invalidState, "The mappings with secrets read more than 4 MiB of variables. Read less")
            }
        }
        return .content(scope)
    }
}
