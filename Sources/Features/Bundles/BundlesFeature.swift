import BundlesCommands
package import CommandLineClient
import FeatureKit
package import HTTPAPI

/// Job bundles: YAML files that compile to processes.
package struct BundlesFeature: Feature {
    package init() {}

    package var routes: [Route] { BundleRoutes.routes }

    package var commands: Subcommands { bundleCommands }
}
