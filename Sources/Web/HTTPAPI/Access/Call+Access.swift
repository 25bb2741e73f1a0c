package import Authentication
import Basics
import Gateway
package import StateMachine

extension Call {
    /// Nil on a server without login, where everybody may do everything.
    package var access: Access? { self.caller?.access }

    /// The command with the caller's permissions, which its group checks. Every command of a client goes through here.
    package func signed(_ command: Command) -> Command {
        var command = command
        if let access {
            command = Command(command.content, by: Requester(self.actsFor.map(access.acting) ?? access))
        }
        if self.backend.configuration.continuesTraces {
            command.traceParent = self.request.header("traceparent").flatMap(TraceParent.init(header:))?.text
        }
        return command
    }

    /// Whether every member knows what this feature level has added.
    package func hasFeatureLevel(_ level: UInt32) async -> Bool {
        await self.backend.status.clusterStatus().featureLevel >= level
    }

    /// Checks permissions on this node, not in a group.
    package func authorize(_ check: (Access) throws -> Void) throws {
        guard let access else { return }
        do { try check(access) } catch let rejection as Rejection { throw Problem.forbidden(rejection.reason) }
    }

    /// The same call, but its queries show everything. For checks that must not depend on what the caller may read:
    /// authorize first.
    package var seeingAll: Call {
        var call = self
        call.seesAll = true
        return call
    }

    /// The same call without any check of permissions, for a route that has decided by itself.
    package var asNode: Call {
        var call = self.seeingAll
        call.caller = nil
        return call
    }

    /// The same call, but its queries show only instances on which the caller has this permission as well.
    package func narrowed(to permission: Permission) -> Call {
        var call = self
        call.itemPermission = permission
        return call
    }

    /// Checks the id of the tenant that the path or the query names, and notes it for the audit log.
    package func tenantID(named text: String) throws(Problem) -> String {
        let tenantID = try RequestObject.checkedTenantID(text)
        // A tenant reads the entries that name it, so only its members may leave any.
        if self.access?.belongs(to: tenantID) == true { self.note?.set(tenantID: tenantID) }
        return tenantID
    }

    /// For streams, which end when the caller loses a permission.
    package func isStillAdmitted() async -> Bool { await self.caller?.isStillAdmitted() ?? true }

    /// Rejects new work for a tenant that has reached its quota. Never call it for what running instances need in
    /// order to finish.
    ///
    /// - Parameter bytes: what the request will store; by default the size of its body.
    package func checkQuota(of tenantID: String, startsInstance: Bool, bytes: Int64? = nil) async throws(Problem) {
        // A non-member gets 403 from the group, and learns nothing about the tenant here.
        guard self.access?.belongs(to: tenantID) == true, let gate = self.backend.gate else { return }
        let bytes = bytes ?? Int64(self.request.body.count)
        try await gate.checkRoom(in: tenantID, startsInstance: startsInstance, bytes: bytes, for: self)
    }

    /// Treats a request with a valid signature like the start of an instance by a member of the tenant.
    package func checkQuotas(ofWebhookIn tenantID: String) async throws(Problem) {
        guard let gate = self.backend.gate else { return }
        try gate.chargeRequest(to: tenantID)
        try await gate.checkRoom(in: tenantID, startsInstance: true, bytes: Int64(self.request.body.count), for: self)
    }

    /// The key that secrets are encrypted with.
    package func secretBox() throws(Problem) -> SecretBox {
        guard let box = self.services[SecretBox.self] else {
            throw .secretsKey("This node has no key for secrets")
        }
        return box
    }
}
