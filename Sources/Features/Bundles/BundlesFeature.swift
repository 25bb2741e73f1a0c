import BuiltInJobs
import BundlesCommands
import CBundlesConsole
package import CommandLineClient
package import Console
import FeatureKit
package import HTTPAPI
package import Node
import ProcessEngine
package import StateMachine

/// Job bundles: YAML files that compile to processes.
package struct BundlesFeature: Feature {
    package init() {}

    package var routes: [Route] { BundleRoutes.routes + SyncRoutes.routes + DryRunRoutes.routes }

    package var commands: Subcommands { bundleCommands }

    package var console: ConsoleFiles? { ConsoleFiles(bundlesConsoleFiles) }

    package func prepare(_ environment: inout ModuleEnvironment, for configuration: NodeConfiguration?) {
        environment[EngineEnvironment.self]?.requiredArguments = BuiltInJobs.requiredArguments
    }

    package func nodeService(on node: NodeContext) throws -> (any NodeService)? { BundlesWithoutSyncs() }
}
