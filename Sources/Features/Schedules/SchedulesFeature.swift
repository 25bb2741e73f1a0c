package import FeatureKit
import Schedules
package import StateMachine

/// Schedules, calendars and triggers, and the runs that they start.
package struct SchedulesFeature: Feature {
    package init() {}

    package var module: Module? { .schedules }
}
