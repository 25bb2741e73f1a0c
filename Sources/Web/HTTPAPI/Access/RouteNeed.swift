import NIOHTTP1
import ProcessEngine

/// What a route needs on a server with login. A route that says nothing is for administrators alone, and fails a test.
enum RouteNeed: Hashable, Sendable {
    /// No credentials.
    case open
    /// Any valid credentials. What the route reads is filtered, and it shows nothing else that needs a right.
    case login
    /// One of these permissions on some resource. On which, the group checks when it executes the command.
    case oneOf([Permission])
    /// What concerns all tenants: the permission, and membership in the default tenant.
    case cluster(Permission)
    case administrator

    /// - Throws: `Problem` (403).
    func check(_ access: Access) throws {
        guard !access.isAdministrator else { return }
        do {
            switch self {
            case .open, .login: break
            case .oneOf(let permissions):
                guard !permissions.contains(where: access.allowsSome) else { return }
                let first = permissions.first
                throw access.refusal(first == .work ? "a worker's role" : "the permission \(first?.description ?? "")")
            case .cluster(let permission):
                try access.require(permission)
                try access.require(tenant: defaultTenantID)
            case .administrator: throw access.refusal("the role 'admin'")
            }
        } catch let rejection as Rejection {
            throw Problem.forbidden(rejection.reason)
        }
    }
}

extension Route {
    /// The method and the pattern.
    var name: String { "\(self.method.rawValue) \(self.pattern)" }

    /// The same route, with what it needs.
    func needing(_ need: RouteNeed) -> Route {
        var route = self
        route.need = need
        return route
    }

    /// The same route with what the table below and those of `RouteManual` say, unless it says it itself.
    var declared: Route {
        var route = self
        route.need = self.need ?? Self.needs[self.name]
        route.manual = self.manual ?? RouteManual.all[self.name]
        return route
    }

    /// Tables name routes by method and pattern. In a pattern, `~` stands for `/thalweg/v1`, and one without a slash
    /// before it is below `/v2`.
    static func fullName(_ name: String) -> String {
        let parts = name.split(separator: " ")
        let root = parts[1].first == "/" ? "" : parts[1].first == "~" ? "/thalweg/v1" : "/v2/"
        return "\(parts[0]) \(root)\(parts[1].drop { $0 == "~" })"
    }

    private static let needs = Dictionary(
        uniqueKeysWithValues: (reads + commands + settings + operations).flatMap { need, names in
            names.map { (fullName($0), need) }
        }
    )

    private static let instance = "process-instances/{processInstanceKey}"
    private static let definition = "process-definitions/{processDefinitionKey}"
    private static let element = "element-instances/{elementInstanceKey}"
    private static let task = "user-tasks/{userTaskKey}"
    private static let batch = "batch-operations/{batchOperationKey}"

    private static let reads: [(RouteNeed, [String])] = [
        (.open, ["GET ~/live", "GET ~/ready", "GET status"]),
        (.login, ["GET topology", "GET license", "GET system/configuration", "GET authentication/me", "POST ~/echo"]),
        // All of these read through `VisibleQueries`.
        (
            .login,
            [
                "POST process-definitions/search", "GET \(definition)", "GET \(definition)/xml",
                "GET \(definition)/form", "POST \(definition)/statistics/element-instances",
                "POST process-instances/search", "GET \(instance)", "POST \(instance)/incidents/search",
                "GET \(instance)/sequence-flows", "GET \(instance)/call-hierarchy",
                "GET \(instance)/statistics/element-instances", "GET \(instance)/statistics/wait-states",
                "POST element-instances/search", "GET \(element)", "POST \(element)/incidents/search",
                "POST element-instances/wait-states/search", "POST jobs/search", "POST incidents/search",
                "GET incidents/{incidentKey}", "POST variables/search", "GET variables/{variableKey}",
                "POST user-tasks/search", "GET \(task)", "GET \(task)/form", "POST \(task)/variables/search",
                "POST \(task)/effective-variables/search", "POST message-subscriptions/search",
                "POST correlated-message-subscriptions/search", "POST signal-subscriptions/search",
                "POST ~/timers/search", "POST ~/condition-subscriptions/search", "POST resources/search",
                "GET resources/{resourceKey}", "GET resources/{resourceKey}/content",
                "GET resources/{resourceKey}/content/binary", "POST batch-operations/search", "GET \(batch)",
                "POST batch-operation-items/search",
            ]
        ),
    ]

    private static let commands: [(RouteNeed, [String])] = [
        (.oneOf([.deploy]), ["POST deployments"]),
        (.oneOf([.deleteProcess, .deleteResource]), ["POST resources/{resourceKey}/deletion"]),
        (
            .oneOf([.createInstance]),
            ["POST process-instances", "POST conditionals/evaluation", "POST signals/broadcast"]
        ),
        (.oneOf([.publish]), ["POST messages/publication"]),
        (.oneOf([.publish, .updateInstance]), ["POST messages/correlation"]),
        (.oneOf([.evaluate]), ["POST expression/evaluation"]),
        (.oneOf([.cancelInstance]), ["POST \(instance)/cancellation", "POST process-instances/cancellation"]),
        (.oneOf([.modifyInstance]), ["POST \(instance)/modification", "POST process-instances/modification"]),
        (.oneOf([.deleteInstance]), ["POST \(instance)/deletion", "POST process-instances/deletion"]),
        (
            .oneOf([.suspendInstance]),
            [
                "POST \(instance)/suspension", "POST \(instance)/resumption", "POST process-instances/suspension",
                "POST process-instances/resumption",
            ]
        ),
        (
            .oneOf([.updateInstance]),
            [
                "POST \(instance)/migration", "POST process-instances/migration",
                "POST \(instance)/business-id-assignment", "POST \(instance)/incident-resolution",
                "POST process-instances/incident-resolution", "POST incidents/{incidentKey}/resolution",
                "PUT \(element)/variables",
                "POST element-instances/ad-hoc-activities/{adHocSubProcessInstanceKey}/activation",
            ]
        ),
        (
            .oneOf([.work, .updateInstance]),
            [
                "POST jobs/activation", "PATCH jobs/{jobKey}", "POST jobs/{jobKey}/completion",
                "POST jobs/{jobKey}/failure", "POST jobs/{jobKey}/error",
            ]
        ),
        (onTask("UPDATE"), ["PATCH \(task)", "DELETE \(task)/assignee"]),
        (onTask("CLAIM"), ["POST \(task)/assignment"]),
        (onTask("COMPLETE"), ["POST \(task)/completion"]),
        (
            .oneOf([.updateBatch]),
            ["POST \(batch)/suspension", "POST \(batch)/resumption", "POST \(batch)/cancellation"]
        ),
    ]

    private static let settings: [(RouteNeed, [String])] =
        [
            (.login, ["POST cluster-variables/search", "POST global-task-listeners/search"]),
            (.cluster(.readSystem), ["GET ~/engine-options"]), (.cluster(.updateSystem), ["PUT ~/engine-options"]),
        ]
        + collection("cluster-variables/global", "{name}", Permission.clusterVariable)
        + collection("cluster-variables/tenants/{tenantId}", "{name}", Permission.clusterVariable)
        + collection("global-task-listeners", "{id}", Permission.globalListener)

    private static func collection(_ path: String, _ item: String, _ permission: (String) -> Permission) -> [(
        RouteNeed, [String]
    )] {
        [
            (.oneOf([permission("CREATE")]), ["POST \(path)"]), (.oneOf([permission("READ")]), ["GET \(path)/\(item)"]),
            (.oneOf([permission("UPDATE")]), ["PUT \(path)/\(item)"]),
            (.oneOf([permission("DELETE")]), ["DELETE \(path)/\(item)"]),
        ]
    }

    private static let operations: [(RouteNeed, [String])] = [
        (
            .cluster(.readSystem),
            [
                "GET /metrics", "GET ~/nodes", "GET ~/alarms", "GET ~/alarms/stream", "GET ~/alarms/history",
                "GET ~/quarantine", "GET ~/cluster/status", "GET ~/cluster/members", "GET ~/cluster/placement",
                "GET ~/nodes/{nodeId}",
            ]
        ),
        (
            .cluster(.updateSystem),
            [
                "PUT clock", "POST clock/reset", "POST ~/alarms/acknowledge", "POST ~/alarms/silence",
                "POST ~/alarms/unsilence", "POST ~/alarms/test", "POST ~/quarantine/lift", "POST ~/cluster/members",
                "POST ~/cluster/members/{nodeId}/promote", "DELETE ~/cluster/members/{nodeId}",
                "POST ~/cluster/transfer-leadership", "POST ~/cluster/placement/groups",
                "POST ~/cluster/placement/move", "POST ~/cluster/placement/drain", "POST ~/cluster/placement/balance",
                "POST ~/cluster/placement/pause", "POST ~/cluster/placement/drain-group",
            ]
        ),
        (.cluster(Permission("BACKUP", "READ")), ["GET ~/backups"]),
        (.cluster(Permission("BACKUP", "CREATE")), ["POST ~/backups"]),
        // A comparison shows rows of every table, and a chosen state replaces them.
        (.administrator, ["POST ~/cluster/comparison", "GET ~/cluster/comparison", "POST ~/cluster/choose-state"]),
    ]

    private static func onTask(_ action: String) -> RouteNeed {
        .oneOf([action, "UPDATE"].flatMap { [Permission.process("\($0)_USER_TASK"), Permission.userTask($0)] })
    }
}
