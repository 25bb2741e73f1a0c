package import CommandLineClient
import FeatureKit
package import HTTPAPI
package import ProcessesFeature

/// A folder of models, settings and tests: testing it, applying it to a tenant, and exporting one.
package struct ProjectsFeature: Feature {
    private let compile: DeploymentCompiler

    package init(compile: @escaping DeploymentCompiler) { self.compile = compile }

    package var routes: [Route] {
        ResourceVersionRoutes.routes + CheckRoutes.routes(compile: compile) + [RehearsalRoute.route(compile: compile)]
    }

    package var commands: Subcommands { [.processes: [TestCommand.self, ApplyCommand.self, ExportCommand.self]] }
}
