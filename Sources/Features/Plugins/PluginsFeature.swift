package import CommandLineClient
import FeatureKit
package import HTTPAPI
package import Node
import Plugins
package import StateMachine

/// Plug-ins: their packages, who has approved them, and their status on the runners.
package struct PluginsFeature: Feature {
    package init() {}

    package var module: Module? { .plugins }

    package var routes: [Route] { PluginRoutes.routes + PluginPageRoutes.routes }

    package var commands: Subcommands { [.jobs: [PluginsCommand.self]] }

    package func nodeService(on node: NodeContext) -> (any NodeService)? { PluginChanges() }
}
