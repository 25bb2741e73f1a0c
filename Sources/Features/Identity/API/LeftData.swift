import Gateway
import HTTPAPI
import Identity
import StateMachine

extension Call {
    /// Refuses the id of a new tenant while anything is stored under it, because the tenant would get that.
    func checkHasNoData(tenantID: String) async throws {
        // An instance's other rows end with it. The audit log also names tenants that never existed.
        let views = self.backend.views.filter { view in
            (!view.isBesideInstances || view.name == "processInstance") && view != .auditLog
                && view.fields.contains { $0.name == "tenantId" && $0.uses.contains(.filter) }
        }
        for view in views {
            let filter = SearchFilter.compare(field: view.position("tenantId"), .equal, values: [.text(tenantID)])
            let request = SearchRequest(view: view, filter: filter, limit: 1)
            let page = try await self.seeingAll.queries { queries, _ in
                try await queries.search(request, consistency: .linearizable)
            }
            guard !page.rows.isEmpty else { continue }
            throw Problem(
                status: 409,
                title: "ALREADY_EXISTS",
                detail: "Data of an earlier tenant '\(tenantID)' is left, such as a \(view.noun). Choose another id, "
                    + "or give that data to the new tenant with 'adoptData': thalweg tenants adopt \(tenantID)"
            )
        }
    }
}
