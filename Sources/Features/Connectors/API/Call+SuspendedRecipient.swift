import Basics
import Gateway
import HTTPAPI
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
        let search = SearchRequest(view: view, filter: .all(filters), limit: 1)
        let rows: [ViewRow]
        do {
            rows = try await currentPage(search).rows
        } catch let problem as Problem where problem.status == 503 {
            // A group that is down must not stop the messages for all others.
            rows = try await seeingAll.queries { queries, _ in try await queries.search(search, consistency: .stale) }
                .rows
        }
        return rows.first?.integer("processInstanceKey", of: view).map { Key($0) }
    }
}
