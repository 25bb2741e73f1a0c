package import FeatureKit
import Runners
package import StateMachine

/// What the cluster keeps for runners: connections, locks and job logs.
package struct RunnersFeature: Feature {
    package init() {}

    package var module: Module? { .runners }
}
