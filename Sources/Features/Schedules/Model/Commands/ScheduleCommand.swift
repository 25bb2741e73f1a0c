package import Basics
package import Records
package import StateMachine

/// A client's command about a schedule or calendar, which it names within its tenant.
package protocol ScheduleCommand: CommandKind, FieldCoded {
    var target: ScheduleAddress { get }
}

/// The name of a schedule or calendar, and its tenant.
package struct ScheduleAddress: Hashable, Sendable {
    package var name: String
    package var tenantID: String

    package init(_ name: String = "", tenantID: String = "") {
        self.name = name
        self.tenantID = tenantID
    }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("name", &name)
        try visitor.field("tenantId", &tenantID)
    }
}

extension ScheduleCommand {
    package var group: GroupID { Scheduler.home }
    package var tenantID: String { target.tenantID }
    package var culprit: Culprit { .command(.command, name: "command for '\(target.name.prefix(64))'") }

    package func repetition(_ receipt: Receipt, in transaction: Transaction) throws -> Repetition {
        try ScheduleAnswer(receipt).map { .answered(.content($0)) } ?? receipt.repetition(tenantID: tenantID)
    }

    func schedule(in transaction: Transaction) throws -> LiveSchedule {
        LiveSchedule(try transaction.state.existingSchedule(target.name, tenantID: tenantID), in: transaction)
    }

    /// Permissions on a schedule are those on its process.
    func require(_ permissions: Permission..., of access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        let processID = try state.existingSchedule(target.name, tenantID: tenantID).processID
        for permission in permissions { try access.require(permission, on: processID) }
    }

    func refusal(of bytes: [UInt8], over limit: Int, _ what: String) -> Rejection? {
        bytes.count <= limit ? nil : .invalid("The limit for \(what) is \(limit) bytes, but this has \(bytes.count)")
    }
}

package struct ScheduleAnswer: AnswerKind, FieldCoded {
    package enum Outcome: UInt8, NumberedWord {
        case created = 0
        case changed = 1
        case unchanged = 2
        /// For an event: it was delivered before.
        case duplicate = 3
        /// Of an event: the overlap policy leaves it out.
        case skipped = 4
        /// Of a watched event: it has to be delivered again later.
        case queueFull = 5

        /// Its name in the API.
        package var word: String { "\(self)".uppercased() }
    }

    package static let number: UInt16 = 180
    package static let blank = Self(key: Key(0))

    /// Of the schedule, calendar or run.
    package var key: Key
    package var outcome = Outcome.created
    /// Of a run that has started.
    package var instance = Key(0)
    /// Of a back-fill: runs that were queued, and instants that have one already.
    package var queued: Int64 = 0
    package var known: Int64 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("key", &key)
        try visitor.field("outcome", &outcome)
        try visitor.field("processInstanceKey", &instance)
        try visitor.field("queued", &queued)
        try visitor.field("known", &known)
    }

    package var receipt: Receipt? {
        Receipt(kind: Self.number, numbers: [key.rawValue, Int64(outcome.rawValue), instance.rawValue, queued, known])
    }
}

extension ScheduleAnswer {
    fileprivate init?(_ receipt: Receipt) {
        let numbers = receipt.numbers
        guard receipt.kind == Self.number, numbers.count == 5,
            let outcome = UInt8(exactly: numbers[1]).flatMap(Outcome.init(rawValue:))
        else { return nil }
        self.init(
            key: Key(numbers[0]),
            outcome: outcome,
            instance: Key(numbers[2]),
            queued: numbers[3],
            known: numbers[4]
        )
    }
}
