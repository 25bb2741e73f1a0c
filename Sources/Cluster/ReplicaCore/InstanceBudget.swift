/// The operator's limits on an instance's background work, in the units of `WorkBudget`.
package struct InstanceBudget: Hashable, Sendable {
    package static let burstBounds: ClosedRange<Int64> = 100...1_000_000
    package static let perSecondBounds: ClosedRange<Int64> = 1...100_000
    package static let totalBounds: ClosedRange<Int64> = 100...1_000_000_000

    /// The steps that it may take before it is throttled.
    package let burst: Int64
    /// The steps a second while it is throttled.
    package let perSecond: Int64
    /// Steps without ever waiting, after which it is stopped with an incident.
    package let total: Int64

    package static let standard = InstanceBudget(ReplicaLimits())

    private init(_ limits: ReplicaLimits) {
        burst = limits.instanceBurst
        perSecond = limits.instanceWorkPerSecond
        total = limits.instanceWorkInAll
    }

    /// Returns nil if a value is out of range, or if `total` is less than `burst`.
    package init?(burst: Int64, perSecond: Int64, total: Int64) {
        guard InstanceBudget.burstBounds.contains(burst), InstanceBudget.perSecondBounds.contains(perSecond),
            InstanceBudget.totalBounds.contains(total), total >= burst
        else { return nil }
        self.burst = burst
        self.perSecond = perSecond
        self.total = total
    }
}
