package import CommandLineClient
import FeatureKit
package import HTTPAPI
import ProjectsCommands

/// A folder of models, settings and tests: testing it, applying it to a tenant, and exporting one.
package struct ProjectsFeature: Feature {
    package init() {}

    package var routes: [Route] { ResourceVersionRoutes.routes }
    package var commands: Subcommands { [.processes: [TestCommand.self, ApplyCommand.self, ExportCommand.self]] }
}
