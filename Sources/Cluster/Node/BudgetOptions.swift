package import ReplicaCore

/// The operator's settings for the background work budget of each instance.
package struct BudgetOptions: Sendable {
    /// The allowed range of each setting.
    package static let bounds = (
        burst: InstanceBudget.burstBounds, perSecond: InstanceBudget.perSecondBounds, total: InstanceBudget.totalBounds
    )
    package static let standard = (
        burst: InstanceBudget.standard.burst, perSecond: InstanceBudget.standard.perSecond,
        total: InstanceBudget.standard.total
    )

    package let value: InstanceBudget

    /// Returns nil if a value is out of range.
    package init?(burst: Int64, perSecond: Int64, total: Int64) {
        guard let value = InstanceBudget(burst: burst, perSecond: perSecond, total: total) else { return nil }
        self.value = value
    }
}
