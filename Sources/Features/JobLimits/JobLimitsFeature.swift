package import CommandLineClient
import FeatureKit
package import HTTPAPI
package import ProcessEngine

/// Concurrency limits and rates of job types and connections. The process engine enforces them in its own steps.
package struct JobLimitsFeature: Feature {
    package init() {}

    package var module: Module? { .jobLimits }
    package var routes: [Route] { JobLimitRoutes.routes }
    package var commands: Subcommands { [.jobs: [LimitsCommand.self]] }
}
