package import StateMachine
import Synchronization

/// Collects the facts for a request's audit log entry while the request is handled.
package final class AuditNote: Sendable {
    package struct Facts: Sendable {
        package var access: Access?
        package var actorID: String?
        package var isClient = false
        package var entity: String?
        package var related: String?
        package var tenantID: String?
        /// The tenants of what the request names, for when its result states none.
        package var touched: [String] = []
        package var description: String?
        /// Whether the caller has shown the lease of a job.
        package var isOfJob = false
    }

    private let state = Mutex(Facts())

    package var facts: Facts { self.state.withLock { $0 } }

    package func set(_ access: Access, isClient: Bool) {
        self.state.withLock { $0 = Facts(access: access, actorID: access.subject, isClient: isClient) }
    }

    /// For a request with a valid signature, which takes the place of a login.
    package func set(webhook name: String, tenantID: String) {
        self.state.withLock { $0 = Facts(actorID: "webhook:\(name)", isClient: true, tenantID: tenantID) }
    }

    /// For a user who has just logged in.
    package func set(actor: String) { self.state.withLock { $0.actorID = actor } }
    package func set(entity: String) { self.state.withLock { $0.entity = entity } }
    /// The reason for a change, or the rule that denied it.
    package func set(description: String) { self.state.withLock { $0.description = description } }
    func set(touched tenants: [String]) { self.state.withLock { $0.touched = tenants } }
    func setIsOfJob() { self.state.withLock { $0.isOfJob = true } }
    package func set(related: String) { self.state.withLock { $0.related = related } }
    package func set(tenantID: String) { self.state.withLock { $0.tenantID = tenantID } }

    /// What the request has created. `Call.submit` notes this itself for `Answer.made`.
    package func set(created key: Key, tenantID: String?) {
        self.state.withLock { ($0.entity, $0.tenantID) = (key.description, tenantID) }
    }
}
