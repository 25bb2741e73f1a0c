import HTTPAPI

struct ProcessInsight: APIMessage {
    var definitionKey = ""
    var processID = ""
    var tenantID = ""
    var isTruncated = false
    var completed = 0
    var terminated = 0
    var duration: DurationSummary?
    var intervalLength: Int64 = 0
    var intervals: [InsightInterval] = []
    var analyzed = 0
    var bottleneck: String?
    var elements: [InsightElement] = []
    var pathCount = 0
    var paths: [InsightPath] = []
    var accuracy: AccuracySummary?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("processDefinitionKey", &self.definitionKey, .keyText)
        visitor.field("processDefinitionId", &self.processID, .text)
        visitor.field("tenantId", &self.tenantID, .text)
        visitor.field("isTruncated", &self.isTruncated, .boolean)
        visitor.field("completed", &self.completed, .integer)
        visitor.field("terminated", &self.terminated, .integer)
        visitor.nullable("duration", &self.duration, .message)
        visitor.field("intervalLength", &self.intervalLength, .integer)
        visitor.field("intervals", &self.intervals, .list(.message))
        visitor.field("analyzed", &self.analyzed, .integer)
        visitor.nullable("bottleneck", &self.bottleneck, .text)
        visitor.field("elements", &self.elements, .list(.message))
        visitor.field("pathCount", &self.pathCount, .integer)
        visitor.field("paths", &self.paths, .list(.message))
        visitor.nullable("forecastAccuracy", &self.accuracy, .message)
        visitor.describe("completed", "terminated", "analyzed", "intervalLength", "pathCount", after: "tenantId")
    }
}

struct InsightInterval: APIMessage {
    var start: Int64 = 0
    var completed = 0
    var terminated = 0
    var duration: DurationSummary?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("start", &self.start, .date)
        visitor.field("completed", &self.completed, .integer)
        visitor.field("terminated", &self.terminated, .integer)
        visitor.nullable("duration", &self.duration, .message)
    }
}

struct InsightElement: APIMessage {
    var id = ""
    var name = ""
    var waiting = DurationSummary()

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("elementId", &self.id, .text)
        visitor.field("elementName", &self.name, .text)
        visitor.field("waiting", &self.waiting, .message)
    }
}

struct InsightPath: APIMessage {
    var ids: [String] = []
    var names: [String] = []
    var repeatedIDs: [String] = []
    var duration = DurationSummary()

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("elementIds", &self.ids, .list(.text))
        visitor.field("elementNames", &self.names, .list(.text))
        visitor.field("repeatedElementIds", &self.repeatedIDs, .list(.text))
        visitor.field("duration", &self.duration, .message)
    }
}

/// In milliseconds.
struct DurationSummary: APIMessage {
    static let schemaName = "Durations"

    var count = 0
    var total: Int64 = 0
    var mean: Int64 = 0
    var p50: Int64 = 0
    var p90: Int64 = 0
    var p99: Int64 = 0
    var max: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("count", &self.count, .integer)
        visitor.field("total", &self.total, .integer)
        visitor.field("mean", &self.mean, .integer)
        visitor.field("p50", &self.p50, .integer)
        visitor.field("p90", &self.p90, .integer)
        visitor.field("p99", &self.p99, .integer)
        visitor.field("max", &self.max, .integer)
    }
}
