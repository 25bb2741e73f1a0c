/// The settings by which a cluster uses the machines that join it (`docs/internals/groups.md`).
package struct GrowthPolicy: Hashable, Sendable {
    package static let survivableFailures = 1...2
    /// A shorter time would rest on too few measurements.
    package static let busyPeriods: ClosedRange<Int64> = 5_000...86_400_000

    /// How many nodes may fail at once; nil leaves the voters to the operator.
    package var failures: Int?
    package var addsGroups: Bool
    /// For how many milliseconds a group must be busy before groups are added.
    package var busyPeriod: Int64

    package init(failures: Int? = nil, addsGroups: Bool = false, busyPeriod: Int64 = 300_000) {
        self.failures = failures
        self.addsGroups = addsGroups
        self.busyPeriod = busyPeriod
    }

    /// How many voters a group should have. Four survive no more than three, so the fourth waits for a fifth.
    ///
    /// - Parameters:
    ///   - present: how many it has.
    ///   - nodes: how many the main site has.
    package func voters(present: Int, nodes: Int) -> Int {
        guard let failures else { return max(3, present | 1) }
        return failures > 1 && (nodes >= 5 || present > 3) ? 5 : 3
    }
}
