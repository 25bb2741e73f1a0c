import Basics
import Records
import StateMachine

/// Checks a change against the identities as they are, and emits its events.
struct IdentityEditor {
    private static let textBytes = 1_024
    private static let idBytes = 256
    private static let tenantIDBytes = 31
    /// Of one user.
    private static let tokenLimit = 100
    private static let sessionLimit = 20

    let registry: IdentityRegistry
    let transaction: Transaction

    func apply(_ change: ChangeIdentity) throws -> Answer {
        switch change {
        case .setUp(let row):
            guard !registry.isSetUp, row.entity.kind == .user else {
                throw Rejection(
                    .forbidden,
                    "This cluster already has an administrator. Log in as that user to create others"
                )
            }
            try create(row)
            try add(MemberRecord(row.entity, of: ReadyRoles.admin))
        case .create(let row): try create(row)
        case .update(let row): try update(row)
        case .delete(let id): try delete(id)
        case .setQuota(let tenantID, let quota):
            var tenant = try changeable(EntityID(.tenant, tenantID))
            tenant.quota = quota
            try transaction.emit(EntitySaved(tenant))
        case .assign(let row): try assign(row)
        case .unassign(let row):
            guard let known = registry.memberships(of: row.member).first(where: { $0.container == row.container })
            else {
                throw Rejection(.notFound, "The \(row.member) is not a member of \(row.container)")
            }
            try remove([known])
        case .grant(let row): return .made(key: try grant(row), tenantID: defaultTenantID)
        case .withdraw(let key): try transaction.emit(IdentityRemoved(changeable(authorization: key)))
        case .issue(let token, let passwordHash): try issue(token, passwordHash)
        case .revoke(let tokenID):
            guard let token = registry.token(tokenID) else {
                throw Rejection(.notFound, "There is no token with the id '\(tokenID.prefix(64))'")
            }
            try transaction.emit(IdentityRemoved(token.key))
        }
        return .done
    }

    // MARK: Entities

    private func create(_ row: EntityRecord) throws {
        try Self.check(id: row.entity)
        guard registry[row.entity] == nil else {
            throw Rejection(.alreadyExists, "The \(row.entity) exists already. Choose another id")
        }
        try Self.checkRoom(registry.entities.count, "users, groups, roles, tenants and mapping rules")
        var row = row
        row.key = transaction.newKey()
        row.accountKey = row.entity.kind == .user ? row.key : nil
        row.personID = row.entity.kind == .user ? "#\(row.key)" : nil
        row.namedSince = row.entity.kind == .user && registry.hasDeleted(user: row.entity.name) ? transaction.now : nil
        try save(row)
    }

    private func update(_ row: EntityRecord) throws {
        let known = try changeable(row.entity)
        var row = row
        (row.key, row.quota, row.accountKey) = (known.key, known.quota, known.accountKey)
        row.personID = known.personID
        row.namedSince = known.namedSince
        if row.passwordHash.isEmpty {
            row.passwordHash = known.passwordHash
        } else {
            try remove(tokens: tokens(of: row.entity).filter(\.isSession))
        }
        try save(row)
    }

    private func save(_ row: EntityRecord) throws {
        try Self.check(texts: [row.title, row.details, row.email, row.claimName, row.claimValue])
        let twin = registry.entities.first {
            row.claimName != nil && $0.key != row.key
                && ($0.claimName, $0.claimValue) == (row.claimName, row.claimValue)
        }
        if let twin {
            throw Rejection(.alreadyExists, "The \(twin.entity) has the same claim and value")
        }
        try transaction.emit(EntitySaved(row))
    }

    /// Also deletes everything that refers to it, so that a later entity with the same id inherits nothing.
    private func delete(_ id: EntityID) throws {
        let known = try changeable(id)
        try remove(registry.members.filter { $0.member == id || $0.container == id })
        try remove(tokens: tokens(of: id))
        for row in registry.authorizations(of: id) { try transaction.emit(IdentityRemoved(row.key)) }
        try transaction.emit(IdentityRemoved(known.key))
        if id.kind == .user { try registry.noteDeletion(ofUser: id.name, in: transaction) }
    }

    private func existing(_ id: EntityID) throws -> EntityRecord {
        guard let row = registry[id] else { throw Rejection(.notFound, "There is no \(id)") }
        return row
    }

    private func changeable(_ id: EntityID) throws -> EntityRecord {
        let row = try existing(id)
        guard !ReadyRoles.isReady(row.key) else {
            throw Rejection(.invalidArgument, "The \(id) is built in, and cannot be changed")
        }
        return row
    }

    // MARK: Members

    private func assign(_ row: MemberRecord) throws {
        guard row.container.kind.memberKinds.contains(row.member.kind) else {
            throw Rejection(.invalidArgument, "The \(row.member) cannot be a member of \(row.container)")
        }
        _ = try existing(row.container)
        try Self.check(texts: [row.container.name, row.member.name])
        if row.member.kind == .client { try Self.check(id: row.member) } else { _ = try existing(row.member) }
        guard !registry.memberships(of: row.member).contains(where: { $0.container == row.container }) else {
            throw Rejection(.alreadyExists, "The \(row.member) is in \(row.container) already")
        }
        try add(row)
    }

    private func add(_ row: MemberRecord) throws {
        try Self.checkRoom(registry.members.count, "memberships")
        var row = row
        row.key = transaction.newKey()
        try transaction.emit(MemberAdded(row))
    }

    /// One user with a password stays an administrator, whatever becomes of groups and identity providers.
    private func remove(_ rows: [MemberRecord]) throws {
        func isAdmin(_ row: MemberRecord) -> Bool { row.container == ReadyRoles.admin && row.member.kind == .user }
        if let last = rows.first(where: isAdmin), registry.members.count(where: isAdmin) == 1 {
            throw Rejection(
                .invalidState,
                "The \(last.member) is the last with the role 'admin'. Give it to another user first"
            )
        }
        for row in rows { try transaction.emit(IdentityRemoved(row.key)) }
    }

    // MARK: Authorizations

    private func grant(_ row: AuthorizationRecord) throws -> Key {
        try Self.check(row)
        if row.owner.kind == .client { try Self.check(id: row.owner) } else { _ = try changeable(row.owner) }
        var row = row
        // A copy would keep the permissions in force after the authorization is withdrawn.
        let same = registry.authorizations.filter(row.grantsSame).map(\.key)
        if row.key == Key(0) {
            if let stored = same.first { return stored }
            try Self.checkRoom(registry.authorizations.count, "authorizations")
            row.key = transaction.newKey()
        } else {
            _ = try changeable(authorization: row.key)
            if let other = same.first, !same.contains(row.key) {
                throw Rejection(.alreadyExists, "Authorization \(other) grants the same. Withdraw \(row.key) instead")
            }
        }
        try transaction.emit(AuthorizationSaved(row))
        return row.key
    }

    private func changeable(authorization key: Key) throws -> Key {
        guard registry.authorizations.contains(where: { $0.key == key }) else {
            throw Rejection(.notFound, "There is no authorization with key \(key)")
        }
        guard !ReadyRoles.isReady(key) else {
            throw Rejection(.invalidArgument, "Authorization \(key) is built in, and cannot be changed")
        }
        return key
    }

    private static func check(_ row: AuthorizationRecord) throws {
        func refusal(_ expected: [String], _ what: String, _ found: String) -> Rejection {
            let words = expected.joined(separator: ", ")
            return Rejection(.invalidArgument, "'\(found.prefix(64))' is not valid as \(what). Use one of \(words)")
        }
        try check(texts: [row.resourceID])
        guard let known = ResourceTypes.permissions(of: row.resourceType) else {
            throw refusal(ResourceTypes.all.map(\.name), "the resource type", row.resourceType)
        }
        if let unknown = row.permissionNames.isEmpty ? "" : row.permissionNames.first(where: { !known.contains($0) }) {
            throw refusal(known, "a permission on \(row.resourceType)", unknown)
        }
        let properties = ResourceTypes.taskProperties + [Access.everything]
        if row.resourceType == "USER_TASK", !properties.contains(row.resourceID) {
            throw refusal(properties, "the property of a user task", row.resourceID)
        }
    }

    // MARK: Tokens

    private func tokens(of id: EntityID) -> [TokenRecord] {
        id.kind == .user ? registry.tokens.filter { $0.username == id.name } : []
    }

    private func remove(tokens: some Sequence<TokenRecord>) throws {
        for token in tokens { try transaction.emit(IdentityRemoved(token.key)) }
    }

    private func issue(_ token: TokenRecord, _ passwordHash: [UInt8]) throws {
        let user = EntityID(.user, token.username)
        let account = token.claims == nil ? try existing(user) : nil
        guard passwordHash.isEmpty || passwordHash == account?.passwordHash else {
            throw Rejection(.forbidden, "The user's password has just been changed. Log in again")
        }
        try Self.check(texts: [token.title])
        guard registry.token(token.tokenID) == nil else {
            throw Rejection(.alreadyExists, "The token id is in use")
        }
        let now = token.createdAt
        // The node that has made the token may have a wrong clock.
        let expired = registry.tokens.filter { transaction.mayExpire && $0.hasExpired(at: min(now, transaction.now)) }
        let own = tokens(of: user).filter { $0.isSession == token.isSession && !$0.hasExpired(at: now) }
        if token.isSession {
            try remove(tokens: own.dropLast(Self.sessionLimit - 1))
        } else if own.count >= Self.tokenLimit {
            throw Rejection(.invalidState, "A user can have at most \(Self.tokenLimit) tokens. Revoke one first")
        }
        try Self.checkRoom(registry.tokens.count - expired.count, "tokens and sessions")
        try remove(tokens: expired)
        var token = token
        token.key = transaction.newKey()
        try transaction.emit(TokenIssued(token))
    }

    // MARK: Bounds

    /// Ids are ASCII, so that no two look alike. `search`, `.` and `..` could not be reached by a path.
    private static func check(id: EntityID) throws {
        let (signs, limit) = id.kind == .tenant ? ("_.-", tenantIDBytes) : ("_.-@+~", idBytes)
        let isPlain = id.name.unicodeScalars.allSatisfy {
            switch $0 {
            case "a"..."z", "A"..."Z", "0"..."9": true
            default: signs.unicodeScalars.contains($0)
            }
        }
        guard isPlain, (1...limit).contains(id.name.utf8.count), !["search", ".", ".."].contains(id.name) else {
            throw Rejection(
                .invalidArgument,
                "The id \(id) is not valid. Use 1 to \(limit) letters, digits and \(signs), other than 'search'"
            )
        }
    }

    private static func check(texts: [String?]) throws {
        guard let count = texts.compactMap({ $0?.utf8.count }).max(), count > textBytes else { return }
        throw Rejection(.invalidArgument, "A text must have at most \(textBytes) bytes, not \(count)")
    }

    private static func checkRoom(_ count: Int, _ what: String) throws {
        guard count >= IdentityRegistry.rowLimit else { return }
        throw Rejection(.invalidState, "There can be at most \(IdentityRegistry.rowLimit) \(what). Remove some first")
    }
}
