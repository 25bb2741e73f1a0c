import CAuthoringConsole
package import Console
import FeatureKit
package import HTTPAPI

/// The console's editors for bundles, BPMN models, forms and decisions.
package struct AuthoringFeature: Feature {
    package init() {}

    package var routes: [Route] { TrialRoutes.routes + DeployedFileRoutes.routes + [JobKindRoute.route] }

    package var console: ConsoleFiles? { ConsoleFiles(authoringConsoleFiles) }
}
