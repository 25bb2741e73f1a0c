import NIOHTTP1

/// Operations that Camunda 8 documents and this version does not have. They answer 501, so that a client can tell
/// "not yet" from a path that is wrong.
enum UnsupportedRoutes {
    static let routes = operations.flatMap { operation in
        operation.methods.map { method in
            Route(method, operation.path, body: .ignored) { _ in
                throw Problem.unsupported("\(method.rawValue) \(operation.path)")
            }.needing(.login).described(.unlisted)
        }
    }

    private static let operations: [(path: String, methods: [HTTPMethod])] = [
        ("/v2/agent-definitions/search", [.POST]),
        ("/v2/agent-definitions/{id}", [.GET]),
        ("/v2/agent-instances", [.POST]),
        ("/v2/agent-instances/search", [.POST]),
        ("/v2/agent-instances/{id}", [.GET, .PATCH]),
        ("/v2/agent-instances/{id}/history", [.POST]),
        ("/v2/agent-instances/{id}/history/search", [.POST]),
        ("/v2/backups/history", [.GET, .POST]),
        ("/v2/backups/history/{id}", [.DELETE, .GET]),
        ("/v2/backups/runtime", [.GET, .POST]),
        ("/v2/backups/runtime/state", [.DELETE, .GET]),
        ("/v2/backups/runtime/state/sync", [.POST]),
        ("/v2/backups/runtime/{id}", [.DELETE, .GET]),
        ("/cluster/v2/backups/history", [.GET, .POST]),
        ("/cluster/v2/backups/history/{id}", [.DELETE, .GET]),
        ("/cluster/v2/backups/runtime", [.GET, .POST]),
        ("/cluster/v2/backups/runtime/state", [.DELETE, .GET]),
        ("/cluster/v2/backups/runtime/state/sync", [.POST]),
        ("/cluster/v2/backups/runtime/{id}", [.DELETE, .GET]),
        ("/cluster/v2/exporting", [.GET]),
        ("/cluster/v2/exporting/pause", [.POST]),
        ("/cluster/v2/exporting/resume", [.POST]),
        ("/cluster/v2/mode", [.PATCH]),
        ("/cluster/v2/rebalance", [.DELETE, .GET, .POST]),
        ("/cluster/v2/restore", [.POST]),
        ("/cluster/v2/status", [.GET]),
        ("/cluster/v2/status/upgrade", [.GET]),
        ("/cluster/v2/topology", [.GET]),
        ("/v2/decision-definitions/evaluation", [.POST]),
        ("/v2/decision-definitions/search", [.POST]),
        ("/v2/decision-definitions/{id}", [.GET]),
        ("/v2/decision-definitions/{id}/xml", [.GET]),
        ("/v2/decision-instances/deletion", [.POST]),
        ("/v2/decision-instances/search", [.POST]),
        ("/v2/decision-instances/{id}", [.GET]),
        ("/v2/decision-instances/{id}/deletion", [.POST]),
        ("/v2/decision-requirements/search", [.POST]),
        ("/v2/decision-requirements/{id}", [.GET]),
        ("/v2/decision-requirements/{id}/xml", [.GET]),
        ("/v2/exporting", [.GET]),
        ("/v2/exporting/pause", [.POST]),
        ("/v2/exporting/resume", [.POST]),
        ("/v2/forms/{id}", [.GET]),
        ("/v2/incidents/statistics/process-instances-by-definition", [.POST]),
        ("/v2/incidents/statistics/process-instances-by-error", [.POST]),
        ("/v2/jobs/batch-update", [.POST]),
        ("/v2/jobs/statistics/by-types", [.POST]),
        ("/v2/jobs/statistics/by-workers", [.POST]),
        ("/v2/jobs/statistics/errors", [.POST]),
        ("/v2/jobs/statistics/global", [.GET]),
        ("/v2/jobs/statistics/time-series", [.POST]),
        ("/v2/mode", [.PATCH]),
        ("/v2/process-definitions/statistics/message-subscriptions", [.POST]),
        ("/v2/process-definitions/statistics/process-instances", [.POST]),
        ("/v2/process-definitions/statistics/process-instances-by-version", [.POST]),
        ("/v2/process-definitions/{id}/variable-names/search", [.POST]),
        ("/v2/restore", [.GET, .POST]),
        ("/v2/secrets/list", [.POST]),
        ("/v2/secrets/resolve", [.POST]),
        ("/v2/system/usage-metrics", [.GET]),
        ("/v2/user-tasks/{id}/audit-logs/search", [.POST]),
    ]
}
