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
    /// The modules of this server. A new one gets its place here, and its runtime, if it has one, below.
    package static let installed = Catalogue([
        .processEngine, .clusterState, .alarms, .identity, .schedules, .runners, .objects,
    ])
}

extension GroupMachine {
    /// The state machine of a group of this server.
    package convenience init(group: GroupID, catalogue: Catalogue = .installed, environment: EngineEnvironment) {
        var (environment, others) = (environment, [any ModuleRuntime]())
        if group == Scheduler.home {
            environment.observer = ScheduledInstances()
            others.append(Scheduler(engine: ScheduledInstances(), rules: environment.timeZoneRules))
        }
        if group == ObjectUpkeep.home { others.append(ObjectUpkeep(stored: Scheduler.objectStored)) }
        let runtimes: [any ModuleRuntime] = [Engine(environment: environment), ClusterState(), RunnerUpkeep()]
        self.init(group: group, catalogue: catalogue, runtimes: runtimes + others)
    }
}
