import Basics
package import Records
package import StateMachine

/// Replays or discards dead letters of a trigger. The result's `queued` is their number. If there may be more, its
/// `known` is the key after which the next command goes on.
package struct ChangeTriggerLetters: ScheduleCommand {
    package static let number: UInt16 = 1_520
    package static let name = "CHANGE_TRIGGER_LETTERS"
    package static let blank = Self(ScheduleAddress(), letter: nil, isReplay: false)
    /// The most that one entry of the log changes.
    private static let page = 1_000

    package var target: ScheduleAddress
    private var letter: Key?
    private var isReplay: Bool
    package var after: Key?

    /// - Parameter letter: nil for all.
    package init(_ target: ScheduleAddress, letter: Key?, isReplay: Bool) {
        self.target = target
        self.letter = letter
        self.isReplay = isReplay
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try target.fields(&visitor)
        try visitor.field("deadLetterKey", &letter)
        try visitor.field("isReplay", &isReplay)
        try visitor.field("after", &after, since: 6)
    }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try require(.createInstance, .updateInstance, of: access, in: state)
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let schedule = try schedule(in: transaction)
        let limit = transaction.featureLevel >= 6 ? Self.page : .max
        let found = try chosen(of: schedule, limit: limit)
        let letters = found.filter { !isReplay || $0.hasEvent }
        if let letter, letters.isEmpty {
            throw Rejection.invalid("The dead letter \(letter) reports a loss, and has no event to replay. Discard it")
        }
        if isReplay { try schedule.authorizeLaterRuns() }
        for letter in letters {
            if isReplay { try schedule.replay(letter) } else { try schedule.discard(letter) }
        }
        try schedule.save()
        transaction.work += letters.count / 4
        var answer = ScheduleAnswer(key: schedule.row.key, outcome: .changed, queued: Int64(letters.count))
        if found.count == limit, let last = found.last { answer.known = last.key.rawValue }
        return .content(answer)
    }

    private func chosen(of schedule: LiveSchedule, limit: Int) throws -> [TriggerLetterRecord] {
        guard let letter else { return try schedule.deadLetters(after: after, limit: limit) }
        guard let row = try schedule.state.rows(TriggerLetterRecord.self).get(letter),
            row.scheduleKey == schedule.row.key
        else { throw Rejection(.notFound, "The schedule '\(target.name)' has no dead letter \(letter)") }
        return [row]
    }
}
