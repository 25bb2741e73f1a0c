package import CommandLineClient
import FeatureKit
package import HTTPAPI
package import Node

/// Job bundles: YAML files that compile to processes.
package struct BundlesFeature: Feature {
    package init() {}

    package var routes: [Route] { BundleRoutes.routes + SyncRoutes.routes + DryRunRoutes.routes }

    package var commands: Subcommands { bundleCommands }

    package func nodeService(on node: NodeContext) throws -> (any NodeService)? { BundlesWithoutSyncs() }
}
