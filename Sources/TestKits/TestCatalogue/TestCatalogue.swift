import Alarms
import Authoring
package import Basics
import Changes
import Connectors
import Identity
import Inbox
import Objects
import Plugins
package import ProcessEngine
import Runners
import Schedules
package import StateMachine
import Subscriptions
import TraceExport

extension Catalogue {
    /// The modules that tests run without a node and a web layer, in the order of `installedFeatures`. The event
    /// stream is left out, because it would add its notes to every entry.
    package static let installed = Catalogue([
        .processEngine, .changes, .services, .clusterState, .alarms, .identity, .runners, .jobLimits, .connectors,
        .schedules, .subscriptions, .objects, .inbox, .authoring, .plugins, .tracing,
    ])

    /// The simulator's modules. Even an empty table changes what is written to disk, and so the course of every seed.
    package static let simulated = Catalogue([
        .processEngine, .services, .clusterState, .alarms, .identity, .runners, .schedules, .objects,
    ])
}

extension GroupMachine {
    /// A group's machine with the product's modules.
    package convenience init(group: GroupID, catalogue: Catalogue = .installed, environment: EngineEnvironment) {
        var modules = ModuleEnvironment()
        modules[EngineEnvironment.self] = environment
        self.init(group: group, catalogue: catalogue, environment: modules)
    }
}
