import Basics
import FEEL
import Records

/// What expressions see under the name `camunda`, by tenant. Reading all cluster variables for each expression would
/// cost far more than the expression.
final class ClusterVariableCache {
    /// An instance's own variable of this name hides the cluster's, except in bundles and in the conditions of rules.
    static let name = "camunda"
    private static let tenantLimit = 64

    /// Variables change only with a transfer from group 0, so its sequence names them, also after a rollback.
    private var sequence: Int64 = -1
    private var values: [TextID: FEELValue] = [:]

    func value(for tenantID: String, in state: any GroupState, of group: GroupID) throws -> FEELValue {
        guard group != EngineGroups.cluster else { return try Self.read(for: tenantID, in: state) }
        let present = try state.lastSequence(receivedFrom: EngineGroups.cluster)
        if present != sequence {
            sequence = present
            values = [:]
        }
        if let known = values[TextID(tenantID)] { return known }
        let value = try Self.read(for: tenantID, in: state)
        if values.count >= Self.tenantLimit { values = [:] }
        values[TextID(tenantID)] = value
        return value
    }

    func removeAll() { values = [:] }

    private static func read(for tenantID: String, in state: any GroupState) throws -> FEELValue {
        var (cluster, tenant) = (FEELContext(), FEELContext())
        for variable in try state.clusterVariables() {
            if variable.tenantID == nil {
                cluster[variable.name] = try VariableConversion.value(of: variable.value)
            } else if variable.tenantID == tenantID {
                tenant[variable.name] = try VariableConversion.value(of: variable.value)
            }
        }
        // A tenant's value replaces the cluster's as a whole.
        var merged = cluster
        for entry in tenant.entries { merged[entry.key] = entry.value }
        let scopes = FEELContext([
            ("cluster", .context(cluster)), ("tenant", .context(tenant)), ("env", .context(merged)),
        ])
        return .context(FEELContext([("vars", .context(scopes))]))
    }
}
