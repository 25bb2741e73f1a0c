import HTTPAPI

struct RevealedVariable: APIMessage {
    var name = ""
    /// JSON in a text, as searches have it.
    var value = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("value", &self.value, .text)
    }
}
