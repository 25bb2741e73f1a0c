package import Records
package import StateMachine

extension Module {
    /// Who may log in and what they may do, in group 0; and the audit log, in group 1.
    package static let identity = Module(
        "identity",
        eventNumbers: 1_400...1_499,
        records: [
            EntityRecord.self, MemberRecord.self, AuthorizationRecord.self, TokenRecord.self,
            IdentityVersionRecord.self, AuditRecord.self, PersonRecord.self, AuditPack.self,
        ],
        views: [.auditLog],
        events: [
            EntitySaved.self, MemberAdded.self, AuthorizationSaved.self, TokenIssued.self, IdentityRemoved.self,
            AuditEntryAdded.self, AuditEntryDropped.self, PersonSaved.self, PersonRemoved.self,
            AuditPackAdded.self, AuditPackDropped.self,
        ],
        commands: [ChangeIdentity.self, AppendAudit.self, NotePerson.self, ForgetPerson.self]
    )
}

/// Counts the changes of identities, so that a node sees by one row whether it has to read them again.
package struct IdentityVersionRecord: Record {
    static let only = Key(1)
    package static let table = Table(number: 144, name: "identity_version", key: ["id"])
    package static let blank = IdentityVersionRecord()

    package var id = IdentityVersionRecord.only
    var version: Int64 = 0

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("id", &id)
        try visitor.field("version", &version)
    }
}

extension GroupState {
    func save<Row: Record>(identity row: Row) throws {
        try rows(Row.self).put(row)
        try raiseIdentityVersion()
    }

    func raiseIdentityVersion() throws {
        try rows(IdentityVersionRecord.self).put(
            IdentityVersionRecord(version: IdentityRegistry.version(in: self) &+ 1)
        )
    }
}

/// A user, mapping rule, group, role or tenant was created or changed.
package struct EntitySaved: ReplacesRow {
    package static let number: UInt64 = 1_400
    package var row: EntityRecord
    package init(_ row: EntityRecord) { self.row = row }
    package func apply(to state: any GroupState) throws { try state.save(identity: row) }
}

package struct MemberAdded: InsertsRow {
    package static let number: UInt64 = 1_401
    package var row: MemberRecord
    package init(_ row: MemberRecord) { self.row = row }
    package func apply(to state: any GroupState) throws { try state.save(identity: row) }
}

package struct AuthorizationSaved: ReplacesRow {
    package static let number: UInt64 = 1_402
    package var row: AuthorizationRecord
    package init(_ row: AuthorizationRecord) { self.row = row }
    package func apply(to state: any GroupState) throws { try state.save(identity: row) }
}

package struct TokenIssued: InsertsRow {
    package static let number: UInt64 = 1_403
    package var row: TokenRecord
    package init(_ row: TokenRecord) { self.row = row }
    package func apply(to state: any GroupState) throws { try state.save(identity: row) }
}

/// The entity, membership, authorization or token with this key is gone.
package struct IdentityRemoved: EventKind, FieldCoded {
    package static let number: UInt64 = 1_404
    package static let blank = Self(Key(0))

    package var key: Key

    package init(_ key: Key) { self.key = key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("key", &key)
    }

    package func apply(to state: any GroupState) throws {
        try state.rows(EntityRecord.self).remove(key)
        try state.rows(MemberRecord.self).remove(key)
        try state.rows(AuthorizationRecord.self).remove(key)
        try state.rows(TokenRecord.self).remove(key)
        try state.raiseIdentityVersion()
    }
}
