import Basics
package import Records

/// A runner says that its attempt is about to have an effect, or that it has had none after all.
package struct NoteJobBeginning: Hashable, Sendable {
    private var key: Key
    private var lease: String
    private var beginning: JobBeginning?

    package init(_ key: Key, lease: String, beginning: JobBeginning?) {
        (self.key, self.lease, self.beginning) = (key, lease, beginning)
    }
}

extension NoteJobBeginning: EngineCommand, FieldCoded {
    package static let number: UInt16 = 6_940
    package static let name = "NOTE_JOB_BEGINNING"
    package static let since: FeatureLevel = 6
    package static let blank = Self(Key(0), lease: "", beginning: nil)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("lease", &lease)
        try visitor.field("beginning", &beginning)
    }

    package var culprit: Culprit { .key(.job, key) }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try Command.updateJob(key, .init(), lease: nil).content.authorize(access, in: state)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.jobAttempts.note(beginning, of: key, lease: lease)
    }
}

/// A worker's report was refused for its data. The refusal itself stores nothing, so the node sends this after it.
package struct NoteJobRefusal: Hashable, Sendable {
    private var key: Key
    private var lease: String?
    private var reason: String

    package init(_ key: Key, lease: String?, reason: String) {
        (self.key, self.lease, self.reason) = (key, lease, String(reason.unicodeScalars.prefix(2_000)))
    }
}

extension NoteJobRefusal: EngineCommand, FieldCoded {
    package static let number: UInt16 = 6_941
    package static let name = "NOTE_JOB_REFUSAL"
    package static let since: FeatureLevel = 6
    package static let blank = Self(Key(0), lease: nil, reason: "")

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("lease", &lease)
        try visitor.field("reason", &reason)
    }

    package var culprit: Culprit { .key(.job, key) }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try Command.updateJob(key, .init(), lease: nil).content.authorize(access, in: state)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.jobAttempts.note(refusal: reason, of: key, lease: lease)
    }
}

/// An operator repeats a step whose outcome is unknown, or continues without it.
package struct DecideOutcome: Hashable, Sendable {
    private var key: Key
    private var repeats: Bool
    private var variables: VariableDocument

    /// - Parameter variables: with which the step is completed, unless it is repeated.
    package init(incident key: Key, repeats: Bool, variables: VariableDocument = VariableDocument()) {
        (self.key, self.repeats, self.variables) = (key, repeats, variables)
    }
}

extension DecideOutcome: EngineCommand, FieldCoded {
    package static let number: UInt16 = 6_942
    package static let name = "DECIDE_OUTCOME"
    package static let since: FeatureLevel = 6
    package static let blank = Self(incident: Key(0), repeats: false)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("incidentKey", &key)
        try visitor.field("repeats", &repeats)
        try visitor.field("variables", &variables)
    }

    package var document: VariableDocument? { variables }
    package var culprit: Culprit { .key(.incident, key) }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try Command.resolveIncident(key).content.authorize(access, in: state)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.jobAttempts.decide(incident: key, continuingWith: repeats ? nil : variables)
    }
}
