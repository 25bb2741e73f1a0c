import HTTPAPI
import StateMachine

struct ProcessRetention: APIMessage {
    var processID = ""
    var tenantID = defaultTenantID
    /// Nil for that of the cluster.
    var milliseconds: Int64?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processDefinitionId", &self.processID, .name)
        visitor.defaulted("tenantId", &self.tenantID, .tenant)
        visitor.nullable("retentionMilliseconds", &self.milliseconds, .integer(from: 0))
    }
}

/// The instances that a retention deletes at once.
struct RetentionEffect: APIMessage {
    var count = 0
    var isLowerBound = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("expiredInstances", &self.count, .integer)
        visitor.field("hasMoreExpiredInstances", &self.isLowerBound, .boolean)
    }
}
