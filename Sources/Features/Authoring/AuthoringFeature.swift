import Authoring
package import CommandLineClient
import FeatureKit
package import HTTPAPI
package import ProcessesFeature
package import StateMachine

/// The console's editors for bundles, BPMN models, forms and decisions.
package struct AuthoringFeature: Feature {
    private let deployments: DeploymentRoutes

    package init(compile: @escaping DeploymentCompiler) { self.deployments = DeploymentRoutes(compile: compile) }

    package var module: Module? { .authoring }

    package var routes: [Route] {
        TrialRoutes.routes + DeployedFileRoutes.routes + DraftRoutes.routes
            + [JobKindRoute.route, FunctionRoute.route, ConditionalDeploymentRoute.route(deployments)]
    }

    /// Only the routes of drafts read them, and only the caller's own.
    package var viewRules: [ViewRule] {
        [View.editorDraft, .editorDraftText].map { ViewRule($0) { $0.all(if: false) } }
    }

    package var commands: Subcommands { [.processes: [FormsCommand.self]] }
}
