package import HTTPAPI

/// A service that has work to do when a member leaves the cluster.
package protocol RemovalFollowUp: Sendable {
    /// Runs `removal`, and then its own work. Both can be repeated.
    func remove(_ node: UInt64, _ call: Call, by removal: () async throws -> Void) async throws
}
