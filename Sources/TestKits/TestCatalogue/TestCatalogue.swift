import Alarms
import ClusterState
package import Identifiers
import Identity
import Objects
package import ProcessEngine
import Runners
import Schedules
package import StateMachine

extension Catalogue {
    /// The product's modules, for tests and simulations that need no node and no web layer. A test compares them with
    /// those of `installedFeatures`.
    package static let installed = Catalogue([
        .processEngine, .clusterState, .alarms, .identity, .runners, .schedules, .objects,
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
