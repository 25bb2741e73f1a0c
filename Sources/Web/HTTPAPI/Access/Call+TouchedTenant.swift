import Gateway
import JSON
package import StateMachine

/// Finds the tenants whose auditors must see a request. A caller with one tenant can act in no other, so only those
/// with several cost a query.
extension Call {
    /// The views of the keys that are not named after one.
    private static let viewNames = [
        "adHocSubProcessInstanceKey": ["elementInstance"], "resourceKey": ["processDefinition", "resourceVersion"],
        "decisionEvaluationKey": ["decisionInstance"],
    ]

    var spansTenants: Bool {
        guard let access, self.backend.gate?.hasTenants == true else { return false }
        return access.isAdministrator || access.tenants.count > 1
    }

    /// Called before the request is handled, which may delete what it names.
    func noteTenant(touchedBy route: Route) async {
        guard !route.isRead, !route.audit.isReadOnly else { return }
        let parts = route.pattern.split(separator: "/")
        if let place = parts.firstIndex(where: { $0.hasSuffix("Key}") }) {
            guard let key = Int64(self.segments[place]) else { return }
            self.noteTouched(await self.tenants(of: Key(key), named: String(parts[place].dropFirst().dropLast())))
        } else if route.body == .json, self.request.body.firstRange(of: #""tenantId""#.utf8) != nil {
            let body = try? RequestObject(self.request.body, shape: .variables, depth: self.limits.jsonDepth)
            guard let text = try? body?.string("tenantId"), let id = try? RequestObject.checkedTenantID(text) else {
                return
            }
            self.noteTouched([id])
        }
    }

    /// For a request that changes all that a search finds.
    package func noteTenants(foundBy search: SearchRequest) async {
        guard self.spansTenants, let tally = try? await self.tally(search.view, search.filter, by: ["tenantId"]) else {
            return
        }
        self.noteTouched(tally.rows.compactMap { if case .text(let id) = $0.values[2] { id } else { nil } })
    }

    private func tenants(of key: Key, named name: String) async -> [String] {
        for viewName in Self.viewNames[name] ?? [String(name.dropLast("Key".count))] {
            guard let view = self.backend.viewRules.keys.first(where: { $0.name == viewName }),
                view.fields.contains(where: { $0.name == "tenantId" })
            else { continue }
            let (queries, field) = (self.backend.queries, view.fields.firstIndex { $0.name == name } ?? 0)
            let search = SearchRequest(
                view: view,
                filter: .compare(field: field, .equal, values: [.key(key)]),
                limit: 1
            )
            // A tenant never changes, so this node's copy will do if it has the row.
            for consistency in [ReadConsistency.stale, .linearizable] {
                let row =
                    field == 0
                    ? try? await queries.row(view, key: key, consistency: consistency)
                    : try? await queries.search(search, consistency: consistency).rows.first
                if let row { return [row.text("tenantId", of: view)] }
            }
        }
        return []
    }

    /// A tenant reads the entries that name it, so only its members may leave any.
    private func noteTouched(_ tenants: [String]) {
        self.note?.set(touched: Set(tenants).filter { !$0.isEmpty && self.access?.belongs(to: $0) == true }.sorted())
    }
}
