import Alarms
package import FeatureKit
package import StateMachine

/// Failure detection, alarms and their notifications.
package struct AlarmsFeature: Feature {
    package init() {}

    package var module: Module? { .alarms }
}
