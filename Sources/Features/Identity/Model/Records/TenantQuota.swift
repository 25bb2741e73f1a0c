package import Records

/// How much a tenant may ask for and keep. Nil is no limit.
package struct TenantQuota: Hashable, Sendable {
    /// The limit on each node for all of the tenant's members together.
    package var requestsPerSecond: Int64?
    /// In the whole cluster.
    package var runningInstances: Int64?
    /// In the whole cluster; `docs/internals/security.md` says what counts.
    package var storedBytes: Int64?

    package init(requestsPerSecond: Int64? = nil, runningInstances: Int64? = nil, storedBytes: Int64? = nil) {
        self.requestsPerSecond = requestsPerSecond
        self.runningInstances = runningInstances
        self.storedBytes = storedBytes
    }
}

extension TenantQuota: PackedValue {
    package func write(to writer: inout ByteWriter) {
        for limit in [requestsPerSecond, runningInstances, storedBytes] { limit.write(to: &writer) }
    }

    package init(from reader: inout ByteReader) throws {
        requestsPerSecond = try Int64?(from: &reader)
        runningInstances = try Int64?(from: &reader)
        storedBytes = try Int64?(from: &reader)
    }
}
