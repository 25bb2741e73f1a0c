import Identifiers
import StateMachine

/// A leader's background work: due timers and stored continuations, within their payers' budgets.
extension Replica {
    func isSomethingDue(now: GroupTime) -> Bool {
        switch nextDue {
        case .never: false
        case .at(let due): due <= now && !queue.isHeld
        case .unknown: !queue.isHeld
        }
    }

    /// Queues a limited number of due items, which take turns with client commands.
    func queueDue(now: GroupTime) throws {
        guard isSomethingDue(now: now) else { return }
        // Continuations leave the remaining memory to clients, who would otherwise wait for the save too.
        if unsaved.isUnderWay, state.needsSavingSoon { unsaved.holdsChains = true }
        if !queue.hasContinuations, !unsaved.holdsChains { try queueContinuations(now: now) }
        if !queue.hasDue {
            let limit = max(1, limits.duePerBatch / 2)
            // Suspended items must not crowd out the others.
            let most = limit + min(suspended.count, 1_000)
            for command in try machine.due(state, now: now, limit: most, endsLeases: now >= graceEnd)
            where suspended.isEmpty || !suspended.contains(command) { queue.appendDue(command) }
        }
        if queue.hasDue || queue.hasContinuations {
            // There may be more, or something else may be due soon, so query again after these.
            nextDue = .unknown
            return
        }
        // Suspended due items are checked again in a second, or after the next commit.
        let restEnd = min(budget.nextRestEnd(now: now) ?? .max, nextTurnAhead > now ? nextTurnAhead : .max)
        nextDue = try machine.nextDueTime(state).map { .at($0 > now ? $0 : min(now + 1_000, restEnd)) } ?? .never
    }

    private static var continuationPage: Int { 256 }
    private static var continuationPages: Int { 16 }
    private static var continuationsPerLook: Int { 16 }
    /// Further held-back continuations wait for their regular turn.
    private static var watchedContinuations: Int { 8 }

    /// Makes the next batch scan for continuations if workers have caught up with one. Scanning every time would ask
    /// every module what is due, which is a twentieth of a loop's cost.
    func noteCatchingUp() {
        // The scan itself handles a state that cannot be read.
        guard heldBack.contains(where: { (try? machine.isAhead($0, in: state)) != true }) else { return }
        (heldBack, nextDue) = ([], .unknown)
    }

    /// Scans round-robin for continuations that may run, and queues at most one for each payer. Every payer thus gets
    /// its turn, however many payers and continuations there are.
    private func queueContinuations(now: GroupTime) throws {
        let start = continuationCursor
        var hasWrapped = start == Key(0)
        var payers: Set<Payer> = []
        let isTurnOfThoseAhead = now >= nextTurnAhead
        heldBack = []
        for _ in 0..<Self.continuationPages {
            let page = try machine.continuations(state, after: continuationCursor, limit: Self.continuationPage)
            for place in page {
                if hasWrapped, start != Key(0), place.key > start { return }
                continuationCursor = place.key
                guard !payers.contains(place.payer), !suspended.contains(place.command),
                    try restEnd(place.payer, now: now) == nil
                else { continue }
                if try machine.isAhead(place, in: state) {
                    guard isTurnOfThoseAhead else {
                        if heldBack.count < Self.watchedContinuations { heldBack.append(place) }
                        continue
                    }
                    nextTurnAhead = now + limits.aheadMilliseconds
                }
                payers.insert(place.payer)
                queue.appendContinuation(place.command)
                if payers.count == Self.continuationsPerLook { return }
            }
            guard page.count < Self.continuationPage else { continue }
            continuationCursor = Key(0)
            if hasWrapped { return }
            hasWrapped = true
        }
    }

    /// Until when a payer is throttled. One that is being cancelled is never throttled.
    private func restEnd(_ payer: Payer, now: GroupTime) throws -> GroupTime? {
        guard budget.isAnyResting, let end = budget.restEnd(payer, now: now) else { return nil }
        guard try machine.isEnding(payer, in: state) else { return end }
        budget.forget(payer)
        return nil
    }

    /// Replaces the command of a throttled payer with its postponement.
    func resting(_ command: InternalCommand, now: GroupTime) throws -> InternalCommand {
        guard budget.isAnyResting, let payer = try command.content.payer(in: state),
            let end = try restEnd(payer, now: now)
        else { return command }
        return command.content.putOff(until: max(end, now + 1_000)) ?? command
    }

    /// Charges a committed batch's work, and stops payers that have exhausted their budget.
    func pay(_ charges: [(payer: Payer, cost: Int64)], allowances: [WorkAllowance]) throws {
        for allowance in allowances { budget.allow(allowance.payer, allowance.units, now: groupTime) }
        for (payer, cost) in charges {
            guard budget.charge(payer, cost, now: groupTime) else { continue }
            guard try !machine.isEnding(payer, in: state) else {
                budget.forget(payer)
                continue
            }
            if let command = try machine.stop(payer, after: limits.instanceWorkInAll, in: state) {
                queue.appendUrgent(.scheduled(command))
            }
        }
    }
}
