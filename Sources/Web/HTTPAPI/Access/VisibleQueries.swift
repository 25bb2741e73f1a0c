import Gateway
import Identity
import Objects
import ProcessEngine
import Runners
import Schedules

/// Queries as one caller sees them. Searches leave out what the caller may not read; a row of another tenant is not
/// there, and one that is only forbidden is refused. A view that is not named here shows nothing.
struct VisibleQueries: QueryGateway {
    let all: any QueryGateway
    let access: Access
    /// Needed on the process as well, for what is searched in order to be changed.
    let itemPermission: Permission?

    /// No row passes.
    private static let nothing = SearchFilter.any([])

    func search(_ request: SearchRequest, consistency: ReadConsistency) async throws -> SearchPage {
        var conditions = try await self.scope(of: request.view, consistency) + self.grants(on: request.view)
        // A filter on variables would tell their values, letter by letter, to whoever may only see the task.
        if request.view == .userTask, request.filter.asksRelated {
            conditions += self.processes(.readInstance, request.view)
        }
        guard !conditions.contains(Self.nothing) else {
            return SearchPage(rows: [], totalItems: 0, hasMoreTotalItems: false)
        }
        var request = request
        if case .all(let own) = request.filter {
            request.filter = .all(own + conditions)
        } else {
            request.filter = .all([request.filter] + conditions)
        }
        return try await self.all.search(request, consistency: consistency)
    }

    func row(_ view: View, key: Key, consistency: ReadConsistency) async throws -> ViewRow? {
        if view == .fileContent {
            guard try await self.row(.file, key: key, consistency: consistency) != nil else { return nil }
            return try await self.all.row(view, key: key, consistency: consistency)
        }
        guard let row = try await self.all.row(view, key: key, consistency: consistency),
            SearchFilter.all(try await self.scope(of: view, consistency)).passes(row)
        else { return nil }
        let grants = self.grants(on: view)
        if SearchFilter.all(grants).passes(row) { return row }
        // What the row alone does not show, a search does.
        let filter = SearchFilter.all([.compare(field: 0, .equal, values: [.key(key)])] + grants)
        if !grants.contains(Self.nothing) {
            let page = try await self.all.search(.init(view: view, filter: filter, limit: 1), consistency: consistency)
            if !page.rows.isEmpty { return row }
        }
        let missing = self.itemPermission.map { "the permissions \($0) and to read" } ?? "the permission to read"
        throw Problem.forbidden(self.access.refusal("\(missing) \(view.noun) \(key)").reason)
    }

    /// Whoever may read an instance may read the ids of its model's flows.
    func row(_ view: View, key: Key, beside instance: Key, consistency: ReadConsistency) async throws -> ViewRow? {
        guard view == .processLayout,
            try await self.row(.processInstance, key: instance, consistency: consistency) != nil
        else { return nil }
        return try await self.all.row(view, key: key, beside: instance, consistency: consistency)
    }

    func definitionXML(_ key: Key, consistency: ReadConsistency) async throws -> [UInt8]? {
        guard try await self.row(.processDefinition, key: key, consistency: consistency) != nil else { return nil }
        return try await self.all.definitionXML(key, consistency: consistency)
    }

    // MARK: Tenants

    /// What exists for the caller at all.
    private func scope(of view: View, _ consistency: ReadConsistency) async throws -> [SearchFilter] {
        switch view {
        case .batchOperation:
            return self.access.isConfined ? Self.oneOf([self.access.subject], "actorId", view) : []
        case .batchItem:
            guard self.access.isConfined else { return [] }
            let request = SearchRequest(view: .batchOperation, limit: 10_000)
            let own = try await self.search(request, consistency: consistency).rows.map { $0.values[0] }
            return [own.isEmpty ? Self.nothing : .compare(field: view.position("batchOperationKey"), .in, values: own)]
        case .clusterVariable:
            let isGlobal = SearchFilter.compare(field: view.position("tenantId"), .exists, values: [.integer(0)])
            return [.any([isGlobal] + Self.oneOf(self.access.tenants, "tenantId", view).filter { $0 != Self.nothing })]
        case .globalListener, .engineOptions: return self.access.belongs(to: defaultTenantID) ? [] : [Self.nothing]
        case .auditLog where !self.access.isConfined: return []
        default:
            guard view.fields.contains(where: { $0.name == "tenantId" }) else { return [Self.nothing] }
            return Self.oneOf(self.access.tenants, "tenantId", view)
        }
    }

    // MARK: Permissions

    private func grants(on view: View) -> [SearchFilter] {
        switch view {
        case .processDefinition: return self.processes(.readDefinition, view)
        case .file: return Self.oneOf(self.access.resources(.readResource), "resourceId", view)
        case .auditLog: return Self.oneOf(self.access.resources(.readAudit), "category", view)
        case .batchOperation, .batchItem: return self.access.allows(.readBatch) ? [] : [Self.nothing]
        case .clusterVariable: return Self.oneOf(self.access.resources(.clusterVariable("READ")), "name", view)
        case .globalListener: return Self.oneOf(self.access.resources(.globalListener("READ")), "id", view)
        case .engineOptions: return self.access.allows(.readSystem) ? [] : [Self.nothing]
        case .userTask: return self.tasks()
        case .schedule, .scheduleRun: return self.processes(.readInstance, view)
        case .calendar: return self.access.allowsSome(.readInstance) ? [] : [Self.nothing]
        case .jobLog: return self.processes(.readInstance, view)
        case .object: return Self.oneOf(self.access.resources(.readObject), "collection", view)
        case .collection: return Self.oneOf(self.access.resources(.readObject), "name", view)
        case .lock: return self.access.allows(.readInstance) ? [] : [Self.nothing]
        case .connection where self.access.allows(.updateSystem): return []
        case .connection: return Self.oneOf(self.access.resources(.listConnection), "name", view)
        case .processInstance, .elementInstance, .job, .incident, .variable, .timer, .messageSubscription,
            .correlatedSubscription, .signalSubscription, .conditionSubscription:
            return self.processes(.readInstance, view) + (self.itemPermission.map { self.processes($0, view) } ?? [])
        default: return [Self.nothing]
        }
    }

    private func processes(_ permission: Permission, _ view: View) -> [SearchFilter] {
        let ids = self.access.resources(permission)
        if view.fields.contains(where: { $0.name == "processDefinitionId" }) {
            return Self.oneOf(ids, "processDefinitionId", view)
        }
        return Self.oneOf(ids, "processDefinitionId", .processInstance).map {
            $0 == Self.nothing ? $0 : .related(.processInstance, $0)
        }
    }

    private func tasks() -> [SearchFilter] {
        let view = View.userTask
        guard let byProcess = self.processes(.process("READ_USER_TASK"), view).first,
            let properties = self.access.resources(.userTask("READ"))
        else { return [] }
        var ways = byProcess == Self.nothing ? [] : [byProcess]
        for property in properties {
            let names = property == "candidateGroups" ? self.access.groups : self.access.userName.map { [$0] } ?? []
            guard !names.isEmpty, ResourceTypes.taskProperties.contains(property) else { continue }
            if property == "assignee" {
                ways += Self.oneOf(names, property, view)
            } else {
                ways.append(.element(field: view.position(property), values: names.map { .text($0) }))
            }
        }
        return [.any(ways)]
    }

    /// - Parameter texts: nil for no condition.
    private static func oneOf(_ texts: [String]?, _ field: String, _ view: View) -> [SearchFilter] {
        guard let texts else { return [] }
        guard !texts.isEmpty else { return [Self.nothing] }
        return [.compare(field: view.position(field), texts.count == 1 ? .equal : .in, values: texts.map { .text($0) })]
    }
}

extension SearchFilter {
    /// Whether it asks about rows of another view.
    fileprivate var asksRelated: Bool {
        switch self {
        case .all(let filters), .any(let filters): filters.contains(where: \.asksRelated)
        case .related: true
        case .compare, .element, .inside, .tag: false
        }
    }
}
