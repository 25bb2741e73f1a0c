/// A tenant's usage of the live state, which its quota is compared with.
package struct TenantUsage: Hashable, Sendable {
    /// Active and suspended ones, those that were called included.
    package var runningInstances: Int64
    /// Variables of running instances, messages that wait, and deployed files.
    package var storedBytes: Int64

    package init(runningInstances: Int64 = 0, storedBytes: Int64 = 0) {
        self.runningInstances = runningInstances
        self.storedBytes = storedBytes
    }

    package static func + (left: Self, right: Self) -> Self {
        Self(
            runningInstances: left.runningInstances &+ right.runningInstances,
            storedBytes: left.storedBytes &+ right.storedBytes
        )
    }
}
