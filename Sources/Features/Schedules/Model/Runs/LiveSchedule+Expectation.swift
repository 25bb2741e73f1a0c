import Basics
import Records
import StateMachine

/// Keeps the deadlines of `expect`.
extension LiveSchedule {
    private var expectation: ExpectationRecord? {
        get throws { try state.rows(ExpectationRecord.self).get(row.key) }
    }

    /// After a change of the definition or the calendar. A change does not excuse a success that is missing.
    func reviseExpectation() throws {
        let known = try expectation
        try expect(since: known?.successDueAt == nil ? nil : known?.awaitedSince)
    }

    func noteSuccess() throws {
        if try expectation != nil { try expect(since: nil) }
    }

    func removeExpectation() throws {
        if try expectation != nil { try transaction.emit(ExpectationRemoved(row.key)) }
    }

    /// Refuses nothing, because it may be part of the end of an instance.
    ///
    /// - Parameter since: nil for now.
    private func expect(since: GroupTime?) throws {
        guard let definition = try? ScheduleDefinition(row.definition) else { return }
        guard let wanted = definition.expectation, progress.isRemoved == nil else { return try removeExpectation() }
        var record = ExpectationRecord(key: row.key, awaitedSince: since ?? now)
        record.finishWithin = wanted.finishWithin.map { $0 * 1_000 }
        if let seconds = wanted.successEvery {
            record.successDueAt = try deadline(after: seconds, from: record.awaitedSince.seconds, definition)
                .map { GroupTime(seconds: $0) }
        }
        if try record != expectation { try transaction.emit(ExpectationSaved(record)) }
    }

    private func deadline(after seconds: Int64, from since: Int64, _ definition: ScheduleDefinition) throws -> Int64? {
        let scheduler = try transaction.runtime(Scheduler.self)
        do {
            guard let zone = try definition.zone.map(scheduler.zone) else { return since + seconds }
            let start = max(since, definition.timing?.startsAt?.instant(in: zone) ?? since)
            guard let name = definition.calendar else { return start + seconds }
            let calendar = try scheduler.calendar(name, tenantID: row.tenantID, in: state)
            return Expectation.end(of: seconds, from: start, in: calendar, zone)
        } catch is Rejection {
            // The leader lacks the zone. An early alarm is better than none.
            return since + seconds
        }
    }
}
