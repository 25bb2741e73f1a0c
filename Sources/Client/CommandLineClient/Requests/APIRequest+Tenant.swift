import JSON

extension APIRequest {
    /// Asks who is logged in.
    package static let ownAccount = APIRequest(.get, "authentication", "me", about: "your account")

    // Camunda's routes. A search of any other collection sets `filtersByTenant`.
    private static let tenantCommands = [
        "/process-instances", "/messages/publication", "/signals/broadcast", "/decision-definitions/evaluation",
    ]
    private static let tenantCollections = [
        "/process-definitions/", "/process-instances/", "/element-instances/", "/incidents/", "/jobs/", "/user-tasks/",
        "/variables/", "/signal-subscriptions/", "/audit-logs/", "/decision-definitions/",
    ]

    /// The same request restricted to one tenant, for what it creates, activates, finds or changes by a filter. A key
    /// already implies its tenant.
    package func within(tenant: String) -> APIRequest {
        guard case .json(.object(var body)) = self.body else { return self }
        if Self.tenantCommands.contains(self.path) {
            body.set("tenantId", .string(tenant))
        } else if self.path == "/jobs/activation" {
            body.set("tenantIds", .array([.string(tenant)]))
        } else if self.filtersByTenant
            || Self.tenantCollections.contains(where: self.path.hasPrefix)
                && (body["filter"] != nil || self.path.dropFirst().drop(while: { $0 != "/" }) == "/search")
        {
            var filter = body["filter"]?.objectValue ?? JSONObject()
            filter.set("tenantId", .string(tenant))
            body.set("filter", .object(filter))
        }
        var request = self
        request.body = .json(.object(body))
        return request
    }
}
