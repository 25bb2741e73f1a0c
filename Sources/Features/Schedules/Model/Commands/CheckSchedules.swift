import Basics
import JSON
package import Records
package import StateMachine

/// A node asks which schedules cannot start their process as they say. It changes nothing. The result is a
/// `WatchAnswer` with a list of warnings.
package struct CheckSchedules: ScheduleCommand {
    package static let number: UInt16 = 1_521
    package static let name = "CHECK_SCHEDULES"
    package static let blank = Self(ScheduleAddress(), processIDs: [])
    private static let scheduleLimit = 100

    package var target: ScheduleAddress
    private var processIDs: [String]

    /// Checks the schedule that is named, if any, and those of these processes.
    package init(_ target: ScheduleAddress, processIDs: [String]) {
        self.target = target
        self.processIDs = processIDs
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.list("processDefinitionIds", &processIDs)
    }

    package var lane: RequestLane { .local }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        var rows = try transaction.state.schedule(target.name, tenantID: tenantID).map { [$0] } ?? []
        for processID in processIDs {
            let values: [IndexValue] = [.text(processID), .text(tenantID)]
            rows += try transaction.state.rows(ScheduleRecord.self).scan(ScheduleRecord.ofProcess, values)
        }
        var warnings: [JSONValue] = []
        for row in rows where warnings.count < Self.scheduleLimit {
            guard let warning = try warning(about: LiveSchedule(row, in: transaction)) else { continue }
            warnings.append(.string("The schedule '\(row.name)' \(warning). [broken-schedule]"))
        }
        transaction.work += rows.count / 4
        return .content(WatchAnswer(.array(warnings)))
    }

    private func warning(about schedule: LiveSchedule) throws -> String? {
        guard schedule.progress.state != .finished || schedule.progress.queued > 0,
            let definition = try? ScheduleDefinition(schedule.row.definition), definition.publication == nil
        else { return nil }
        let engine = try schedule.transaction.runtime(Scheduler.self).engine
        let order = try schedule.order(for: schedule.run("", cause: .manual, at: schedule.now))
        if let obstacle = try engine.obstacle(to: order, in: schedule.transaction) {
            return "cannot start its runs. \(obstacle)"
        }
        var unknown: Set<String> = [ScheduleDefinition.runVariable]
        if definition.timing == nil || schedule.progress.state == .finished { unknown.insert(Triggers.variable) }
        let misfits = try engine.misfits(of: order, unknown: unknown, in: schedule.transaction)
        guard !misfits.isEmpty else { return nil }
        return "does not fit its process: \(misfits.prefix(10).joined(separator: "; ")). Change its 'variables'"
    }
}
