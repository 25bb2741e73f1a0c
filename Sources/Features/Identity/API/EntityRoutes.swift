import Authentication
import Identity
import JSON
import NIOHTTP1
import ProcessEngine

/// Users, groups, roles, tenants and mapping rules, and who is a member of which.
enum EntityRoutes {
    static let kinds: [EntityKind] = [.user, .mappingRule, .group, .role, .tenant]
    private static let passwordBytes = 8...1_024

    static let routes =
        kinds.flatMap { entityRoutes($0) + memberRoutes($0) } + [
            Route(.POST, "/v2/groups/{id}/roles/search") { call in
                try await search(.role, call) { book, group in book.memberships(of: group).map(\.container) }
            }.needing(.login),
            Route(.PUT, "/thalweg/v1/tenants/{id}/quota", setQuota)
                .needing(.oneOf([EntityKind.tenant.permission("UPDATE")])),
            Route(.GET, "/thalweg/v1/tenants/{id}/quota", quota).needing(
                .oneOf([EntityKind.tenant.permission("READ")])
            ),
        ]

    private static func entityRoutes(_ kind: EntityKind) -> [Route] {
        let base = "/v2/\(kind.collection)"
        func need(_ verb: String) -> RouteNeed { .oneOf([kind.permission(verb)]) }
        return [
            Route(.POST, base) { try await create(kind, $0) }.needing(need("CREATE")),
            Route(.POST, "\(base)/search") { call in
                let rows = try await call.book().entities.filter { $0.entity.kind == kind && call.mayRead($0.entity) }
                return try call.search(rows.map(\.row), kind.view)
            }.needing(.login),
            Route(.GET, "\(base)/{id}") { call in
                .item(try await existing(EntityID(kind, call.segments[2]), call).row, kind.view)
            }.needing(need("READ")),
            // Everybody may change their own password.
            Route(.PUT, "\(base)/{id}") { try await update(kind, $0) }.needing(kind == .user ? .login : need("UPDATE")),
            Route(.DELETE, "\(base)/{id}") { try await $0.change(.delete(EntityID(kind, $0.segments[2]))) }
                .needing(need("DELETE")),
        ]
    }

    private static func memberRoutes(_ kind: EntityKind) -> [Route] {
        kind.memberKinds.flatMap { member -> [Route] in
            let base = "/v2/\(kind.collection)/{id}/\(member.collection)"
            let row: @Sendable (Call) -> MemberRecord = { call in
                MemberRecord(EntityID(member, call.segments[4]), of: EntityID(kind, call.segments[2]))
            }
            let need = RouteNeed.oneOf([kind.permission("UPDATE")])
            return [
                Route(.PUT, "\(base)/{member}", body: .ignored) { try await $0.change(.assign(row($0))) }.needing(need),
                Route(.DELETE, "\(base)/{member}") { try await $0.change(.unassign(row($0))) }.needing(need),
                Route(.POST, "\(base)/search") { call in
                    try await search(member, call) { book, id in
                        book.members.filter { $0.container == id }.map(\.member)
                    }
                }.needing(.login),
            ]
        }
    }

    // MARK: Queries

    private static func existing(_ id: EntityID, _ call: Call) async throws -> EntityRecord {
        try call.authorize { try $0.require(id.kind.permission("READ"), on: id.name) }
        guard let record = try await call.book()[id] else {
            throw Problem.notFound("Expected \(id), but there is none")
        }
        return record
    }

    /// Searches those of one kind that are related to the entity in the path. Roles and mapping rules are shown in
    /// full, the others by their ids.
    private static func search(
        _ kind: EntityKind,
        _ call: Call,
        related: (IdentityBook, EntityID) -> [EntityID]
    ) async throws -> Response {
        let (book, segments) = (try await call.book(), call.segments)
        var ids: [EntityID] = []
        if let own = Self.kinds.first(where: { $0.collection == segments[1] }), call.mayRead(EntityID(own, segments[2]))
        {
            ids = related(book, EntityID(own, segments[2])).filter { $0.kind == kind }
        }
        guard kind != .role, kind != .mappingRule else {
            return try call.search(ids.filter(call.mayRead).compactMap { book[$0]?.row }, kind.view)
        }
        let rows = ids.map { id in
            let key = book[id]?.key ?? book.memberships(of: id).first?.key ?? Key(0)
            return ViewRow(values: [.key(key), .text(id.name)])
        }
        return try call.search(rows, kind.memberView)
    }

    @Sendable
    private static func quota(_ call: Call) async throws -> Response {
        let tenant = try await Self.existing(EntityID(.tenant, call.segments[3]), call)
        let (limits, usage) = (tenant.quota, await call.backend.usage.usage(of: tenant.entity.name))
        func value(_ limit: Int64?) -> JSONValue { limit.map { .int($0) } ?? .null }
        let used = usage.map {
            JSONValue(members: ["runningInstances": .int($0.runningInstances), "storedBytes": .int($0.storedBytes)])
        }
        let quota = JSONValue(members: [
            "tenantId": .string(tenant.entity.name), "requestsPerSecond": value(limits?.requestsPerSecond),
            "runningInstances": value(limits?.runningInstances), "storedBytes": value(limits?.storedBytes),
            "usage": used ?? .null,
        ])
        return .bytes(quota.serialized(), contentType: "application/json")
    }

    // MARK: Changes

    /// - Parameter name: the id, if the path has it; otherwise the body has.
    static func record(_ kind: EntityKind, name: String?, _ call: Call) async throws -> EntityRecord {
        let own =
            kind == .user
            ? ["password", "email"] : kind == .mappingRule ? ["claimName", "claimValue"] : ["description"]
        let body = try call.object(allowed: (name == nil ? [kind.idName] : []) + ["name"] + own)
        var record = EntityRecord(EntityID(kind, try name ?? body.requiredString(kind.idName)))
        call.note?.set(entity: record.entity.name)
        record.title = try kind == .user ? body.string("name") : body.requiredString("name")
        (record.details, record.email) = (try body.string("description"), try body.string("email"))
        if kind == .mappingRule {
            record.claimName = try body.requiredString("claimName")
            record.claimValue = try body.requiredString("claimValue")
        }
        guard let password = try body.string("password"), !password.isEmpty else { return record }
        guard Self.passwordBytes.contains(password.utf8.count) else {
            let (least, most) = (Self.passwordBytes.lowerBound, Self.passwordBytes.upperBound)
            throw Problem.invalid("Expected a password of \(least) to \(most) bytes")
        }
        guard let hash = await call.backend.secrets.hash(password: password) else { throw Problem.tooBusyToHash }
        record.passwordHash = hash
        return record
    }

    private static func create(_ kind: EntityKind, _ call: Call) async throws -> Response {
        let record = try await Self.record(kind, name: nil, call)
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
        let body = try call.object(allowed: ["requestsPerSecond", "runningInstances", "storedBytes"])
        let quota = TenantQuota(
            requestsPerSecond: try body.integer("requestsPerSecond", in: Int64(1)...10_000_000),
            runningInstances: try body.integer("runningInstances", in: 1...Int64.max),
            storedBytes: try body.integer("storedBytes", in: 1...Int64.max)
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
