package import Basics
package import Records
package import StateMachine

/// A user of the directory or the identity provider who has logged in. It gives no permissions: it ties what they own
/// to their stable id (`docs/internals/security.md`).
package struct PersonRecord: Hashable, Sendable {
    /// Their `Access.accountKey`.
    package var key = Key(0)
    /// With the realm before it; empty once they are forgotten.
    package var stableID = ""
    /// `ldap` or `oidc`. It is empty where the record only says that a local user of this name was deleted.
    package var realm = ""
    package var name = ""
    package var displayName: String?
    package var email: String?
    package var groups: [String] = []
    /// When all this was true.
    package var seenAt: GroupTime = 0
    package var isGone = false
    /// The latest first.
    package internal(set) var formerNames: [String] = []
    package internal(set) var personID = ""
    /// Nil if somebody else had the name first.
    var firstSubject: String?
    /// `Person.terms`, the latest last.
    var terms: [NameTerm] = []

    package init() {}

    package var subject: String { "\(realm):\(name)" }

    /// Whether it has what the directory or provider says in the other one.
    package func agrees(with other: PersonRecord) -> Bool {
        name.hasSameBytes(as: other.name) && displayName == other.displayName && email == other.email
            && groups == other.groups && isGone == other.isGone
    }
}

extension PersonRecord: Record {
    package static let table = Table(number: 620, name: "identity_person", key: ["personKey"], since: 4)
    package static let blank = PersonRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("personKey", &key)
        try visitor.field("stableId", &stableID)
        try visitor.field("realm", &realm)
        try visitor.field("name", &name)
        try visitor.field("displayName", &displayName)
        try visitor.field("email", &email)
        try visitor.list("groupIds", &groups)
        try visitor.field("seenAt", &seenAt)
        try visitor.field("isGone", &isGone)
        try visitor.list("formerNames", &formerNames)
        try visitor.field("personId", &personID)
        try visitor.field("firstSubject", &firstSubject)
        try visitor.packed("terms", &terms)
    }
}

package struct PersonSaved: ReplacesRow {
    package static let number: UInt64 = 1_420
    package var row: PersonRecord
    package init(_ row: PersonRecord) { self.row = row }
    package func apply(to state: any GroupState) throws { try state.save(identity: row) }
}

struct PersonRemoved: RemovesRow {
    typealias Row = PersonRecord
    static let number: UInt64 = 1_421
    var key: Key
    init(_ key: Key) { self.key = key }

    func apply(to state: any GroupState) throws {
        try state.rows(PersonRecord.self).remove(key)
        try state.raiseIdentityVersion()
    }
}
