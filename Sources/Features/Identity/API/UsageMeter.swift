import Gateway
import HTTPAPI
import Identity
import StateMachine
import Synchronization

/// Enforces tenants' quotas of instances and bytes, using periodic measurements of the state
/// (`docs/internals/security.md`). The engine knows nothing of quotas.
final class UsageMeter: Sendable {
    private struct Account {
        /// Nil before the first measurement that worked.
        var measured: TenantUsage?
        /// What this node has admitted since the second-to-last measurement began. A request admitted shortly before a
        /// measurement is often not committed by then, especially the one that triggered it.
        var admitted = TenantUsage()
        /// The part of that from before the last measurement, which the next one replaces.
        var settling = TenantUsage()
        /// When the last measurement began.
        var measuredAt: ContinuousClock.Instant?
        var freshUntil: ContinuousClock.Instant?
    }

    private struct State {
        var accounts: [String: Account] = [:]
        /// Tenants to measure, the current one first.
        var line: [String] = []
    }

    private enum Verdict {
        case admitted
        /// The quota appears to be exceeded. Unless `isSure`, a new measurement may say otherwise.
        case full(TenantUsage, isSure: Bool)
        case unknown
    }

    private static let freshness = Duration.seconds(1)
    private static let shortestRest = Duration.milliseconds(100)
    /// The pause after a measurement, as a multiple of its duration.
    private static let restFactor = 9
    private static let longestRest = Duration.seconds(30)
    /// How long a request waits for a measurement, and how often it polls.
    private static let patience = Duration.seconds(8)
    private static let lookInterval = Duration.milliseconds(20)

    private let measure: @Sendable (_ tenantID: String) async throws -> TenantUsage
    private let state = Mutex(State())

    init(measure: @escaping @Sendable (_ tenantID: String) async throws -> TenantUsage) { self.measure = measure }

    /// Admits a request that adds this usage.
    ///
    /// - Throws: 429 if it exceeds the quota; 503 if that is not known in time.
    func admit(_ wanted: TenantUsage, to tenantID: String, within quota: TenantQuota) async throws(Problem) {
        let end = ContinuousClock.now + Self.patience
        while true {
            let verdict = self.verdict(wanted, tenantID, quota)
            switch verdict {
            case .admitted: return
            case .full(let usage, isSure: true): throw Self.refusal(wanted, usage, tenantID, quota)
            case .full, .unknown: break
            }
            if await Self.wait(until: end) { continue }
            if case .full(let usage, _) = verdict { throw Self.refusal(wanted, usage, tenantID, quota) }
            let detail = "The usage of tenant '\(tenantID)' is still being measured. Retry shortly"
            throw Problem(status: 503, title: "RESOURCE_EXHAUSTED", detail: detail)
        }
    }

    /// A measurement that includes all acknowledged requests, or the previous one if that takes too long.
    func usage(of tenantID: String) async -> TenantUsage? {
        let start = ContinuousClock.now
        while self.state.withLock({ $0.accounts[tenantID]?.measuredAt }).map({ $0 < start }) ?? true {
            self.measureSoon(tenantID)
            guard await Self.wait(until: start + Self.patience) else { break }
        }
        return self.state.withLock { $0.accounts[tenantID]?.measured }
    }

    /// - Returns: false if the time is up, or the task is cancelled.
    private static func wait(until end: ContinuousClock.Instant) async -> Bool {
        (try? await Task.sleep(for: Self.lookInterval)) != nil && .now < end
    }

    private func verdict(_ wanted: TenantUsage, _ tenantID: String, _ quota: TenantQuota) -> Verdict {
        var needsFigure = true
        let verdict = self.state.withLock { state -> Verdict in
            guard let account = state.accounts[tenantID], let freshUntil = account.freshUntil else { return .unknown }
            let (isFresh, measured) = (ContinuousClock.now < freshUntil, account.measured ?? TenantUsage())
            if quota.excess(of: wanted, over: measured + account.admitted) == nil {
                state.accounts[tenantID]?.admitted = account.admitted + wanted
                needsFigure = !isFresh
                return .admitted
            }
            // Admitted work may have ended already, or may never have been executed.
            let isSure = isFresh && quota.excess(of: wanted, over: measured) != nil
            needsFigure = !isSure
            return .full(isSure ? measured : measured + account.admitted, isSure: isSure)
        }
        if needsFigure { self.measureSoon(tenantID) }
        return verdict
    }

    private func measureSoon(_ tenantID: String) {
        let mustStart = self.state.withLock { state in
            guard !state.line.contains(tenantID) else { return false }
            state.line.append(tenantID)
            return state.line.count == 1
        }
        if mustStart { Task.detached { await self.measureAll() } }
    }

    /// Measures one tenant at a time, for as long as any is queued.
    private func measureAll() async {
        var next = self.state.withLock { $0.line.first }
        while let tenantID = next {
            let (start, before) = (ContinuousClock.now, self.state.withLock { $0.accounts[tenantID]?.admitted })
            // If a group cannot be read, the old measurement stays, so that the tenant can continue in the other
            // groups.
            let usage = try? await self.measure(tenantID)
            let rest = min(max((ContinuousClock.now - start) * Self.restFactor, Self.shortestRest), Self.longestRest)
            self.state.withLock { state in
                var account = state.accounts[tenantID] ?? Account()
                account.measured = usage ?? account.measured
                account.admitted = account.admitted - account.settling
                account.settling = (before ?? TenantUsage()) - account.settling
                (account.measuredAt, account.freshUntil) = (start, .now + max(Self.freshness, rest))
                state.accounts[tenantID] = account
            }
            try? await Task.sleep(for: rest)
            next = self.state.withLock { state in
                state.line.removeFirst()
                return state.line.first
            }
        }
    }

    private static func refusal(_ wanted: TenantUsage, _ usage: TenantUsage, _ tenantID: String, _ quota: TenantQuota)
        -> Problem
    {
        .tooMany(
            "Tenant '\(tenantID)' has no room for this: \(quota.excess(of: wanted, over: usage) ?? ""). Wait for "
                + "instances to end, cancel or delete something, or ask an administrator to raise the quota"
        )
    }
}

extension TenantUsage {
    fileprivate static func - (left: Self, right: Self) -> Self {
        left + Self(runningInstances: -right.runningInstances, storedBytes: -right.storedBytes)
    }
}

extension TenantQuota {
    /// Describes the limit that would be exceeded; nil if none. Limits that `wanted` adds nothing to are not checked.
    fileprivate func excess(of wanted: TenantUsage, over usage: TenantUsage) -> String? {
        let total = usage + wanted
        if let limit = self.runningInstances, wanted.runningInstances > 0, total.runningInstances > limit {
            return "its quota is \(limit) running instances, and it has \(usage.runningInstances)"
        }
        guard let limit = self.storedBytes, wanted.storedBytes > 0, total.storedBytes > limit else { return nil }
        return "its quota is \(limit) stored bytes, it has \(usage.storedBytes), and this brings \(wanted.storedBytes)"
    }
}
