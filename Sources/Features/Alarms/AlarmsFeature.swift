import Alarms
import AlarmsCommands
import CAlarmsConsole
package import CommandLineClient
package import Console
import FeatureKit
package import HTTPAPI
package import StateMachine

/// Failure detection, alarms and their notifications.
package struct AlarmsFeature: Feature {
    package init() {}

    package var module: Module? { .alarms }

    package var routes: [Route] { NodeHealthRoutes.routes + AlarmRoutes.routes }

    package var console: ConsoleFiles? { ConsoleFiles(alarmsConsoleFiles) }

    package var commands: Subcommands { alarmCommands }
}
