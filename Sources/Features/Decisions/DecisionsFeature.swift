package import CommandLineClient
import FeatureKit
package import HTTPAPI

/// DMN decisions. The process engine stores and evaluates them, because business rule tasks do so in its steps.
package struct DecisionsFeature: Feature {
    package init() {}

    package var routes: [Route] {
        EvaluationRoutes.routes + DecisionDefinitionRoutes.routes + DecisionInstanceRoutes.routes
    }

    package var viewRules: [ViewRule] { DecisionDefinitionRoutes.viewRules + DecisionInstanceRoutes.viewRules }

    package var commands: Subcommands { [.processes: [DecideCommand.self, DecisionsCommand.self]] }
}
