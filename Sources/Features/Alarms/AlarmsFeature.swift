import Alarms
package import CommandLineClient
import FeatureKit
package import HTTPAPI
package import StateMachine

/// Failure detection, alarms and their notifications (`docs/guides/monitoring.md`).
package struct AlarmsFeature: Feature {
    package init() {}

    package var module: Module? { .alarms }

    package var routes: [Route] { NodeHealthRoutes.routes + AlarmRoutes.routes }

    package var commands: Subcommands { alarmCommands }
}
