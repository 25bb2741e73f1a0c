package import FeatureKit
import ProcessEngine
package import StateMachine

/// BPMN processes: deployments, instances, jobs, user tasks, messages and signals.
package struct ProcessesFeature: Feature {
    package init() {}

    package var module: Module? { .processEngine }
}
