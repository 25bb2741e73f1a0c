package import Basics
package import Records
package import StateMachine

/// An entity that can have permissions, or give them to its members.
package enum EntityKind: UInt8, NumberedWord, CaseIterable {
    case user = 0
    /// A program that an identity provider vouches for. It has no row of its own.
    case client = 1
    case mappingRule = 2
    case group = 3
    case role = 4
    case tenant = 5

    /// As a type of owner or of resource in the API.
    package var word: String {
        switch self {
        case .user: "USER"
        case .client: "CLIENT"
        case .mappingRule: "MAPPING_RULE"
        case .group: "GROUP"
        case .role: "ROLE"
        case .tenant: "TENANT"
        }
    }

    /// Its name in messages.
    package var noun: String { self == .mappingRule ? "mapping rule" : word.lowercased() }

    /// The kinds that may be its members. They all come before it, so memberships have no cycles.
    package var memberKinds: [EntityKind] {
        rawValue < Self.group.rawValue ? [] : Self.allCases.filter { $0.rawValue < rawValue }
    }

    /// - Parameter verb: `CREATE`, `READ`, `UPDATE` or `DELETE`.
    package func permission(_ verb: String) -> Permission { Permission(word, verb) }
}

/// Names a user, a client, a mapping rule, a group, a role or a tenant.
package struct EntityID: Hashable, Sendable, FieldCoded, CustomStringConvertible {
    package static let blank = EntityID(.user, "")
    /// The account of the runners that `cluster setup` starts.
    package static let runnerAccount = EntityID(.user, "thalweg-runner")

    package var kind: EntityKind
    package var name: String

    package init(_ kind: EntityKind, _ name: String) {
        self.kind = kind
        self.name = name
    }

    package var description: String { "\(kind.noun) '\(name.prefix(100))'" }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("kind", &kind)
        try visitor.field("entityId", &name)
    }
}

/// A user, a mapping rule, a group, a role or a tenant. Each kind uses some of the fields.
package struct EntityRecord: Hashable, Sendable {
    package var key = Key(0)
    package var entity: EntityID
    /// The name for people.
    package var title: String?
    package var details: String?
    package var email: String?
    /// A salted, slow hash; empty for all but users.
    package var passwordHash: [UInt8] = []
    /// What a token of the identity provider must say for a mapping rule to apply.
    package var claimName: String?
    package var claimValue: String?
    /// Of a tenant that was given one.
    package var quota: TenantQuota?
    /// Distinguishes a user from earlier ones of the same name. Nil for one who was created before feature level 3.
    package var accountKey: Key?
    /// A user's `Access.personID`. Nil for one who was created before feature level 4, whose data is under their name.
    package var personID: String?
    /// When a user was created, if an earlier one had the name.
    package var namedSince: GroupTime?

    package init(_ entity: EntityID, title: String? = nil, details: String? = nil) {
        self.entity = entity
        self.title = title
        self.details = details
    }
}

extension EntityRecord: Record {
    package static let table = Table(number: 140, name: "identity_entity", key: ["entityKey"])
    package static let blank = EntityRecord(.blank)
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("entityKey", &key)
        try entity.fields(&visitor)
        try visitor.field("name", &title)
        try visitor.field("description", &details)
        try visitor.field("email", &email)
        try visitor.blob("passwordHash", &passwordHash)
        try visitor.field("claimName", &claimName)
        try visitor.field("claimValue", &claimValue)
        try visitor.field("quota", &quota)
        try visitor.field("accountKey", &accountKey, since: 3)
        try visitor.field("personId", &personID, since: 4)
        try visitor.field("namedSince", &namedSince, since: 4)
    }
}
