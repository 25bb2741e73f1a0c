package import CommandLineClient
import FeatureKit
package import HTTPAPI
package import Node
package import ProcessEngine

/// The service repository and the bindings of service nodes. The process engine runs those nodes in its own steps.
package struct ServicesFeature: Feature {
    package init() {}

    package var module: Module? { .services }
    package var routes: [Route] { ServiceRoutes.routes }
    package var commands: Subcommands { [.processes: [ServicesCommand.self]] }

    package func nodeService(on node: NodeContext) -> (any NodeService)? { ProviderProber(node) }
}
