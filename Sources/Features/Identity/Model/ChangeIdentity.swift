package import Basics
package import Records
package import StateMachine

/// One change of who may log in, or of what they may do. Secrets are hashed before they get here.
package enum ChangeIdentity: Hashable, Sendable {
    /// Creates the first administrator.
    case setUp(EntityRecord)
    case create(EntityRecord)
    /// An empty hash keeps the password.
    case update(EntityRecord)
    case delete(EntityID)
    case setQuota(tenantID: String, TenantQuota)
    case assign(MemberRecord)
    case unassign(MemberRecord)
    /// A new one if its key is 0.
    case grant(AuthorizationRecord)
    case withdraw(Key)
    /// With the hash that the user's password was checked against, if it was: it must not have changed since.
    case issue(TokenRecord, passwordHash: [UInt8])
    case revoke(tokenID: String)
}

extension ChangeIdentity: CommandKind {
    package static let number: UInt16 = 170
    package static let name = "CHANGE_IDENTITY"

    package var group: GroupID { .cluster }
    package var culprit: Culprit { .command(.command, name: "a change of identities") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let registry = try IdentityRegistry(reading: transaction.state)
        if let access = transaction.access, !access.isAdministrator { try checkReach(of: access, registry) }
        return try IdentityEditor(registry: registry, transaction: transaction).apply(self)
    }

    /// The permission. What depends on the identities is checked by `execute`, which has to read all of them anyway.
    package func authorize(_ access: Access, in state: any GroupState) throws {
        func require(_ verb: String, _ id: EntityID) throws {
            try access.require(id.kind.permission(verb), on: id.name)
        }
        switch self {
        case .setUp: if !access.isAdministrator { throw access.refusal("the role 'admin'") }
        case .create(let row): try require("CREATE", row.entity)
        case .update(let row): if !access.isOwn(row.entity) { try require("UPDATE", row.entity) }
        case .delete(let id): try require("DELETE", id)
        // A tenant must not lift its own limit.
        case .setQuota: try access.require(EntityKind.tenant.permission("UPDATE"))
        case .assign(let row), .unassign(let row): try require("UPDATE", row.container)
        case .grant(let row): try access.require(Permission("AUTHORIZATION", row.key == Key(0) ? "CREATE" : "UPDATE"))
        case .withdraw: try access.require(Permission("AUTHORIZATION", "DELETE"))
        case .issue(let token, _):
            let user = EntityID(.user, token.username)
            if !access.isOwn(user) { try require("UPDATE", user) }
        // Everybody may revoke their own tokens, and only the identities say whose it is.
        case .revoke: break
        }
    }

    /// Prevents privilege escalation: nobody may grant or obtain more than they have. Anybody who could reset an
    /// administrator's password, or assign the role, would be an administrator.
    private func checkReach(of access: Access, _ registry: IdentityRegistry) throws {
        switch self {
        case .setUp, .create, .setQuota: break
        case .update(let row): if !access.isOwn(row.entity) { try access.requireCover(row.entity, registry) }
        case .delete(let id): try access.requireCover(id, registry)
        case .assign(let row), .unassign(let row):
            for id in [row.container, row.member] { try access.requireCover(id, registry) }
        case .grant(let row):
            for row in [row] + registry.authorizations.filter({ $0.key == row.key }) {
                try access.requireCover(row, registry)
            }
        case .withdraw(let key):
            for row in registry.authorizations where row.key == key { try access.requireCover(row, registry) }
        case .issue(let token, _):
            let user = EntityID(.user, token.username)
            if !access.isOwn(user) { try access.requireCover(user, registry) }
        case .revoke(let tokenID):
            guard let user = registry.token(tokenID).map({ EntityID(.user, $0.username) }), !access.isOwn(user) else {
                return
            }
            try access.require(EntityKind.user.permission("UPDATE"), on: user.name)
            try access.requireCover(user, registry)
        }
    }
}

extension Access {
    fileprivate func isOwn(_ id: EntityID) -> Bool { id.kind == .user && subjects.contains(id.name) }

    fileprivate func requireCover(_ id: EntityID, _ registry: IdentityRegistry) throws {
        guard !covers(registry.access(of: [id], subject: id.name, hasTenants: true)) else { return }
        throw refusal("every permission and tenant that \(id) has")
    }

    fileprivate func requireCover(_ row: AuthorizationRecord, _ registry: IdentityRegistry) throws {
        for permission in row.permissions { try require(permission, on: row.resourceID) }
        try requireCover(row.owner, registry)
    }
}

extension ChangeIdentity: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        let (kind, parts): (UInt8, [any BinaryCodable]) =
            switch self {
            case .setUp(let row): (0, [row])
            case .create(let row): (1, [row])
            case .update(let row): (2, [row])
            case .delete(let id): (3, [id])
            case .setQuota(let tenantID, let quota): (4, [tenantID, quota])
            case .assign(let row): (5, [row])
            case .unassign(let row): (6, [row])
            case .grant(let row): (7, [row])
            case .withdraw(let key): (8, [key])
            case .issue(let row, _): (9, [row])
            case .revoke(let tokenID): (10, [tokenID])
            }
        writer.write(kind)
        for part in parts { part.write(to: &writer) }
        if case .issue(_, let hash) = self { writer.write(hash) }
    }

    package init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .setUp(try EntityRecord(from: &reader))
        case 1: self = .create(try EntityRecord(from: &reader))
        case 2: self = .update(try EntityRecord(from: &reader))
        case 3: self = .delete(try EntityID(from: &reader))
        case 4: self = .setQuota(tenantID: try reader.string(), try TenantQuota(from: &reader))
        case 5: self = .assign(try MemberRecord(from: &reader))
        case 6: self = .unassign(try MemberRecord(from: &reader))
        case 7: self = .grant(try AuthorizationRecord(from: &reader))
        case 8: self = .withdraw(try reader.key())
        case 9: self = .issue(try TokenRecord(from: &reader), passwordHash: try reader.byteArray())
        case 10: self = .revoke(tokenID: try reader.string())
        case let kind: throw DecodingFailure("Unknown kind of change of identities: \(kind)")
        }
    }
}
