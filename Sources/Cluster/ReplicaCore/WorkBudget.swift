import Identifiers
import StateMachine

/// What a payer may do by itself: an instance with all that it called goes on with chains and takes its timers. What
/// clients ask for is theirs to bound.
///
/// An account fills with what is done and drains with time. Above its burst it rests until it has drained; whoever
/// keeps it from ever being empty comes to the end of the budget and needs an operator. The accounts are the leader's
/// own: another leader begins anew, which gives a run-away one more budget and needs no word in the log. That a budget
/// is used up is an event.
///
/// Work that is known to end, such as that of a loop over a list, comes on top of what an account may hold, but no more
/// of it than `allowance` until the account has been empty: a run-away may begin such loops again and again.
///
/// A unit is one of the machine (`ProcessingResult.work`) or 256 bytes of events, whichever is more.
struct WorkBudget {
    struct Limits: Hashable, Sendable {
        /// Units at once without rest.
        var burst: Int64 = 10_000
        /// Units a second that drain.
        var perSecond: Int64 = 100
        /// Units without an account ever being empty, after which an operator must decide.
        var total: Int64 = 15_000
        /// Units of work known to end, in one account at the same time.
        var allowance: Int64 = 2_000_000
    }

    private struct Account {
        /// In thousandths of a unit.
        var level: Int64
        var updated: GroupTime
        /// In units.
        var total: Int64
        /// In units.
        var allowance: Int64 = 0

        /// Begins anew when it has drained.
        mutating func settle() {
            guard level == 0, total > 0 else { return }
            total = 0
            allowance = 0
        }
    }

    /// More accounts than this are not kept: the emptiest go.
    static let accountLimit = 10_000
    private static let thousand: Int64 = 1_000
    static let bytesPerUnit = 256

    private let limits: Limits
    private var accounts: [Payer: Account] = [:]
    /// Accounts above their burst at the time they were last charged.
    private var resting: Set<Payer> = []

    init(_ limits: Limits) { self.limits = limits }

    /// Units of one command.
    static func cost(work: Int, bytes: Int) -> Int64 { Int64(max(1, work, bytes / bytesPerUnit)) }

    /// - Returns: whether the budget is used up: nothing more is to be done without an operator.
    mutating func charge(_ payer: Payer, _ cost: Int64, now: GroupTime) -> Bool {
        var account = settledAccount(payer, now)
        account.level += cost * WorkBudget.thousand
        account.total += cost
        keep(account, payer, now)
        if excess(account) > 0 { resting.insert(payer) }
        return account.total > limits.total + account.allowance
    }

    /// Work has begun that takes up to so many units and then ends.
    mutating func allow(_ payer: Payer, _ units: Int64, now: GroupTime) {
        var account = settledAccount(payer, now)
        account.allowance = min(limits.allowance, account.allowance + min(units, limits.allowance))
        keep(account, payer, now)
    }

    private func settledAccount(_ payer: Payer, _ now: GroupTime) -> Account {
        var account = accounts[payer] ?? Account(level: 0, updated: now, total: 0)
        drain(&account, now)
        account.settle()
        return account
    }

    private mutating func keep(_ account: Account, _ payer: Payer, _ now: GroupTime) {
        if accounts[payer] == nil, accounts.count >= WorkBudget.accountLimit { makeRoom(now) }
        accounts[payer] = account
    }

    /// By how much an account is above what it may hold, in thousandths of a unit.
    private func excess(_ account: Account) -> Int64 {
        account.level - (limits.burst + account.allowance) * WorkBudget.thousand
    }

    private func drain(_ account: inout Account, _ now: GroupTime) {
        let elapsed = min(max(0, now - account.updated), Int64(1) << 32)
        account.level = max(0, account.level - elapsed * limits.perSecond)
        account.updated = max(account.updated, now)
    }

    /// Until when a payer rests; nil when it may work.
    mutating func restEnd(_ payer: Payer, now: GroupTime) -> GroupTime? {
        guard resting.contains(payer), var account = accounts[payer] else { return nil }
        drain(&account, now)
        accounts[payer] = account
        let excess = excess(account)
        guard excess > 0 else {
            resting.remove(payer)
            return nil
        }
        return now + (excess + limits.perSecond - 1) / max(1, limits.perSecond)
    }

    var isAnyResting: Bool { !resting.isEmpty }

    /// When the first that rests may work again; nil when none rests.
    mutating func nextRestEnd(now: GroupTime) -> GroupTime? { resting.compactMap { restEnd($0, now: now) }.min() }

    /// An operator decided: it may go on with a new budget.
    mutating func forget(_ payer: Payer) {
        accounts[payer] = nil
        resting.remove(payer)
    }

    mutating func removeAll() {
        accounts = [:]
        resting = []
    }

    private mutating func makeRoom(_ now: GroupTime) {
        for (payer, account) in accounts {
            var drained = account
            drain(&drained, now)
            accounts[payer] = drained.level > 0 ? drained : nil
        }
        guard accounts.count >= WorkBudget.accountLimit else { return }
        // Which ones of the same level go does not show outside: none of them rests.
        let levels = accounts.values.map(\.level).sorted()
        let least = levels[levels.count / 2]
        accounts = accounts.filter { $0.value.level > least || resting.contains($0.key) }
    }
}
