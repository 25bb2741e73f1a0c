import DrillsModel
import FeatureKit
import Gateway
package import HTTPAPI
package import Node
package import StateMachine

/// The cluster's side of a drill: its record and report, and the faults that nodes do to themselves.
/// A restart in turn is recorded as a drill, so that only one of them runs at a time.
package struct DrillsFeature: Feature {
    package init() {}

    package var module: Module? { .drills }
    package var routes: [Route] { DrillRoutes.routes + FaultRoutes.routes + RestartRoutes.routes }

    package var viewRules: [ViewRule] {
        [View.drill, .drillReport].map { view in
            ViewRule(view, scope: { _, _, _ in [] }) { $0.all(if: $0.access.allowsSome(.readSystem)) }
        }
    }

    package func nodeService(on node: NodeContext) -> (any NodeService)? { RestartAgent(node) }

    /// Call it once the server listens.
    ///
    /// - Parameter restart: shuts the server down, and executes the installed program for the restart with this key.
    package static func allowRestarts(of node: ThalwegNode, by restart: @escaping @Sendable (String) async -> Void) {
        node.services[RestartAgent.self]?.allow(restart)
    }

    /// - Parameter jobs: those that the node's own runner finishes before it stops, in words.
    package static func showAwaitedJobs(of node: ThalwegNode, _ jobs: @escaping @Sendable () -> String?) {
        node.services[RestartAgent.self]?.show(jobs)
    }
}

// A site that refuses other commands can still be restarted.
extension BeginDrill: AccessCommand {}
extension RenewDrill: AccessCommand {}
extension EndDrill: AccessCommand {}
extension CloseDrill: AccessCommand {}
