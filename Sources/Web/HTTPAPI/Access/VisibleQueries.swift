import Gateway
import StateMachine

/// Queries as one caller sees them. Searches leave out what the caller may not read; a row of another tenant is not
/// found, and one that only lacks a permission is forbidden.
struct VisibleQueries: QueryGateway {
    let all: any QueryGateway
    let rules: [View: ViewRule]
    let access: Access
    let itemPermission: Permission?

    private static let noRows = SearchPage(rows: [], totalItems: 0, hasMoreTotalItems: false)

    func search(_ request: SearchRequest, consistency: ReadConsistency) async throws -> SearchPage {
        guard let search = try await self.restricted(request, consistency) else { return Self.noRows }
        return try await self.all.search(search, consistency: consistency)
    }

    func tally(_ request: TallyRequest, consistency: ReadConsistency) async throws -> SearchPage {
        guard let search = try await self.restricted(request.search, consistency) else { return Self.noRows }
        return try await self.all.tally(TallyRequest(search, fields: request.fields), consistency: consistency)
    }

    /// The search for only what the caller may read; nil if that is nothing.
    private func restricted(_ request: SearchRequest, _ consistency: ReadConsistency) async throws -> SearchRequest? {
        let viewer = self.viewer(of: request.view, filter: request.filter)
        let conditions = try await self.scope(of: viewer, consistency) + self.grants(of: viewer)
        guard !conditions.contains(Viewer.nothing) else { return nil }
        var request = request
        if case .all(let own) = request.filter {
            request.filter = .all(own + conditions)
        } else {
            request.filter = .all([request.filter] + conditions)
        }
        return request
    }

    func row(_ view: View, key: Key, consistency: ReadConsistency) async throws -> ViewRow? {
        let viewer = self.viewer(of: view, filter: nil)
        guard let row = try await self.all.row(view, key: key, consistency: consistency),
            SearchFilter.all(try await self.scope(of: viewer, consistency)).passes(row)
        else { return nil }
        let grants = self.grants(of: viewer)
        if SearchFilter.all(grants).passes(row) { return row }
        // If the row alone does not decide, a search does.
        let filter = SearchFilter.all([.compare(field: 0, .equal, values: [.key(key)])] + grants)
        if !grants.contains(Viewer.nothing) {
            let page = try await self.all.search(.init(view: view, filter: filter, limit: 1), consistency: consistency)
            if !page.rows.isEmpty { return row }
        }
        let missing = self.itemPermission.map { "the permissions \($0) and to read" } ?? "the permission to read"
        throw Problem.forbidden(self.access.refusal("\(missing) \(view.noun) \(key)").reason)
    }

    /// No rule covers it: use `Call.read(ifVisible:_:_:)`.
    func definitionXML(_ key: Key, consistency: ReadConsistency) async throws -> [UInt8]? { nil }

    private func viewer(of view: View, filter: SearchFilter?) -> Viewer {
        Viewer(access: self.access, view: view, filter: filter, itemPermission: self.itemPermission)
    }

    private func scope(of viewer: Viewer, _ consistency: ReadConsistency) async throws -> [SearchFilter] {
        try await self.rules[viewer.view]?.scope?(viewer, self, consistency) ?? viewer.ofOwnTenants
    }

    private func grants(of viewer: Viewer) -> [SearchFilter] {
        self.rules[viewer.view]?.grants(viewer) ?? [Viewer.nothing]
    }
}
