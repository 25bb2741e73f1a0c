import Basics

/// Operations that Camunda 8 documents and this version does not have. They answer 501, so that a client can tell
/// "not yet" from a path that is wrong.
enum UnsupportedRoutes {
    /// Those that no feature implements.
    static func routes(besides implemented: [Route]) -> [Route] {
        func form(_ route: Route) -> [Substring] { route.name.split(separator: "/").map { $0.first == "{" ? "{" : $0 } }
        let taken = Set(implemented.map(form))
        return self.routes.filter { !taken.contains(form($0)) }
    }

    static let routes: [Route] = operations.flatMap { path, methods, audit in
        methods.map { method in
            Route(method, path, "Not supported", needs: .login, audit: audit, body: .ignored, answers: []) { _ in
                throw Problem.unsupported("\(method.rawValue) \(path)")
            }
        }
    }

    private static let operations: [(path: String, methods: [RequestMethod], audit: RouteAudit)] = [
        ("/v2/agent-definitions/search", [.POST], .cluster),
        ("/v2/agent-definitions/{id}", [.GET], .cluster),
        ("/v2/agent-instances", [.POST], .cluster.action("CREATE")),
        ("/v2/agent-instances/search", [.POST], .cluster),
        ("/v2/agent-instances/{id}", [.GET, .PATCH], .cluster),
        ("/v2/agent-instances/{id}/history", [.POST], .cluster),
        ("/v2/agent-instances/{id}/history/search", [.POST], .cluster),
        ("/v2/backups/history", [.GET, .POST], .cluster),
        ("/v2/backups/history/{id}", [.DELETE, .GET], .cluster),
        ("/v2/backups/runtime", [.GET, .POST], .cluster),
        ("/v2/backups/runtime/state", [.DELETE, .GET], .cluster),
        ("/v2/backups/runtime/state/sync", [.POST], .cluster),
        ("/v2/backups/runtime/{id}", [.DELETE, .GET], .cluster),
        ("/cluster/v2/backups/history", [.GET, .POST], .cluster),
        ("/cluster/v2/backups/history/{id}", [.DELETE, .GET], .cluster),
        ("/cluster/v2/backups/runtime", [.GET, .POST], .cluster),
        ("/cluster/v2/backups/runtime/state", [.DELETE, .GET], .cluster),
        ("/cluster/v2/backups/runtime/state/sync", [.POST], .cluster),
        ("/cluster/v2/backups/runtime/{id}", [.DELETE, .GET], .cluster),
        ("/cluster/v2/exporting", [.GET], .cluster),
        ("/cluster/v2/exporting/pause", [.POST], .cluster),
        ("/cluster/v2/exporting/resume", [.POST], .cluster),
        ("/cluster/v2/mode", [.PATCH], .cluster),
        ("/cluster/v2/rebalance", [.DELETE, .GET, .POST], .cluster),
        ("/cluster/v2/restore", [.POST], .cluster),
        ("/cluster/v2/status/upgrade", [.GET], .cluster),
        ("/cluster/v2/topology", [.GET], .cluster),
        ("/v2/decision-instances/deletion", [.POST], .cluster.action("DELETE")),
        ("/v2/exporting", [.GET], .cluster),
        ("/v2/exporting/pause", [.POST], .cluster),
        ("/v2/exporting/resume", [.POST], .cluster),
        ("/v2/jobs/batch-update", [.POST], .job.folded),
        ("/v2/jobs/statistics/by-types", [.POST], .job.statistics),
        ("/v2/jobs/statistics/by-workers", [.POST], .job.statistics),
        ("/v2/jobs/statistics/errors", [.POST], .job.statistics),
        ("/v2/jobs/statistics/global", [.GET], .job),
        ("/v2/jobs/statistics/time-series", [.POST], .job.statistics),
        ("/v2/mode", [.PATCH], .cluster),
        ("/v2/restore", [.GET, .POST], .cluster.action("CREATE")),
        ("/v2/secrets/list", [.POST], .cluster),
        ("/v2/secrets/resolve", [.POST], .cluster),
        ("/v2/system/usage-metrics", [.GET], .cluster),
        ("/v2/user-tasks/{id}/audit-logs/search", [.POST], .userTask),
    ]
}

extension RouteAudit {
    fileprivate var statistics: RouteAudit { self.action("UNKNOWN").readOnly }
}
