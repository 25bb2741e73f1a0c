package import Basics
package import Records
package import StateMachine

/// Lists the invitations that have not expired. Only nodes send it.
package struct ListInvitations: CommandKind, FieldCoded {
    package static let number: UInt16 = 4_605
    package static let name = "LIST_INVITATIONS"
    package static let blank = Self()

    package init() {}

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {}

    package var group: GroupID { .cluster }
    package var culprit: Culprit { .command(.command, name: "the list of invitations") }
    /// It needs no receipt, and writes nothing to the log.
    package var lane: RequestLane { .local }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let admissions = try transaction.state.rows(AdmissionRecord.self).scan(limit: .max)
        var rows = try transaction.state.rows(InvitationRecord.self).scan(limit: .max)
        rows.removeAll { $0.expiresAt <= transaction.now }
        for (place, row) in rows.enumerated() {
            rows[place].nodes -= Int32(admissions.count { $0.invitationKey == row.id })
        }
        return .content(OpenInvitations(rows: rows))
    }
}

package struct OpenInvitations: AnswerKind, FieldCoded {
    package static let number: UInt16 = 4_605
    package static let blank = Self(rows: [])

    /// Their `nodes` are the places that are left.
    package var rows: [InvitationRecord]
    package var receipt: Receipt? { nil }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.packed("rows", &rows)
    }
}

/// Ends an invitation, also for machines that would repeat their set-up with it.
package struct WithdrawInvitation: CommandKind, FieldCoded {
    package static let number: UInt16 = 4_606
    package static let name = "WITHDRAW_INVITATION"
    package static let blank = Self(Key(0))

    private var key: Key

    package init(_ key: Key) { self.key = key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("invitationKey", &key)
    }

    package var group: GroupID { .cluster }
    package var culprit: Culprit { .command(.command, name: "the withdrawal of an invitation") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        if !access.isAdministrator { throw access.refusal("the role 'admin'") }
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        guard try transaction.state.rows(InvitationRecord.self).get(key) != nil else {
            throw Rejection(.notFound, "There is no invitation \(key). List them with 'thalweg cluster invitations'")
        }
        try transaction.emit(InvitationRemoved(key))
        return .done
    }
}
