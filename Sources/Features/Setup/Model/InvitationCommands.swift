package import Basics
package import Records
package import StateMachine

/// Lets a number of nodes join for a while.
package struct Invite: CommandKind, FieldCoded {
    package static let number: UInt16 = 4_600
    package static let name = "INVITE_NODES"
    package static let blank = Invite(secretDigest: "", nodes: 0, seconds: 0, by: "")
    package static let longestSeconds: Int64 = 3_600
    package static let nodeLimit: Int32 = 100
    private static let openLimit = 1_000

    private var secretDigest: String
    private var nodes: Int32
    private var seconds: Int64
    private var invitedBy: String
    package var issuer: String?

    package init(secretDigest: String, nodes: Int32, seconds: Int64, by user: String) {
        self.secretDigest = secretDigest
        self.nodes = nodes
        self.seconds = seconds
        self.invitedBy = user
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("secretDigest", &secretDigest)
        try visitor.field("nodes", &nodes)
        try visitor.field("seconds", &seconds)
        try visitor.field("invitedBy", &invitedBy)
        try visitor.field("issuer", &issuer, since: 5)
    }

    package var group: GroupID { .cluster }
    package var culprit: Culprit { .command(.command, name: "an invitation") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        if !access.isAdministrator { throw access.refusal("the role 'admin'") }
    }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let all = try transaction.state.rows(InvitationRecord.self).scan(limit: .max)
        let expired = all.filter { $0.expiresAt <= transaction.now }
        guard all.count - expired.count < Self.openLimit else {
            throw Rejection(.invalidState, "\(Self.openLimit) invitations are open. Wait until some have expired")
        }
        for row in expired { try transaction.emit(InvitationRemoved(row.id)) }
        let row = InvitationRecord(
            id: transaction.newKey(),
            secretDigest: secretDigest,
            nodes: nodes,
            expiresAt: transaction.now.later(by: min(max(seconds, 0), Self.longestSeconds) * 1_000),
            invitedBy: invitedBy,
            issuer: issuer
        )
        try transaction.emit(InvitationAdded(row))
        return .made(key: row.id, tenantID: defaultTenantID)
    }
}

/// Uses an invitation, and gives the machine its node id. Only nodes send it.
package struct AdmitNode: CommandKind, FieldCoded {
    package static let number: UInt16 = 4_601
    package static let name = "ADMIT_NODE"
    package static let blank = AdmitNode(secretDigest: "", attemptDigest: "", clusterID: "", highestMember: 0)

    private var secretDigest: String
    private var attemptDigest: String
    private var clusterID: String
    private var highestMember: Int64
    /// Why the present members leave no room for a new machine. Only the holder of a valid token may learn that, and it
    /// does not stop a repetition, whose first attempt has changed the members.
    package var obstacle: String?

    package init(secretDigest: String, attemptDigest: String, clusterID: String, highestMember: Int64) {
        self.secretDigest = secretDigest
        self.attemptDigest = attemptDigest
        self.clusterID = clusterID
        self.highestMember = highestMember
    }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("secretDigest", &secretDigest)
        try visitor.field("attemptDigest", &attemptDigest)
        try visitor.field("clusterId", &clusterID)
        try visitor.field("highestMember", &highestMember)
        try visitor.field("obstacle", &obstacle)
    }

    package var group: GroupID { .cluster }
    package var culprit: Culprit { .command(.command, name: "an admission") }

    package func execute(in transaction: Transaction, as request: RequestID) throws -> Answer? {
        let advice = "Make another with 'thalweg cluster invite'"
        let invitations = try transaction.state.rows(InvitationRecord.self).scan(limit: .max)
        guard let invitation = invitations.first(where: { $0.secretDigest == secretDigest }),
            transaction.now < invitation.expiresAt
        else {
            throw Rejection(.forbidden, "The token has expired, was withdrawn, or is not of this cluster. \(advice)")
        }
        let admissions = try transaction.state.rows(AdmissionRecord.self).scan(limit: .max)
            .filter { $0.clusterID == clusterID }
        let earlier = admissions.filter { $0.attemptDigest == attemptDigest }
        let node = earlier.first?.nodeID ?? max(highestMember, admissions.map(\.nodeID).max() ?? 0) + 1
        if !earlier.contains(where: { $0.invitationKey == invitation.id }) {
            guard admissions.count(where: { $0.invitationKey == invitation.id }) < invitation.nodes else {
                throw Rejection(.forbidden, "The token has admitted all its nodes (\(invitation.nodes)). \(advice)")
            }
            if earlier.isEmpty, let obstacle { throw Rejection(.invalidState, obstacle) }
            let row = AdmissionRecord(
                id: transaction.newKey(),
                invitationKey: invitation.id,
                clusterID: clusterID,
                attemptDigest: attemptDigest,
                nodeID: node
            )
            try transaction.emit(AdmissionAdded(row))
        }
        return .content(Admitted(nodeID: node, invitationKey: invitation.id, invitedBy: invitation.invitedBy))
    }
}

package struct Admitted: AnswerKind, FieldCoded {
    package static let number: UInt16 = 4_600
    package static let blank = Admitted(nodeID: 0, invitationKey: Key(0), invitedBy: "")

    package var nodeID: Int64
    package var invitationKey: Key
    package var invitedBy: String

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("nodeId", &nodeID)
        try visitor.field("invitationKey", &invitationKey)
        try visitor.field("invitedBy", &invitedBy)
    }

    /// A repetition is executed again, and changes nothing.
    package var receipt: Receipt? { nil }
}
