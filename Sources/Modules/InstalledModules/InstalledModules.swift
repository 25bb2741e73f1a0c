import Alarms
import ClusterState
package import Identifiers
import Identity
package import ProcessEngine
package import StateMachine

extension Catalogue {
    /// The modules of this server. A new one gets its place here, and its runtime, if it has one, below.
    package static let installed = Catalogue([.processEngine, .clusterState, .alarms, .identity])
}

extension GroupMachine {
    /// The state machine of a group of this server.
    package convenience init(group: GroupID, catalogue: Catalogue = .installed, environment: EngineEnvironment) {
        self.init(group: group, catalogue: catalogue, runtimes: [Engine(environment: environment), ClusterState()])
    }
}
