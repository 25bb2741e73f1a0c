import HTTPAPI

struct RunnerHeartbeatRequest: APIMessage {
    var token = ""
    var name = ""
    var settings = Array("{}".utf8)
    var isEnding = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("token", &self.token, .name)
        visitor.field("name", &self.name, .name)
        visitor.defaulted("settings", &self.settings, .raw(.variables))
        visitor.defaulted("isEnding", &self.isEnding, .boolean)
    }
}

struct RunnerHeartbeatAnswer: APIMessage {
    var isPaused = false
    var restartKey: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("isPaused", &self.isPaused, .boolean)
        visitor.optional("restartKey", &self.restartKey, .text)
    }
}

struct RunnerProfileRequest: APIMessage {
    var profile: [UInt8] = []
    var tenantID: String?
    var isEnding = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("profile", &self.profile, .raw(.variables))
        visitor.optional("tenantId", &self.tenantID, .tenant)
        visitor.defaulted("isEnding", &self.isEnding, .boolean)
    }
}

struct RunnerHomeRequest: APIMessage {
    var folder: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("folder", &self.folder, .name)
    }
}

struct ListedDiskStamp: APIMessage {
    var stamp = ""
    var isRunning = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("stamp", &self.stamp, .text)
        visitor.field("isRunning", &self.isRunning, .boolean)
    }
}

struct BacklogReport: APIMessage {
    var counts = BacklogCounts()
    var items: [ListedBacklog] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        self.counts.fields(&visitor)
        visitor.field("items", &self.items, .list(.message))
    }
}

struct ListedBacklog: APIMessage {
    var type = ""
    var label = ""
    var counts = BacklogCounts()

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("type", &self.type, .text)
        visitor.field("label", &self.label, .text)
        self.counts.fields(&visitor)
    }
}

struct BacklogCounts: APIMessage {
    var total: Int64 = 0
    var waiting: Int64 = 0
    var running: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("total", &self.total, .integer)
        visitor.field("waiting", &self.waiting, .integer)
        visitor.field("running", &self.running, .integer)
    }
}

struct ConnectionTestResult: APIMessage {
    var works = false
    var detail = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("works", &self.works, .boolean)
        visitor.field("detail", &self.detail, .text)
    }
}
