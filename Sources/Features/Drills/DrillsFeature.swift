import CDrillsConsole
package import Console
import DrillsModel
import FeatureKit
package import HTTPAPI
package import Node
package import StateMachine

/// The cluster's side of a drill: its record and report, and the faults that nodes do to themselves.
package struct DrillsFeature: Feature {
    package init() {}

    package var module: Module? { .drills }
    package var routes: [Route] { DrillRoutes.routes + FaultRoutes.routes }
    package var console: ConsoleFiles? { ConsoleFiles(drillsConsoleFiles) }

    package var viewRules: [ViewRule] {
        [View.drill, .drillReport].map { view in
            ViewRule(view, scope: { _, _, _ in [] }) { $0.all(if: $0.access.allowsSome(.readSystem)) }
        }
    }

    package func nodeService(on node: NodeContext) -> (any NodeService)? { FaultNotices(node) }
}
