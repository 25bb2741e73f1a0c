package import Basics
package import Records
package import StateMachine

extension Module {
    /// Who may join the cluster, and who has. Both are in group 0.
    package static let invitations = Module(
        "invitations",
        eventNumbers: 4_600...4_609,
        records: [InvitationRecord.self, AdmissionRecord.self],
        events: [InvitationAdded.self, InvitationRemoved.self, AdmissionAdded.self],
        commands: [Invite.self, AdmitNode.self, ListInvitations.self, WithdrawInvitation.self],
        answers: [Admitted.self, OpenInvitations.self],
        // The keyring's offered backup keys.
        featureLevel: 6
    )
}

package struct InvitationRecord: Record, Hashable {
    package static let table = Table(number: 460, name: "invitation", key: ["invitationKey"], since: 4)
    package static let blank = InvitationRecord()

    package var id = Key(0)
    /// Of the token's secret and the cluster's id, so that a restored cluster honours no invitation of the old one.
    package var secretDigest = ""
    package var nodes: Int32 = 0
    package var expiresAt: GroupTime = 0
    package var invitedBy = ""
    /// The login that it was made with, which must still be an administrator's. Nodes check that.
    package var issuer: String?

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("invitationKey", &id)
        try visitor.field("secretDigest", &secretDigest)
        try visitor.field("nodes", &nodes)
        try visitor.field("expiresAt", &expiresAt)
        try visitor.field("invitedBy", &invitedBy)
        try visitor.field("issuer", &issuer, since: 5)
    }
}

/// One use of an invitation. It is never deleted, so no node id is given twice.
struct AdmissionRecord: Record, Hashable {
    static let table = Table(number: 461, name: "admission", key: ["admissionKey"], since: 4)
    static let blank = AdmissionRecord()

    var id = Key(0)
    var invitationKey = Key(0)
    var clusterID = ""
    /// Recognises the machine when it repeats an interrupted set-up.
    var attemptDigest = ""
    var nodeID: Int64 = 0

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("admissionKey", &id)
        try visitor.field("invitationKey", &invitationKey)
        try visitor.field("clusterId", &clusterID)
        try visitor.field("attemptDigest", &attemptDigest)
        try visitor.field("nodeId", &nodeID)
    }
}

struct InvitationAdded: InsertsRow {
    static let number: UInt64 = 4_600
    var row: InvitationRecord

    init(_ row: InvitationRecord) { self.row = row }
}

struct InvitationRemoved: RemovesRow {
    typealias Row = InvitationRecord
    static let number: UInt64 = 4_601
    var key: Key

    init(_ key: Key) { self.key = key }
}

struct AdmissionAdded: InsertsRow {
    static let number: UInt64 = 4_602
    var row: AdmissionRecord

    init(_ row: AdmissionRecord) { self.row = row }
}
