/// What an instance may do by itself, as an operator sets it: in steps, and in what counts as steps (`WorkBudget`).
package struct InstanceBudget: Hashable, Sendable {
    package static let burstBounds: ClosedRange<Int64> = 100...1_000_000
    package static let perSecondBounds: ClosedRange<Int64> = 1...100_000
    package static let totalBounds: ClosedRange<Int64> = 100...1_000_000_000

    /// Steps at once, before it has to rest.
    package let burst: Int64
    /// Steps a second that it goes on with then.
    package let perSecond: Int64
    /// Steps without ever waiting, after which it is stopped with an incident.
    package let total: Int64

    package static let standard = InstanceBudget(ReplicaLimits())

    private init(_ limits: ReplicaLimits) {
        burst = limits.instanceBurst
        perSecond = limits.instanceWorkPerSecond
        total = limits.instanceWorkInAll
    }

    /// Nil for what is out of bounds, or a budget that is used up before there is any rest.
    package init?(burst: Int64, perSecond: Int64, total: Int64) {
        guard InstanceBudget.burstBounds.contains(burst), InstanceBudget.perSecondBounds.contains(perSecond),
            InstanceBudget.totalBounds.contains(total), total >= burst
        else { return nil }
        self.burst = burst
        self.perSecond = perSecond
        self.total = total
    }
}
