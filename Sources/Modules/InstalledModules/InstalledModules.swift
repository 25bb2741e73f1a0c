import Alarms
import ClusterState
package import Identifiers
import Identity
package import ProcessEngine
import Runners
package import StateMachine

extension Catalogue {
    /// The modules of this server. A new one gets its place here, and its runtime, if it has one, below.
    package static let installed = Catalogue([.processEngine, .clusterState, .alarms, .identity, .runners])
}

extension GroupMachine {
    /// The state machine of a group of this server.
    package convenience init(group: GroupID, catalogue: Catalogue = .installed, environment: EngineEnvironment) {
        let runtimes: [any ModuleRuntime] = [Engine(environment: environment), ClusterState(), RunnerUpkeep()]
        self.init(group: group, catalogue: catalogue, runtimes: runtimes)
    }
}
