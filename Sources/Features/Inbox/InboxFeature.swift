import FeatureKit
package import Gateway
package import HTTPAPI
package import IdentityFeature
import Inbox
package import Node
package import StateMachine

/// The task inbox: people fill in forms to start processes and to complete user tasks, and get mail about those.
package struct InboxFeature: Feature {
    package init() {}

    package var module: Module? { .inbox }

    package var routes: [Route] {
        InboxSearchRoutes.routes + InboxTaskRoutes.routes + TaskNoteRoutes.routes + InboxStartRoutes.routes
            + TaskMailRoutes.routes + [TaskSummaryRoute.route] + RequestRoutes.routes
    }

    /// Only the inbox's routes read these, and decide themselves what the caller gets.
    package var viewRules: [ViewRule] {
        [View.taskNote, .taskResult, .taskMailWish].map { ViewRule($0) { $0.all(if: false) } }
    }

    package func nodeService(on node: NodeContext) -> (any NodeService)? { TaskMailer(node) }

    /// Lets a node send task mail. The gate says what each recipient may read.
    package static func startMail(with services: Services, gate: Gatekeeper?) {
        services[TaskMailer.self]?.start(with: services, gate: gate)
    }
}
