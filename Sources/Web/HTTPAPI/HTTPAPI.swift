package import Gateway
package import Logging
package import ServiceLifecycle

/// Camunda 8's REST API, what operators ask of a node, and the console, over HTTP/1.1 and HTTP/2.
package enum HTTPAPI {
    /// Makes the server. It is a `Service`: it runs inside a service group; at a graceful shutdown it stops accepting,
    /// ends long polls and answers what is being worked on.
    ///
    /// - Parameters:
    ///   - gate: nil lets everybody do everything.
    ///   - onServerRunning: called once the server listens, with the port it is bound to.
    package static func makeServer(
        configuration: HTTPAPIConfiguration,
        commands: any CommandGateway,
        queries: any QueryGateway,
        status: any StatusGateway,
        health: (any HealthGateway)? = nil,
        administration: any ClusterAdministration,
        identities: (any IdentityGateway)? = nil,
        gate: Gatekeeper? = nil,
        console: ConsoleServices = ConsoleServices(),
        logger: Logger,
        onServerRunning: @escaping @Sendable (Int) async -> Void = { _ in }
    ) -> any Service {
        let routes = Self.routes
        let backend = Backend(
            commands: commands,
            queries: queries,
            status: status,
            health: health,
            administration: administration,
            identities: identities,
            gate: gate,
            console: console,
            configuration: configuration,
            metrics: HTTPMetrics(routes: routes)
        )
        let limits = configuration.limits
        let connections = HTTPConnections(
            responder: APIResponder(table: RouteTable(routes), backend: backend, logger: logger),
            limits: limits
        )
        return HTTPListener(configuration: configuration, connections: connections, onListening: onServerRunning)
    }

    /// All operations, each with what it needs.
    static var routes: [Route] {
        let identity = EntityRoutes.routes + AuthorizationRoutes.routes + LoginRoutes.routes + AuditRoutes.routes
        let objects = ObjectRoutes.routes + DocumentRoutes.routes
        return (identity + objects + OpenAPIDocument.routes + Self.otherRoutes).map(\.declared)
    }

    private static var otherRoutes: [Route] {
        DeploymentRoutes.routes + ProcessDefinitionRoutes.routes + ProcessInstanceRoutes.routes
            + ElementInstanceRoutes.routes + JobRoutes.routes + MessageRoutes.routes + SignalRoutes.routes
            + ConditionRoutes.routes + IncidentRoutes.routes + InstanceChangeRoutes.routes + ResourceRoutes.routes
            + InstanceViewRoutes.routes + ElementStatisticsRoutes.routes + WaitStateRoutes.routes
            + ExpressionRoutes.routes + BatchRoutes.routes + AlarmRoutes.routes + NodeRoutes.routes
            + BackupRoutes.routes + SettingRoutes.routes + ScheduleRoutes.routes + BundleRoutes.routes
            + VariableRoutes.routes + UserTaskRoutes.routes + ClusterRoutes.routes + AdministrationRoutes.routes
            + PlacementRoutes.routes + RunnerRoutes.routes + WholeLogRoutes.routes + ConnectionRoutes.routes
            + ComparisonRoutes.routes + QuarantineRoutes.routes + OperationRoutes.routes + UnsupportedRoutes.routes
            + ConsoleRoutes.routes + EventRoutes.routes + AboutRoutes.routes + FleetRoutes.routes
    }
}
