package import CommandLineClient
import FeatureKit
package import HTTPAPI
package import StateMachine

/// Operating the cluster: members, groups, placement and the feature level.
package struct ClusterAdminFeature: Feature {
    private let additions: any ClusterAdditions.Type

    package init(adding additions: any ClusterAdditions.Type) { self.additions = additions }

    package var module: Module? { .clusterState }

    package var routes: [Route] {
        [
            ClusterRoutes.routes, AdministrationRoutes.routes, NodeRoutes.routes, PlacementRoutes.routes,
            ComparisonRoutes.routes, QuarantineRoutes.routes, TimeRoutes.routes, HoldRoutes.routes,
            AddressRoutes.routes, HealthRoutes.routes, HistoryRoutes.routes,
        ].flatMap { $0 }
    }

    package var commands: Subcommands { clusterAdminCommands(adding: additions) }
}
