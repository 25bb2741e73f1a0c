package import CommandLineClient
import FeatureKit
package import HTTPAPI
import Schedules
package import StateMachine

/// Schedules, calendars and triggers, and the runs that they start.
package struct SchedulesFeature: Feature {
    package init() {}

    package var module: Module? { .schedules }

    package var routes: [Route] {
        ScheduleRoutes.routes + DeadLetterRoutes.routes + WebhookRoutes.routes + WatchRoutes.routes
    }

    package var viewRules: [ViewRule] {
        [
            ViewRule(.schedule, needs: .readInstance, on: "processDefinitionId"),
            ViewRule(.scheduleRun, needs: .readInstance, on: "processDefinitionId"),
            ViewRule(.scheduleDeadLetter, needs: .readInstance, on: "processDefinitionId"),
            ViewRule(.calendar) { $0.all(if: $0.access.allowsSome(.readInstance)) },
        ]
    }

    package func outsideEffects(of events: [Event]) -> [String] { RunRecord.outsideEffects(of: events) }

    package var commands: Subcommands { scheduleCommands }
}
