package import HTTPAPI

package struct RotatedSecretsKey: APIMessage {
    package var keyID = ""
    package var isGenerated = false
    package var reencrypted: Int64 = 0
    package var unreadable: [String] = []

    package init() {}

    package mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("keyId", &self.keyID, .text)
        visitor.field("isGenerated", &self.isGenerated, .boolean)
        visitor.field("reencrypted", &self.reencrypted, .integer)
        visitor.field("unreadable", &self.unreadable, .list(.text))
    }
}
