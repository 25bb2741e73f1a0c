package import CommandLineClient
import FeatureKit
package import HTTPAPI

/// Data types. The process engine stores them as deployed files, because it checks variables in its steps.
package struct DataTypesFeature: Feature {
    package init() {}

    package var routes: [Route] { TypeRoutes.routes }
    package var commands: Subcommands { [.data: [TypesCommand.self]] }
}
