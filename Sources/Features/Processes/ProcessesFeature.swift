package import CommandLineClient
import FeatureKit
package import HTTPAPI
import ProcessEngine
package import StateMachine

/// BPMN processes: deployments, instances, jobs, user tasks, messages and signals.
package struct ProcessesFeature: Feature {
    private let compile: DeploymentCompiler

    package init(compile: @escaping DeploymentCompiler) { self.compile = compile }

    package var module: Module? { .processEngine }

    package var routes: [Route] {
        [
            [DeploymentRoutes(compile: compile).route], ResourceRoutes.routes, ProcessDefinitionRoutes.routes,
            ProcessInstanceRoutes.routes, InstanceChangeRoutes.routes, InstanceViewRoutes.routes,
            ElementInstanceRoutes.routes, ElementStatisticsRoutes.routes, WaitStateRoutes.routes, JobRoutes.routes,
            UserTaskRoutes.routes, IncidentRoutes.routes, VariableRoutes.routes, MessageRoutes.routes,
            RegionRoutes.routes, StatisticsRoutes.routes,
            SignalRoutes.routes, ConditionRoutes.routes, ExpressionRoutes.routes, BatchRoutes.routes,
            StateChangeRoutes.routes + RetryRoutes.routes, MigrationRoutes.routes,
            SettingRoutes.routes, EventRoutes.routes, FormRoutes.routes,
        ].flatMap { $0 }
    }

    package var viewRules: [ViewRule] { ProcessViewRules.all }

    package var commands: Subcommands { processCommands }
}
