import HTTPAPI
import Identifiers
import ProcessEngine
import StateMachine

extension Call {
    /// A suspended instance that waits for this message, if there is one.
    func suspendedRecipient(of name: String, correlationKey: String, tenantID: String) async throws -> Key? {
        let view = View.messageSubscription
        let filters: [SearchFilter] = [
            view.equals("messageName", .text(name)), view.equals("correlationKey", .text(correlationKey)),
            view.equals("tenantId", .text(tenantID)), view.equals("messageSubscriptionType", .text("PROCESS_EVENT")),
            .related(.processInstance, View.processInstance.equals("state", .text("SUSPENDED"))),
        ]
        let rows = try await currentPage(SearchRequest(view: view, filter: .all(filters), limit: 1)).rows
        return rows.first?.integer("processInstanceKey", of: view).map { Key($0) }
    }
}
