import Authentication
import Basics
import HTTPAPI
import Identity
import JSON
import StateMachine

/// Users, groups, roles, tenants and mapping rules, and who is a member of which.
enum EntityRoutes {
    static let kinds: [EntityKind] = [.user, .mappingRule, .group, .role, .tenant]

    static let routes: [Route] =
        kinds.flatMap { entityRoutes($0) + memberRoutes($0) } + otherRoutes

    private static let otherRoutes: [Route] = [
        Route(
            .POST,
            "/v2/groups/{id}/roles/search",
            "Search the roles of a group",
            needs: .login,
            audit: .identity(.group),
            takes: .search(.of(EntityKind.role.view)),
            gives: .page(EntityKind.role.view)
        ) { call in
            try await search(.role, call) { registry, group in registry.memberships(of: group).map(\.container) }
        },
        Route(
            .PUT,
            "/thalweg/v1/tenants/{id}/quota",
            "Set a tenant's quota; what is left out has no limit",
            needs: .oneOf([EntityKind.tenant.permission("UPDATE")]),
            audit: .identity(.tenant),
            takes: QuotaRequest.shape,
            handler: setQuota
        ),
        Route(
            .GET,
            "/thalweg/v1/tenants/{id}/quota",
            "Get a tenant's quota, and what it uses",
            needs: .oneOf([EntityKind.tenant.permission("READ")]),
            audit: .identity(.tenant),
            gives: QuotaReport.shape,
            handler: quota
        ),
    ]

    private static func properties(of kind: EntityKind) -> Shape {
        switch kind {
        case .user: ["name? password? email?": .text]
        case .mappingRule: ["name claimName claimValue": .name]
        default: ["name": .name, "description?": .text]
        }
    }

    static func creation(of kind: EntityKind) -> Shape {
        Shape([(kind.idName, .matching("^[A-Za-z0-9_.@+~-]{1,256}$"))]).and(properties(of: kind))
            .and(kind == .tenant ? ["adoptData?": .boolean] : [:])
    }

    private static func entityRoutes(_ kind: EntityKind) -> [Route] {
        let (base, noun) = ("/v2/\(kind.collection)", kind.noun)
        let (item, audit) = (Shape.item(kind.view), RouteAudit.identity(kind))
        func need(_ verb: String) -> RouteNeed { .oneOf([kind.permission(verb)]) }
        return [
            Route(
                .POST,
                base,
                "Create a \(noun)",
                needs: need("CREATE"),
                audit: audit.action("CREATE"),
                takes: creation(of: kind),
                gives: item,
                status: 201
            ) { try await create(kind, $0) },
            Route(
                .POST,
                "\(base)/search",
                "Search \(noun)s",
                needs: .login,
                audit: audit,
                takes: .search(.of(kind.view)),
                gives: .page(kind.view)
            ) { call in
                let rows = try await call.identityRegistry().entities.filter {
                    $0.entity.kind == kind && call.mayRead($0.entity)
                }
                return try call.search(rows.map(\.row), kind.view)
            },
            Route(.GET, "\(base)/{id}", "Get a \(noun)", needs: need("READ"), audit: audit, gives: item) { call in
                .item(try await existing(EntityID(kind, call.segments[2]), call).row, kind.view)
            },
            // Everybody may change their own password.
            Route(
                .PUT,
                "\(base)/{id}",
                "Change a \(noun)",
                needs: kind == .user ? .login : need("UPDATE"),
                audit: audit,
                takes: properties(of: kind),
                gives: item
            ) { try await update(kind, $0) },
            Route(
                .DELETE,
                "\(base)/{id}",
                "Delete a \(noun), with its memberships and rights",
                needs: need("DELETE"),
                audit: audit
            ) { try await $0.change(.delete(EntityID(kind, $0.segments[2]))) },
        ]
    }

    private static func memberRoutes(_ kind: EntityKind) -> [Route] {
        kind.memberKinds.flatMap { member -> [Route] in
            let base = "/v2/\(kind.collection)/{id}/\(member.collection)"
            let row: @Sendable (Call) -> MemberRecord = { call in
                MemberRecord(EntityID(member, call.segments[4]), of: EntityID(kind, call.segments[2]))
            }
            let (need, audit) = (RouteNeed.oneOf([kind.permission("UPDATE")]), RouteAudit.identity(kind))
            return [
                Route(
                    .PUT,
                    "\(base)/{member}",
                    "Add a \(member.noun) to a \(kind.noun)",
                    needs: need,
                    audit: audit.action("ASSIGN"),
                    body: .ignored
                ) { try await $0.change(.assign(row($0))) },
                Route(
                    .DELETE,
                    "\(base)/{member}",
                    "Remove a \(member.noun) from a \(kind.noun)",
                    needs: need,
                    audit: audit.action("UNASSIGN")
                ) { try await $0.change(.unassign(row($0))) },
                Route(
                    .POST,
                    "\(base)/search",
                    "Search the \(member.noun)s of a \(kind.noun)",
                    needs: .login,
                    audit: audit,
                    takes: .search(.of(member.memberView)),
                    gives: .page(member.memberView)
                ) { call in
                    try await search(member, call) { registry, id in
                        registry.members.filter { $0.container == id }.map(\.member)
                    }
                },
            ]
        }
    }

    // MARK: Queries

    private static func existing(_ id: EntityID, _ call: Call) async throws -> EntityRecord {
        try call.authorize { try $0.require(id.kind.permission("READ"), on: id.name) }
        guard let record = try await call.identityRegistry()[id] else {
            throw Problem.notFound("There is no \(id)")
        }
        return record
    }

    /// Searches those of one kind that are related to the entity in the path. Roles and mapping rules are shown in
    /// full, the others by their ids.
    private static func search(
        _ kind: EntityKind,
        _ call: Call,
        related: (IdentityRegistry, EntityID) -> [EntityID]
    ) async throws -> Response {
        let (registry, segments) = (try await call.identityRegistry(), call.segments)
        var ids: [EntityID] = []
        if let own = Self.kinds.first(where: { $0.collection == segments[1] }), call.mayRead(EntityID(own, segments[2]))
        {
            ids = related(registry, EntityID(own, segments[2])).filter { $0.kind == kind }
        }
        guard kind != .role, kind != .mappingRule else {
            return try call.search(ids.filter(call.mayRead).compactMap { registry[$0]?.row }, kind.view)
        }
        let rows = ids.map { id in
            let key = registry[id]?.key ?? registry.memberships(of: id).first?.key ?? Key(0)
            return ViewRow(values: [.key(key), .text(id.name)])
        }
        return try call.search(rows, kind.memberView)
    }

    @Sendable
    private static func quota(_ call: Call) async throws -> Response {
        let tenant = try await Self.existing(EntityID(.tenant, call.segments[3]), call)
        let (limits, usage) = (tenant.quota, await call.usage.usage(of: tenant.entity.name))
        return .message(
            QuotaReport(
                tenantID: tenant.entity.name,
                requestsPerSecond: limits?.requestsPerSecond,
                runningInstances: limits?.runningInstances,
                storedBytes: limits?.storedBytes,
                usage: usage.map { UsedQuota(runningInstances: $0.runningInstances, storedBytes: $0.storedBytes) }
            )
        )
    }

    // MARK: Changes

    /// - Parameter name: the id, if the path has it; otherwise the body has.
    static func record(_ kind: EntityKind, name: String?, _ call: Call) async throws -> EntityRecord {
        let body = try call.object()
        var record = EntityRecord(EntityID(kind, try name ?? body.requiredString(kind.idName)))
        call.note?.set(entity: record.entity.name)
        record.title = try kind == .user ? body.string("name") : body.requiredString("name")
        (record.details, record.email) = (try body.string("description"), try body.string("email"))
        if kind == .mappingRule {
            record.claimName = try body.requiredString("claimName")
            record.claimValue = try body.requiredString("claimValue")
        }
        guard let password = try body.string("password"), !password.isEmpty else { return record }
        if let objection = PasswordRule.objection(to: password) { throw Problem.invalid(objection) }
        guard let hash = await call.secrets.hash(password: password) else { throw Problem.tooBusyToHash }
        record.passwordHash = hash
        return record
    }

    private static func create(_ kind: EntityKind, _ call: Call) async throws -> Response {
        let record = try await Self.record(kind, name: nil, call)
        if kind == .tenant, call.backend.gate?.hasTenants == true, try call.object().bool("adoptData") != true,
            try await call.identityRegistry()[record.entity] == nil
        {
            try await call.checkHasNoData(tenantID: record.entity.name)
        }
        return try await call.change(.create(record)) { _ in .item(record.row, kind.view, status: 201) }
    }

    private static func update(_ kind: EntityKind, _ call: Call) async throws -> Response {
        let name = call.segments[2]
        if kind == .user { try call.authorize(account: name) }
        let record = try await Self.record(kind, name: name, call)
        return try await call.change(.update(record)) { _ in .item(record.row, kind.view) }
    }

    @Sendable
    private static func setQuota(_ call: Call) async throws -> Response {
        let body = try call.message(QuotaRequest.self)
        let quota = TenantQuota(
            requestsPerSecond: body.requestsPerSecond,
            runningInstances: body.runningInstances,
            storedBytes: body.storedBytes
        )
        return try await call.change(.setQuota(tenantID: call.segments[3], quota))
    }
}

extension EntityKind {
    /// Its segment in paths.
    var collection: String { self == .mappingRule ? "mapping-rules" : "\(self.noun)s" }

    /// The property that has its id.
    var idName: String {
        self == .user ? "username" : self == .mappingRule ? "mappingRuleId" : "\(self.noun)Id"
    }

    /// How it is shown as a member of something.
    var memberView: View {
        self == .role || self == .mappingRule
            ? self.view : .listing("\(self.noun) id", [ViewField(self.idName, .string)])
    }

    var view: View {
        let own = self == .user ? ["email"] : self == .mappingRule ? ["claimName", "claimValue"] : ["description"]
        let fields = (["name"] + own).map { ViewField($0, .string, isNullable: true) }
        return .listing(self.noun, [ViewField(self.idName, .string)] + fields)
    }
}

extension EntityRecord {
    /// In the order of its kind's view, which has no password.
    var row: ViewRow {
        let kind = self.entity.kind
        let own =
            kind == .user ? [self.email] : kind == .mappingRule ? [self.claimName, self.claimValue] : [self.details]
        return ViewRow(values: [.key(self.key)] + ([self.entity.name, self.title] + own).map { ViewValue(text: $0) })
    }
}

extension Call {
    fileprivate func mayRead(_ id: EntityID) -> Bool {
        self.access?.allows(id.kind.permission("READ"), on: id.name) ?? true
    }
}
