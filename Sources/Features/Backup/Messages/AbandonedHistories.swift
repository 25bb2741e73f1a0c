import HTTPAPI

struct AbandonedHistories: APIMessage {
    var abandoned: [String] = []
    var failures: [String] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("abandoned", &self.abandoned, .list(.text))
        visitor.field("failures", &self.failures, .list(.text))
    }
}
