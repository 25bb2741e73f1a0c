import Basics
package import Records
package import StateMachine

/// A node says what it cannot do in the folder of a schedule, or that this is over.
///
/// A report lapses unless it is repeated, because its node may be gone: the schedule then wakes and forgets its reason.
package struct ReportFolder: ScheduleCommand {
    package static let number: UInt16 = 1_510
    package static let name = "REPORT_FOLDER"
    package static let blank = Self(ScheduleAddress(), problem: nil, isLasting: false)
    /// For how long a report holds.
    package static let lifetimeSeconds: Int64 = 60

    package var target: ScheduleAddress
    private var problem: String?
    private var isLasting: Bool

    /// - Parameter isLasting: whether the schedule counts as broken, which raises an alarm.
    package init(_ target: ScheduleAddress, problem: String?, isLasting: Bool) {
        (self.target, self.problem, self.isLasting) = (target, problem, isLasting)
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("problem", &problem)
        try visitor.field("isLasting", &isLasting)
    }

    /// It may be repeated, so it needs no receipt.
    package var lane: RequestLane { .local }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let schedule = try schedule(in: transaction)
        if schedule.row.source == FileTrigger.source, schedule.progress.state != .paused {
            schedule.progress.state = problem != nil && isLasting ? .broken : .active
            schedule.progress.reason = problem.map { String($0.unicodeScalars.prefix(1_000)) }
            schedule.progress.wakesAt = problem == nil ? nil : transaction.now + Self.lifetimeSeconds * 1_000
            try schedule.save()
        }
        return .content(ScheduleAnswer(key: schedule.row.key, outcome: .changed))
    }
}
