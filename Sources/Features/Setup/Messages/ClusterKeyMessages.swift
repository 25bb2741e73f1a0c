import HTTPAPI

/// Which keys a recovery kit holds.
struct KitConfirmation: APIMessage {
    var keyIDs: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("keyIds", &self.keyIDs, .list(.text).checked(by: Self.ids))
    }

    private static func ids(in body: RequestObject, _ name: String) throws -> [String]? {
        guard let ids = try body.strings(name, limit: 256), ids.allSatisfy({ $0.utf8.count <= 64 }) else {
            throw Problem.invalid("'\(name)' must list the ids of the kit's keys")
        }
        return ids
    }
}

struct AuthorityReplacementRequest: APIMessage {
    var areClientsReady = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.defaulted("clientsReady", &self.areClientsReady, .boolean)
    }
}

struct AuthorityReplacement: APIMessage {
    var isReplaced = false
    var certificates = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("isReplaced", &self.isReplaced, .boolean)
        visitor.field("certificates", &self.certificates, .text)
    }
}
