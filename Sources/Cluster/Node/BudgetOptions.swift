package import ReplicaCore

/// What an operator may set of the work that each instance may do by itself.
package struct BudgetOptions: Sendable {
    /// What each of them may be.
    package static let bounds = (
        burst: InstanceBudget.burstBounds, perSecond: InstanceBudget.perSecondBounds, total: InstanceBudget.totalBounds
    )
    package static let standard = (
        burst: InstanceBudget.standard.burst, perSecond: InstanceBudget.standard.perSecond,
        total: InstanceBudget.standard.total
    )

    package let value: InstanceBudget

    /// Nil for what is out of bounds.
    package init?(burst: Int64, perSecond: Int64, total: Int64) {
        guard let value = InstanceBudget(burst: burst, perSecond: perSecond, total: total) else { return nil }
        self.value = value
    }
}
