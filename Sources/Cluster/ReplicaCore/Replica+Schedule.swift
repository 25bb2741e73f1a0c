import Identifiers
import StateMachine

/// What a leader does by itself: what is due by time, and chains that go on, within the budgets of those it is done
/// for.
extension Replica {
    func isSomethingDue(now: GroupTime) -> Bool {
        switch nextDue {
        case .never: false
        case .at(let due): due <= now && !queue.isHeld
        case .unknown: !queue.isHeld
        }
    }

    /// Things whose time has come take turns with the clients, only so many at a time.
    func queueDue(now: GroupTime) throws {
        guard isSomethingDue(now: now) else { return }
        // Chains leave the last room to clients, who would otherwise wait for the save with them.
        if unsaved.isUnderWay, state.needsSavingSoon { unsaved.holdsChains = true }
        if !queue.hasContinuations, !unsaved.holdsChains { try queueContinuations(now: now) }
        if !queue.hasDue {
            let limit = max(1, limits.duePerBatch / 2)
            // What is suspended must not hide what is not.
            let most = limit + min(suspended.count, 1_000)
            for command in try machine.due(state, now: now, limit: most, endsLeases: now >= graceEnd)
            where suspended.isEmpty || !suspended.contains(command) { queue.appendDue(command) }
        }
        if queue.hasDue || queue.hasContinuations {
            // There may be more, and something else may be due soon: it is asked again after these.
            nextDue = .unknown
            return
        }
        // What is due but suspended is looked at again in a second; anything that is committed before that asks anew.
        let restEnd = min(budget.nextRestEnd(now: now) ?? .max, nextTurnAhead > now ? nextTurnAhead : .max)
        nextDue = try machine.nextDueTime(state).map { .at($0 > now ? $0 : min(now + 1_000, restEnd)) } ?? .never
    }

    private static var continuationPage: Int { 256 }
    private static var continuationPages: Int { 16 }
    private static var continuationsPerLook: Int { 16 }
    /// Any further ones that are held back wait for their turn.
    private static var watchedContinuations: Int { 8 }

    /// Has the next batch look for chains if workers have caught up with one. To look every time would ask every module
    /// what is due, which is a twentieth of what a loop costs.
    func noteCatchingUp() {
        // The look itself deals with a state that cannot be read.
        guard heldBack.contains(where: { (try? machine.isAhead($0, in: state)) != true }) else { return }
        (heldBack, nextDue) = ([], .unknown)
    }

    /// Looks for chains that may go on, from where the last look ended, one for each budget: so each payer comes in its
    /// turn, however many there are and however many pieces one has.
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

    /// Until when nothing is done for a payer. Whatever is being ended goes on to its end.
    private func restEnd(_ payer: Payer, now: GroupTime) throws -> GroupTime? {
        guard budget.isAnyResting, let end = budget.restEnd(payer, now: now) else { return nil }
        guard try machine.isEnding(payer, in: state) else { return end }
        budget.forget(payer)
        return nil
    }

    /// What is done instead of a command whose payer rests.
    func resting(_ command: InternalCommand, now: GroupTime) throws -> InternalCommand {
        guard budget.isAnyResting, let payer = try command.content.payer(in: state),
            let end = try restEnd(payer, now: now)
        else { return command }
        return command.content.putOff(until: max(end, now + 1_000)) ?? command
    }

    /// Once a batch is committed: what was done in it is paid for. Whoever has used up a budget is stopped.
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
