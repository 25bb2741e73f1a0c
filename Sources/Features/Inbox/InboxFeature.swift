import CInboxConsole
package import Console
import FeatureKit
package import HTTPAPI
import Inbox
package import StateMachine

/// The task inbox: people fill in forms to start processes and to complete user tasks.
package struct InboxFeature: Feature {
    package init() {}

    package var module: Module? { .inbox }

    package var routes: [Route] {
        InboxSearchRoutes.routes + InboxTaskRoutes.routes + TaskNoteRoutes.routes + InboxStartRoutes.routes
    }

    /// Only the inbox's routes read notes, and only the caller's own.
    package var viewRules: [ViewRule] { [ViewRule(.taskNote) { $0.all(if: false) }] }

    package var console: ConsoleFiles? { ConsoleFiles(inboxConsoleFiles) }
}
