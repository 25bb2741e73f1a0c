package import CommandLineClient
import FeatureKit
package import HTTPAPI

/// Stories, statistics and forecasts from the history, and event logs from the lake. It stores nothing.
package struct InsightFeature: Feature {
    package init() {}

    package var routes: [Route] { [ReportRoute.route, ForecastRoute.route, EventLogRoute.route, StoryRoute.route] }
    package var commands: Subcommands { [.processes: [StoryCommand.self, InsightCommand.self, ForecastCommand.self]] }
}
