import HTTPAPI
import Invitations
import Node

struct InvitationRequest: APIMessage {
    var nodes: Int?
    var expiresInSeconds: Int64?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("nodes", &self.nodes, .integer(in: 1...Int(Invite.nodeLimit)))
        visitor.optional("expiresInSeconds", &self.expiresInSeconds, .integer(in: 1...Invite.longestSeconds))
    }
}

struct IssuedInvitation: APIMessage {
    var token = ""
    var invitationKey = ""
    var nodes = 0
    var expiresInSeconds: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("token", &self.token, .text)
        visitor.field("invitationKey", &self.invitationKey, .keyText)
        visitor.field("nodes", &self.nodes, .integer)
        visitor.field("expiresInSeconds", &self.expiresInSeconds, .integer)
    }
}

struct ListedInvitation: APIMessage {
    var invitationKey = ""
    var invitedBy = ""
    var nodesLeft = 0
    var expiresAt = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("invitationKey", &self.invitationKey, .keyText)
        visitor.field("invitedBy", &self.invitedBy, .text)
        visitor.field("nodesLeft", &self.nodesLeft, .integer)
        visitor.field("expiresAt", &self.expiresAt, .dateText)
    }
}

struct AdmissionRequest: APIMessage {
    var secret = ""
    var attempt = ""
    var address = ""
    var replaces: [String] = []
    var isStandby = false
    var hasRunner = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("secret", &self.secret, .name)
        visitor.field("attempt", &self.attempt, .name)
        visitor.field("address", &self.address, .name)
        visitor.defaulted("replaces", &self.replaces, .list(.text, limit: ClusterSettings.memberLimit))
        visitor.defaulted("isStandby", &self.isStandby, .boolean)
        visitor.defaulted("hasRunner", &self.hasRunner, .boolean)
    }
}
