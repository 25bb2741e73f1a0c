import Basics
import Records
import StateMachine

/// Runs the deliveries of one name, path or message key one after the other. A source passes its key to `admit`.
extension LiveSchedule {
    private var turns: Rows<TurnRecord> { state.rows(TurnRecord.self) }

    /// The user's own overlap policy says by itself what may run at once.
    private var ignoresOrder: Bool { (try? definition).map { $0.trigger != nil && $0.setsOverlap } ?? false }

    /// The queued runs that wait for nothing but a place.
    var readyCount: Int64 { progress.queued - (progress.behind.map { ignoresOrder ? 0 : $0 } ?? 0) }

    /// The queued run that starts next.
    var nextRun: RunRecord? {
        get throws {
            let runs = state.rows(RunRecord.self)
            var run = try state.runs(RunRecord.queued, of: row.key, limit: 1).first
            guard readyCount < progress.queued else { return run }
            while let first = run, try turns.get(first.key)?.stage == .behind {
                if let ready = try turns.scan(TurnRecord.ready, [.key(row.key)], limit: 1).first {
                    return try runs.get(ready.key)
                }
                // Only runs without a key can start.
                run = try runs.scan(RunRecord.queued, [.key(row.key)], after: first.key, limit: 1).first
            }
            return run
        }
    }

    /// Puts a new run behind the others of its key.
    func takeTurn(_ run: Key, orderKey: String?) throws {
        guard let orderKey, !orderKey.isEmpty, transaction.featureLevel >= 6, !ignoresOrder else { return }
        try line(up: TurnRecord(key: run, scheduleKey: row.key, orderKey: Self.hash(orderKey), stage: .kept))
    }

    /// Puts a replayed run ahead of the later ones of its key.
    func retakeTurn(_ run: Key) throws {
        if let turn = try turns.get(run) { try line(up: turn) }
    }

    func beginTurn(_ run: Key) throws {
        if let turn = try turns.get(run) { try move(turn, to: .running) }
    }

    /// Lets the next run of the same key start.
    ///
    /// - Parameter isKept: whether it may come back, as a dead letter does.
    func endTurn(_ run: Key, isKept: Bool = false) throws {
        guard let turn = try turns.get(run) else { return }
        try move(turn, to: isKept ? .kept : nil)
        guard try first(.running, beside: turn) == nil, try first(.ready, beside: turn) == nil,
            let next = try first(.behind, beside: turn)
        else { return }
        try move(next, to: .ready)
    }

    /// With `onFailure: continue`, a run that waits at an incident holds up no other.
    func passFailed(_ runs: @autoclosure () throws -> [RunRecord]) throws {
        guard continuesAfterFailure else { return }
        for run in try runs() where try turns.get(run.key) != nil && hasIncident(run) { try endTurn(run.key) }
    }

    func removeTurns() throws {
        for turn in try turns.scan(TurnRecord.ofKey, [.key(row.key)]) { try transaction.emit(TurnRemoved(turn.key)) }
    }

    /// Keys come from outside, and can be long.
    static func hash(_ key: String) -> String { String(Digest.hexadecimal(Digest.of(Array(key.utf8))).prefix(32)) }

    private func line(up turn: TurnRecord) throws {
        let ready = try first(.ready, beside: turn)
        let isNext = try first(.running, beside: turn) == nil && turn.key <= ready?.key ?? turn.key
        if isNext, let ready { try move(ready, to: .behind) }
        try move(turn, to: isNext ? .ready : .behind)
    }

    private func first(_ stage: TurnRecord.Stage, beside turn: TurnRecord) throws -> TurnRecord? {
        let values: [IndexValue] = [.key(row.key), .text(turn.orderKey), .integer(Int64(stage.rawValue))]
        return try turns.scan(TurnRecord.ofKey, values, limit: 1).first
    }

    /// - Parameter stage: nil removes it.
    private func move(_ turn: TurnRecord, to stage: TurnRecord.Stage?) throws {
        progress.behind.adjust(by: (stage == .behind ? 1 : 0) - (turn.stage == .behind ? 1 : 0))
        guard let stage else { return try transaction.emit(TurnRemoved(turn.key)) }
        var moved = turn
        moved.stage = stage
        try transaction.emit(TurnSaved(moved))
    }
}
