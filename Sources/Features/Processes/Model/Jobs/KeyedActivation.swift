package import Basics
package import Records

/// One attempt at an activation under a client's idempotency key.
package struct PollAttempt: Hashable, Sendable {
    var tenantID: String
    var key: String
    /// From 1; 0 if the client does not number its attempts.
    package private(set) var number: Int32

    package init(tenantID: String, key: String, number: Int32) {
        self.tenantID = tenantID
        self.key = key
        self.number = number
    }

    /// Whether the client has given up its earlier attempts.
    package var isRepeat: Bool { number > 1 }
    var request: RequestID { .client(tenantID: tenantID, key: key) }
}

extension PollAttempt: PackedValue {
    package func write(to writer: inout ByteWriter) {
        writer.write(tenantID)
        writer.write(key)
        writer.write(number)
    }

    package init(from reader: inout ByteReader) throws {
        self.init(tenantID: try reader.string(), key: try reader.string(), number: try reader.int32())
    }
}

/// One group's part of an activation under an idempotency key. Its node numbers it like a request without a key, so
/// that attempts can be distinguished (`docs/internals/runners.md`).
package struct KeyedActivation: Hashable, Sendable {
    /// As the client has sent it.
    package private(set) var activation: Command.ActivateJobs
    package private(set) var attempt: PollAttempt
    /// How many jobs to activate. With 0, it gets those that were activated under the key before.
    package var room: Int32

    package init(_ activation: Command.ActivateJobs, attempt: PollAttempt) {
        self.activation = activation
        self.attempt = attempt
        room = attempt.isRepeat ? 0 : activation.limit
    }

    func answer(_ jobs: [Answer.ActivatedJob]) -> Answer.JobsActivated {
        Answer.JobsActivated(jobs: jobs, attempt: jobs.isEmpty ? nil : attempt)
    }
}

extension KeyedActivation: EngineCommand, FieldCoded {
    package static let number: UInt16 = 5_400
    package static let name = "ACTIVATE_JOBS_UNDER_KEY"
    package static let blank = Self(.blank, attempt: PollAttempt(tenantID: "", key: "", number: 0))

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("attempt", &attempt)
        try visitor.field("room", &room)
        try activation.fields(&visitor)
    }

    package var tenantID: String { activation.tenantID }
    package var place: CommandPlace { activation.place }
    package var lane: RequestLane { activation.lane }
    package var culprit: Culprit { activation.culprit }
    package var quarantineSubject: String? { activation.quarantineSubject }
    package var topics: [Topic] { activation.topics }
    package var emptyAnswer: Answer? { activation.emptyAnswer }

    package func authorize(_ access: Access, in state: any GroupState) throws { try activation.authorize(access) }
    package func isFilled(by answer: Answer) -> Bool { activation.isFilled(by: answer) }

    package func watch(for requester: Requester, by node: NodeID) -> Command? {
        activation.watch(for: requester, by: node)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        .content(try execution.jobPolls.execute(self))
    }

    package func repetition(_ receipt: Receipt, in execution: Execution) throws -> Repetition {
        let jobs = try (receipt.activations ?? []).compactMap { try execution.receipts.handedOut($0, activation) }
        return jobs.isEmpty ? .none : .answered(.content(answer(jobs)))
    }
}
