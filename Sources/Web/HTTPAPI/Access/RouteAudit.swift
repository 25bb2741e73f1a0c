/// How the audit log classifies the requests of a route, in the terms of Camunda's audit API.
package struct RouteAudit: Sendable {
    /// Decides the category of an entry and its trail.
    package enum Area: Sendable {
        /// Nobody within a tenant may be able to fill this trail.
        case administration
        case sessions
        case resources
        case userTasks
        case jobs
    }

    package let entityType: String
    package let area: Area
    /// Nil if it follows from the method: UNKNOWN for a read, otherwise DELETE or UPDATE.
    package private(set) var operationType: String?
    package private(set) var isFolded = false
    package private(set) var isReadOnly = false

    package init(_ entityType: String, in area: Area = .resources) {
        (self.entityType, self.area) = (entityType, area)
    }

    /// Camunda has no entity type for the cluster.
    package static let cluster = RouteAudit("RESOURCE", in: .administration)
    package static let resource = RouteAudit("RESOURCE")
    package static let processInstance = RouteAudit("PROCESS_INSTANCE")
    package static let job = RouteAudit("JOB", in: .jobs)
    package static let incident = RouteAudit("INCIDENT")
    package static let variable = RouteAudit("VARIABLE")
    package static let batch = RouteAudit("BATCH")
    package static let userTask = RouteAudit("USER_TASK", in: .userTasks)

    /// With an operation type such as `CREATE` or `CANCEL`.
    package func action(_ operationType: String) -> RouteAudit {
        var audit = self
        audit.operationType = operationType
        return audit
    }

    /// For frequent requests: those of one caller within a minute are counted, not listed.
    package var folded: RouteAudit {
        var audit = self
        audit.isFolded = true
        return audit
    }

    /// For a POST that changes nothing. As with reads, only denied requests are logged.
    package var readOnly: RouteAudit {
        var audit = self
        audit.isReadOnly = true
        return audit
    }
}
