import Basics
import StateMachine

/// Limits the background work of each payer: an instance and all that it called, with their continuations and timers.
/// Work that clients request is not limited here.
///
/// An account is a leaky bucket: work fills it and time drains it. Above its burst the payer is throttled. If the
/// account never empties, the budget runs out and an operator must decide. Accounts live only in the leader's memory,
/// which keeps them out of the log; a new leader gives a runaway instance one more budget. An exhausted budget is
/// recorded by an event.
///
/// Work that is known to end, such as a loop over a list, raises the account's limits, but by at most `allowance` until
/// the account empties, because a runaway instance may start such loops repeatedly.
///
/// A command costs its machine units (`ProcessingResult.work`) or one unit per 256 bytes of events, whichever is more.
struct WorkBudget {
    struct Limits: Hashable, Sendable {
        /// The units allowed without throttling.
        var burst: Int64 = 10_000
        /// The drain rate, in units a second.
        var perSecond: Int64 = 100
        /// Units without an account ever being empty, after which an operator must decide.
        var total: Int64 = 15_000
        /// The largest allowance of one account for work that is known to end.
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

        /// Resets the totals once the account has drained.
        mutating func settle() {
            guard level == 0, total > 0 else { return }
            total = 0
            allowance = 0
        }
    }

    /// The most accounts that are kept. The emptiest are evicted.
    static let accountLimit = 10_000
    private static let thousand: Int64 = 1_000
    static let bytesPerUnit = 256

    private let limits: Limits
    private var accounts: [Payer: Account] = [:]
    /// Accounts above their burst at the time they were last charged.
    private var resting: Set<Payer> = []

    init(_ limits: Limits) { self.limits = limits }

    /// The cost of one command, in units.
    static func cost(work: Int, bytes: Int) -> Int64 { Int64(max(1, work, bytes / bytesPerUnit)) }

    /// - Returns: whether the budget is exhausted, so that the payer needs an operator.
    mutating func charge(_ payer: Payer, _ cost: Int64, now: GroupTime) -> Bool {
        var account = settledAccount(payer, now)
        account.level += cost * WorkBudget.thousand
        account.total += cost
        keep(account, payer, now)
        if excess(account) > 0 { resting.insert(payer) }
        return account.total > limits.total + account.allowance
    }

    /// Grants an allowance for work that will end after at most this many units.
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

    /// Until when a payer is throttled; nil if it may work.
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

    /// When the first throttled payer may work again; nil if none is throttled.
    mutating func nextRestEnd(now: GroupTime) -> GroupTime? { resting.compactMap { restEnd($0, now: now) }.min() }

    /// Gives a payer a new budget.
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
        // The choice among equal levels is not observable, since no throttled account is evicted.
        let levels = accounts.values.map(\.level).sorted()
        let least = levels[levels.count / 2]
        accounts = accounts.filter { $0.value.level > least || resting.contains($0.key) }
    }
}
