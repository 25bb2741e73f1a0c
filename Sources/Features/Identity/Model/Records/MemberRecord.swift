package import Records
package import StateMachine

/// A membership in a group, a role or a tenant.
package struct MemberRecord: Hashable, Sendable {
    package var key = Key(0)
    package var member: EntityID
    package var container: EntityID

    package init(_ member: EntityID, of container: EntityID) {
        self.member = member
        self.container = container
    }
}

extension MemberRecord: Record {
    package static let table = Table(number: 141, name: "identity_member", key: ["memberKey"])
    package static let blank = MemberRecord(.blank, of: .blank)
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("memberKey", &key)
        try visitor.field("memberKind", &member.kind)
        try visitor.field("memberId", &member.name)
        try container.fields(&visitor)
    }
}
