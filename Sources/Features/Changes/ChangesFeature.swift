import Changes
package import CommandLineClient
import FeatureKit
package import HTTPAPI
package import ProcessEngine

/// Changes of the model of one running instance, and the list of all changes that were made to instances.
package struct ChangesFeature: Feature {
    package init() {}

    package var module: Module? { .changes }
    package var routes: [Route] { ChangeRoutes.routes + PromotionRoutes.routes }
    package var viewRules: [ViewRule] { [ViewRule(.instanceChange, needs: .readInstance, on: "processDefinitionId")] }
    package var commands: Subcommands { [.processes: [ChangeCommand.self, ChangesCommand.self, PromoteCommand.self]] }
}
