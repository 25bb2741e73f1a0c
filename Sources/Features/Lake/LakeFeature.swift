package import CommandLineClient
import FeatureKit
import Gateway
package import HTTPAPI
package import Node

/// Delta Lake tables of all that happens, for analysts' own tools.
package struct LakeFeature: Feature {
    package init() {}

    package var routes: [Route] { LakeRoutes.routes }
    package var commands: Subcommands { lakeCommands }

    package func nodeService(on node: NodeContext) throws -> (any NodeService)? {
        let settings = try node.configuration.options[LakeOptions.self]?.settings(clock: node.clock)
        guard let settings else { return MissingLake(node: node) }
        return LakeService(node, settings)
    }
}
