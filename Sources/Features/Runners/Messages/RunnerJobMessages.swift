import Alarms
import HTTPAPI
import Runners

struct JobCheckpointRequest: APIMessage {
    var leaseToken = ""
    var checkpoint: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("jobLeaseToken", &self.leaseToken, .name)
        visitor.optional("checkpoint", &self.checkpoint, .text)
    }
}

struct JobCheckpointAnswer: APIMessage {
    var checkpoint: String?
    var createdAt: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.nullable("checkpoint", &self.checkpoint, .text)
        visitor.field("createdAt", &self.createdAt, .integer)
    }
}

struct JobAlarmRequest: APIMessage {
    var leaseToken = ""
    var name = ""
    var action: String?
    var summary: String?
    var severity: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("jobLeaseToken", &self.leaseToken, .name)
        visitor.field("name", &self.name, .name)
        visitor.optional("action", &self.action, .words(["raise", "clear"]))
        visitor.optional("summary", &self.summary, .text)
        visitor.optional("severity", &self.severity, .words(Severity.allCases.map(\.name)))
    }
}

struct JobAlarmAnswer: APIMessage {
    var id = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("id", &self.id, .text)
    }
}

struct JobForwardingRequest: APIMessage {
    var leaseToken = ""
    var address = ""
    var notes: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("address", &self.address, .name)
        visitor.optional("notes", &self.notes, .text)
        visitor.field("jobLeaseToken", &self.leaseToken, .name)
        visitor.describe("address", "notes", after: "jobLeaseToken")
    }
}

struct JobLockRequest: APIMessage {
    var leaseToken = ""
    var name = ""
    var holder = ""
    var action = "acquire"
    var permits: Int32 = 1
    var timeToLive: Int64?

    var isRelease: Bool { self.action == "release" }

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("jobLeaseToken", &self.leaseToken, .name)
        visitor.field("name", &self.name, .name)
        visitor.defaulted("holder", &self.holder, .text)
        visitor.defaulted("action", &self.action, .words(["acquire", "release"]))
        visitor.describe("holder", after: "action")
        if self.isRelease { return }
        visitor.defaulted("permits", &self.permits, .integer(in: 1...AcquireLock.permitLimit))
        visitor.optional("timeToLive", &self.timeToLive, .integer(from: 1))
    }
}

struct JobLockAnswer: APIMessage {
    var token: Int64?
    var jobAge: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.nullable("token", &self.token, .integer)
        visitor.field("jobAge", &self.jobAge, .integer)
    }
}

struct WorkFileList: APIMessage {
    var items: [ListedWorkFile] = []
    var hasMore = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("items", &self.items, .list(.message))
        visitor.field("hasMore", &self.hasMore, .boolean)
    }
}

struct ListedWorkFile: APIMessage {
    var name = ""
    var size: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("size", &self.size, .integer)
    }
}

struct WholeLogRequest: APIMessage {
    static let positions: ClosedRange<Int64> = 0...(1 << 52)

    var leaseToken = ""
    var offset: Int64 = 0
    var length: Int64 = 0
    var frames = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("jobLeaseToken", &self.leaseToken, .name)
        visitor.field("offset", &self.offset, .integer(in: Self.positions))
        visitor.field("length", &self.length, .integer(in: Self.positions))
        visitor.field("frames", &self.frames, .name)
        visitor.describe("frames", after: "jobLeaseToken")
    }
}

struct LogPartList: APIMessage {
    var list = CountedList<ListedLogPart>()
    var silentNodes: [Int64] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        self.list.fields(&visitor)
        visitor.field("silentNodes", &self.silentNodes, .list(.integer))
    }
}

struct ListedLogPart: APIMessage {
    var name = ""
    var nodeID: Int64 = 0
    var jobKey = ""
    var attempt: Int64 = 0
    var offset: Int64 = 0
    var instanceKey = ""
    var processID = ""
    var elementID = ""
    var tenantID = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.field("jobKey", &self.jobKey, .keyText)
        visitor.field("attempt", &self.attempt, .integer)
        visitor.field("offset", &self.offset, .integer)
        visitor.field("processInstanceKey", &self.instanceKey, .keyText)
        visitor.field("processDefinitionId", &self.processID, .text)
        visitor.field("elementId", &self.elementID, .text)
        visitor.field("tenantId", &self.tenantID, .text)
        visitor.describe("processDefinitionId", "elementId", "tenantId", after: "name")
        visitor.describe("jobKey", after: "offset")
    }
}
