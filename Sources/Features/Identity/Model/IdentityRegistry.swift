package import Records
package import StateMachine

/// All identities at one moment, including the built-in ones. Every node keeps the committed one in memory, so that a
/// request is checked without a disk or another node.
package final class IdentityRegistry: Sendable {
    /// Rows of each table.
    package static let rowLimit = 20_000
    package static let empty = IdentityRegistry(entities: [], members: [], authorizations: [], tokens: [])

    /// Each in the order of their keys.
    package let entities: [EntityRecord]
    package let members: [MemberRecord]
    package let authorizations: [AuthorizationRecord]
    package let tokens: [TokenRecord]
    package let people: [PersonRecord]

    private let entityByID: [EntityID: EntityRecord]
    private let personByID: [String: PersonRecord]
    private let tokenByID: [String: TokenRecord]
    private let membershipsByMember: [EntityID: [MemberRecord]]
    private let authorizationsByOwner: [EntityID: [AuthorizationRecord]]

    package static func version(in state: any RecordStore) throws -> Int64 {
        try state.rows(IdentityVersionRecord.self).get(IdentityVersionRecord.only)?.version ?? 0
    }

    package convenience init(reading state: any RecordStore) throws {
        self.init(
            entities: try state.rows(EntityRecord.self).scan(limit: .max),
            members: try state.rows(MemberRecord.self).scan(limit: .max),
            authorizations: try state.rows(AuthorizationRecord.self).scan(limit: .max),
            tokens: try state.rows(TokenRecord.self).scan(limit: .max),
            people: try state.rows(PersonRecord.self).scan(limit: .max)
        )
    }

    package init(
        entities: [EntityRecord],
        members: [MemberRecord],
        authorizations: [AuthorizationRecord],
        tokens: [TokenRecord],
        people: [PersonRecord] = []
    ) {
        // Roles for single job types are listed while they have members.
        var seen: Set<EntityID> = []
        let workers = members.compactMap { row in
            seen.insert(row.container).inserted ? Self.worker(row.container, key: row.key) : nil
        }
        self.entities = (entities + workers + ReadyRoles.entities).sorted { $0.key < $1.key }
        self.members = members
        self.authorizations = authorizations + ReadyRoles.authorizations
        self.tokens = tokens
        self.people = people
        personByID = Dictionary(people.map { ($0.stableID, $0) }) { $1 }
        entityByID = Dictionary(self.entities.map { ($0.entity, $0) }) { $1 }
        tokenByID = Dictionary(tokens.map { ($0.tokenID, $0) }) { $1 }
        membershipsByMember = Dictionary(grouping: members, by: \.member)
        authorizationsByOwner = Dictionary(grouping: self.authorizations, by: \.owner)
    }

    private static func worker(_ role: EntityID, key: Key) -> EntityRecord? {
        guard role.name != "worker", let type = ReadyRoles.jobType(of: role) else { return nil }
        var record = EntityRecord(role, title: role.name, details: "Works on jobs of type '\(type)'")
        record.key = Key(ReadyRoles.firstKey + ReadyRoles.firstKey / 2 + key.counter)
        return record
    }

    package subscript(id: EntityID) -> EntityRecord? { entityByID[id] ?? Self.worker(id, key: Key(0)) }

    package func token(_ tokenID: String) -> TokenRecord? { tokenByID[tokenID] }

    package func person(_ stableID: String) -> PersonRecord? { personByID[stableID] }

    /// The person whom `Access.isOwner` accepts.
    package func owner(_ subject: String, key: Key?) -> PersonRecord? {
        people.first { key == nil ? $0.firstSubject == subject : $0.key == key }
    }

    package func memberships(of member: EntityID) -> [MemberRecord] { membershipsByMember[member] ?? [] }

    package func authorizations(of owner: EntityID) -> [AuthorizationRecord] { authorizationsByOwner[owner] ?? [] }

    /// Whether anybody has the role `admin`.
    package var isSetUp: Bool { members.contains { $0.container == ReadyRoles.admin } }

    /// These entities, and all that they are members of, directly or through others; each once.
    package func closure(of roots: [EntityID]) -> [EntityID] {
        var seen: Set<EntityID> = []
        var all = roots.filter { seen.insert($0).inserted }
        var next = 0
        while next < all.count {
            all += memberships(of: all[next]).map(\.container).filter { seen.insert($0).inserted }
            next += 1
        }
        return all
    }

    /// The combined permissions of these entities.
    ///
    /// - Parameter hasTenants: whether memberships in tenants count; without, everybody is in the default tenant alone.
    package func access(of roots: [EntityID], subject: String, userName: String? = nil, hasTenants: Bool) -> Access {
        access(ofClosure: closure(of: roots), subject: subject, userName: userName, hasTenants: hasTenants)
    }

    /// The same, given the result of `closure(of:)`.
    package func access(ofClosure all: [EntityID], subject: String, userName: String?, hasTenants: Bool) -> Access {
        func names(_ kind: EntityKind, in ids: [EntityID]) -> [String] { ids.filter { $0.kind == kind }.map(\.name) }
        let isAdministrator = all.contains(ReadyRoles.admin)
        var grants: [Permission: [String]] = [:]
        for owner in all where !isAdministrator {
            if let type = ReadyRoles.jobType(of: owner) { grants[.work, default: []].append(type) }
            for row in authorizations(of: owner) {
                for permission in row.permissions { grants[permission, default: []].append(row.resourceID) }
            }
        }
        let tenants = names(.tenant, in: isAdministrator ? entities.map(\.entity) : all)
        return Access(
            subject: subject,
            isAdministrator: isAdministrator,
            grants: grants.mapValues { $0.contains(Access.everything) ? [Access.everything] : $0 },
            tenants: hasTenants ? tenants : [defaultTenantID],
            isConfined: hasTenants,
            userName: userName,
            groups: names(.group, in: all)
        )
    }
}
