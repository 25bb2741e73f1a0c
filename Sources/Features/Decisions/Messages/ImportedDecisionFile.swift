import HTTPAPI

/// A DMN file that another one imports. Its content is in Base64.
struct ImportedDecisionFile: APIMessage {
    var name = ""
    var content = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("resourceName", &self.name, .text)
        visitor.field("content", &self.content, .text)
    }
}
