import HTTPAPI
import ProcessEngine

/// A limit, and how much of it is used.
struct ListedJobLimit: APIMessage {
    var kind = JobLimitRecord.Kind.connection
    var name = ""
    var tenantID = ""
    var concurrency: Int64?
    var rate: String?
    var running: Int64 = 0
    var waiting: Int64 = 0
    var recentStarts: Int64 = 0
    var reached: String?

    var isOfJobType: Bool { self.kind == .jobType }

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("kind", &self.kind, .word)
        visitor.field("name", &self.name, .text)
        visitor.field("tenantId", &self.tenantID, .text)
        visitor.nullable("concurrency", &self.concurrency, .integer)
        visitor.nullable("rate", &self.rate, .text)
        visitor.field("running", &self.running, .integer)
        visitor.field("waiting", &self.waiting, .integer)
        visitor.field("recentStarts", &self.recentStarts, .integer)
        visitor.nullable("reached", &self.reached, .text)
        visitor.describe("reached", after: "rate")
    }
}

struct JobLimitSettings: APIMessage {
    var concurrency: Int64?
    var rate: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("concurrency", &self.concurrency, .integer(in: JobRate.counts))
        visitor.optional("rate", &self.rate, .name)
    }
}
