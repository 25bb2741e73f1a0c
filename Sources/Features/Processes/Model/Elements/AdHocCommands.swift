package import Records

extension EngineCommands {
    static let adHoc: [any CommandKind.Type] = [
        Command.ActivateAdHocElements.self, Command.CompleteAdHocJob.self,
    ]
}

extension Command {
    package static func activateAdHocElements(_ command: ActivateAdHocElements) -> Command { Command(command) }

    package static func completeAdHocJob(_ command: CompleteAdHocJob) -> Command { Command(command) }

    /// Completes the job of an ad-hoc sub-process with the worker's choice of elements.
    package struct CompleteAdHocJob: Hashable, Sendable {
        package var key: Key
        /// They stay in the sub-process.
        package var variables: VariableDocument
        package var lease: String?
        package var elements: [ActivateAdHocElements.Element]
        /// Whether the sub-process is to complete.
        package var isFulfilled: Bool
        /// Whether active elements are terminated.
        package var cancelsRemaining: Bool

        package init(
            key: Key,
            variables: VariableDocument = VariableDocument(),
            lease: String? = nil,
            elements: [ActivateAdHocElements.Element] = [],
            isFulfilled: Bool = false,
            cancelsRemaining: Bool = false
        ) {
            self.key = key
            self.variables = variables
            self.lease = lease
            self.elements = elements
            self.isFulfilled = isFulfilled
            self.cancelsRemaining = cancelsRemaining
        }
    }

    /// Activates elements of an ad-hoc sub-process.
    package struct ActivateAdHocElements: Hashable, Sendable {
        package struct Element: Hashable, Sendable {
            package var elementID: String
            /// Of the element's inner instance.
            package var variables: VariableDocument

            package init(elementID: String, variables: VariableDocument = VariableDocument()) {
                self.elementID = elementID
                self.variables = variables
            }
        }

        package var key = Key(0)
        package var elements: [Element] = []
        /// Whether active elements are terminated first.
        package var cancelsRemaining = false

        package init(key: Key, elements: [Element], cancelsRemaining: Bool = false) {
            self.key = key
            self.elements = elements
            self.cancelsRemaining = cancelsRemaining
        }
    }
}

extension Command.ActivateAdHocElements.Element: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        writer.write(elementID)
        writer.write(variables)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(elementID: try reader.string(), variables: try reader.variables())
    }
}

extension Command.ActivateAdHocElements: EngineCommand, FieldCoded {
    package static let number: UInt16 = 40
    package static let name = "ACTIVATE_AD_HOC_SUB_PROCESS_ELEMENTS"
    package static let blank = Self(key: Key(0), elements: [])

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("elementInstanceKey", &key)
        try visitor.packed("elements", &elements)
        try visitor.field("cancelRemainingInstances", &cancelsRemaining)
    }

    /// All variables together, for their size.
    package var document: VariableDocument? { VariableDocument(elements.flatMap(\.variables.entries)) }
    package var culprit: Culprit { .key(.elementInstance, key) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        let names = elements.flatMap(\.variables.entries).map(\.name)
        try execution.authorization.authorize([.modify, .variables(names)], at: key)
        return try execution.adHocSubProcesses.activateAdHoc(self)
    }
}

extension Command.CompleteAdHocJob: EngineCommand, FieldCoded {
    package static let number: UInt16 = 41
    package static let name = "COMPLETE_AD_HOC_SUB_PROCESS_JOB"
    package static let blank = Self(key: Key(0))

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("variables", &variables)
        try visitor.field("lease", &lease)
        try visitor.packed("activateElements", &elements)
        try visitor.field("isCompletionConditionFulfilled", &isFulfilled)
        try visitor.field("isCancelRemainingInstances", &cancelsRemaining)
    }

    package var document: VariableDocument? {
        VariableDocument(variables.entries + elements.flatMap(\.variables.entries))
    }
    package var culprit: Culprit { .key(.job, key) }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.adHocSubProcesses.completeAdHocJob(self)
    }
}
