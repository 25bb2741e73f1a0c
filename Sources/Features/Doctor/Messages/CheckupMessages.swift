import HTTPAPI

struct CheckupResult: APIMessage {
    var time: Int64 = 0
    var findings: [Diagnosis] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("time", &self.time, .integer)
        visitor.field("findings", &self.findings, .list(.message))
    }
}

struct ProductionGaps: APIMessage {
    var missing: [Diagnosis] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("missing", &self.missing, .list(.message))
    }
}
