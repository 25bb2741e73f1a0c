package import Basics
import Records

/// Internal commands: those that a leader runs when they are due, and those between groups.
extension EngineCommands {
    static let scheduled: [any InternalCommandKind.Type] = [
        ReceiveTransfer.self, AcknowledgeTransfer.self, ReturnJob.self, TriggerTimer.self, PutOffTimer.self,
        ExpireJob.self, ExpireMessage.self, ContinueSteps.self, QuarantineCommand.self,
        ActOnBatchItem.self, FailBatchItem.self, CancelBatchItems.self, RemoveBatchItems.self,
        ForgetDeletions.self, PassOverGroup.self, EndOverdueWaits.self,
    ]
}

extension InternalCommand {
    package static func triggerTimer(_ key: Key) -> InternalCommand { InternalCommand(TriggerTimer(key: key)) }

    /// A job's activation or back-off has expired.
    package static func expireJob(_ key: Key) -> InternalCommand { InternalCommand(ExpireJob(key: key)) }

    /// Undoes an activation whose worker has disconnected.
    package static func returnJob(_ key: Key, activation: Int32) -> InternalCommand {
        InternalCommand(ReturnJob(key: key, activation: activation))
    }

    package static func expireMessage(_ key: Key) -> InternalCommand { InternalCommand(ExpireMessage(key: key)) }
    package static func continueSteps(_ key: Key) -> InternalCommand { InternalCommand(ContinueSteps(key: key)) }

    /// A transfer from another group.
    package static func receive(_ transfer: Transfer, sourceGroup: GroupID, sequence: Int64) -> InternalCommand {
        InternalCommand(ReceiveTransfer(content: transfer, sourceGroup: sourceGroup, sequence: sequence))
    }

    /// Another group has received this group's transfers.
    package static func acknowledge(targetGroup: GroupID, sequence: Int64) -> InternalCommand {
        InternalCommand(AcknowledgeTransfer(targetGroup: targetGroup, sequence: sequence))
    }

    /// A group has no leader, so requests stop waiting for it to receive the transfers up to this sequence.
    package static func passOver(_ group: GroupID, through sequence: Int64) -> InternalCommand {
        InternalCommand(PassOverGroup(targetGroup: group, sequence: sequence))
    }

    /// Executing this subject crashed the process twice, hit an internal error, or would never finish.
    package static func quarantine(
        subject: QuarantineSubject,
        reason: String,
        mark: ExecutionMark = .none
    ) -> InternalCommand {
        InternalCommand(QuarantineCommand(subject: subject, reason: reason, culprit: mark))
    }
}

// MARK: Due commands

/// A command that the state shows to be due, identified by a key alone.
protocol DueCommand: EngineInternalCommand {
    static var kind: ExecutionMark.Kind { get }

    var key: Key { get }
    init(key: Key)
}

extension DueCommand {
    static var source: InternalCommandSource { .state }
    var mark: ExecutionMark { ExecutionMark(kind: Self.kind, id: key.rawValue) }
    func write(to writer: inout ByteWriter) { writer.write(key) }
    init(from reader: inout ByteReader) throws { self.init(key: try reader.key()) }
}

struct TriggerTimer: DueCommand {
    static let number: UInt16 = 3
    static let kind = ExecutionMark.Kind.timer

    let key: Key

    func payer(in state: any GroupState) throws -> Payer? {
        try state.timer(key).flatMap { try Timers.payer(of: $0, state: state) }
    }

    func putOff(until time: GroupTime) -> InternalCommand? { InternalCommand(PutOffTimer(key: key, time: time)) }
    func execute(in execution: Execution) throws { try execution.timers.triggerTimer(key) }
}

/// The budget of the timer's instance is used up for now.
struct PutOffTimer: EngineInternalCommand, FieldCoded {
    static let number: UInt16 = 4
    static let source = InternalCommandSource.state
    static let blank = Self()

    var key = Key(0)
    var time: GroupTime = 0

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("timerKey", &key)
        try visitor.field("dueAt", &time)
    }

    var mark: ExecutionMark { ExecutionMark(kind: .timer, id: key.rawValue) }
    var suspended: InternalCommand? { .triggerTimer(key) }
    func execute(in execution: Execution) throws { try execution.timers.putOffTimer(key, until: time) }
}

struct ExpireJob: DueCommand {
    static let number: UInt16 = 5
    static let kind = ExecutionMark.Kind.job

    let key: Key

    func execute(in execution: Execution) throws { try execution.jobs.expireJob(key) }
}

struct ExpireMessage: DueCommand {
    static let number: UInt16 = 6
    static let kind = ExecutionMark.Kind.messageExpiry

    let key: Key

    func execute(in execution: Execution) throws { try execution.messages.expireMessage(key) }
}

struct ContinueSteps: DueCommand {
    static let number: UInt16 = 7
    static let kind = ExecutionMark.Kind.continuation

    let key: Key

    /// Its instance may be quarantined. It continues when the quarantine is lifted.
    var mayBeRejected: Bool { true }
    func execute(in execution: Execution) throws { try execution.timers.continueSteps(key) }
}

// MARK: One-off commands

struct ReturnJob: EngineInternalCommand, FieldCoded {
    static let number: UInt16 = 2
    static let mayBeSent = true
    /// It must not outlast a change of leader: the next one may deliver the job to a resent request.
    static let source = InternalCommandSource.leader
    static let blank = Self()

    var key = Key(0)
    var activation: Int32 = 0
    /// Under an idempotency key, the attempt that did not receive the job.
    var attempt: PollAttempt?

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("jobKey", &key)
        try visitor.field("activation", &activation)
        try visitor.field("attempt", &attempt, since: 4)
    }

    var mark: ExecutionMark { ExecutionMark(kind: .job, id: key.rawValue) }
    func execute(in execution: Execution) throws {
        try execution.jobPolls.returnJob(Receipt.Activation(job: key, number: activation), of: attempt)
    }
}

struct ReceiveTransfer: EngineInternalCommand, FieldCoded {
    static let number: UInt16 = 0
    static let mayBeSent = true
    static let blank = Self()

    var content = Transfer.definitions([], resources: [])
    var sourceGroup: GroupID = 0
    var sequence: Int64 = 0

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("content", &content)
        try visitor.field("sourceGroup", &sourceGroup)
        try visitor.field("sequence", &sequence)
    }

    var mark: ExecutionMark { ExecutionMark(kind: .transfer, id: sequence, name: "\(sourceGroup)") }
    var isFromClusterGroup: Bool { sourceGroup == EngineGroups.cluster }

    func refused(because reason: String) -> InternalCommand? {
        content.refused(because: reason).map { .receive($0, sourceGroup: sourceGroup, sequence: sequence) }
    }

    func execute(in execution: Execution) throws {
        try execution.transfers.receive(content, sourceGroup: sourceGroup, sequence: sequence)
    }
}

struct AcknowledgeTransfer: EngineInternalCommand, FieldCoded {
    static let number: UInt16 = 1
    static let mayBeSent = true
    static let blank = Self()

    var targetGroup: GroupID = 0
    var sequence: Int64 = 0

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("targetGroup", &targetGroup)
        try visitor.field("sequence", &sequence)
    }

    var mark: ExecutionMark {
        ExecutionMark(
            kind: .upkeep,
            id: Int64(targetGroup.rawValue),
            name: "taking an acknowledgement of another group"
        )
    }

    func execute(in execution: Execution) throws {
        try execution.transfers.acknowledged(targetGroup: targetGroup, sequence: sequence)
        try execution.slots.continueMove()
    }
}

struct PassOverGroup: EngineInternalCommand, FieldCoded {
    static let number: UInt16 = 99
    static let source = InternalCommandSource.leader
    static let blank = Self()

    var targetGroup: GroupID = 0
    var sequence: Int64 = 0

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("targetGroup", &targetGroup)
        try visitor.field("sequence", &sequence)
    }

    var mark: ExecutionMark {
        ExecutionMark(kind: .upkeep, id: Int64(targetGroup.rawValue), name: "passing over a group without a leader")
    }

    func execute(in execution: Execution) throws { try execution.transfers.passOver(targetGroup, through: sequence) }
}

/// Quarantines a subject that the engine identifies more precisely than its mark. Instances get an incident.
struct QuarantineCommand: EngineInternalCommand, FieldCoded {
    static let number: UInt16 = 8
    static let source = InternalCommandSource.leader
    static let blank = Self(subject: .command(0))

    var subject: QuarantineSubject
    var reason = ""
    var culprit = ExecutionMark.none

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("subject", &subject)
        try visitor.field("reason", &reason)
        try visitor.field("mark", &culprit)
    }

    /// A quarantine is the last resort, so it cannot be quarantined itself.
    var mark: ExecutionMark { .none }
    func execute(in execution: Execution) throws {
        try execution.quarantines.quarantine(subject, reason: reason, mark: culprit)
    }
}
