import Gateway
import HTTPAPI
import JSON

struct ResourceFigures: APIMessage {
    var startedAt: Int64 = 0
    var certificatesExpireAt: Int64?
    var diskAvailableBytes: Int64?
    var diskTotalBytes: Int64?
    var memoryResidentBytes: Int64?
    var memoryLimitBytes: Int64?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("startedAt", &self.startedAt, .date)
        visitor.nullable("certificatesExpireAt", &self.certificatesExpireAt, .date)
        visitor.nullable("diskAvailableBytes", &self.diskAvailableBytes, .integer)
        visitor.nullable("diskTotalBytes", &self.diskTotalBytes, .integer)
        visitor.nullable("memoryResidentBytes", &self.memoryResidentBytes, .integer)
        visitor.nullable("memoryLimitBytes", &self.memoryLimitBytes, .integer)
    }
}

struct InspectedNode: APIMessage {
    var nodeID: UInt64 = 0
    var figures = ResourceFigures()

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .integer)
        self.figures.fields(&visitor)
    }
}

struct NodeLogItem: APIMessage {
    var number = 0
    var level = ""
    var text = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("number", &self.number, .integer)
        visitor.field("level", &self.level, .text)
        visitor.field("text", &self.text, .text)
    }
}

/// The figures of the last hours.
struct FigureCharts: APIMessage {
    var startsAt: Int64 = 0
    var endsAt: Int64 = 0
    var intervalSeconds = 0
    var commandsPerSecond: [JSONValue] = []
    var responseMilliseconds: [JSONValue] = []
    var openIncidents: [JSONValue] = []
    var nodes: [MemberCharts] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("startsAt", &self.startsAt, .date)
        visitor.field("endsAt", &self.endsAt, .date)
        visitor.field("intervalSeconds", &self.intervalSeconds, .integer)
        visitor.field("commandsPerSecond", &self.commandsPerSecond, .series)
        visitor.field("responseMilliseconds", &self.responseMilliseconds, .series)
        visitor.field("openIncidents", &self.openIncidents, .series)
        visitor.field("nodes", &self.nodes, .list(.message))
    }
}

struct MemberCharts: APIMessage {
    var nodeID: UInt64 = 0
    var host: String?
    var version: String?
    var lastContactAt: Int64?
    var figures: ResourceFigures?
    var commandsPerSecond: [JSONValue] = []
    var lag: [JSONValue] = []
    var memoryResidentBytes: [JSONValue] = []
    var diskAvailableBytes: [JSONValue] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("nodeId", &self.nodeID, .integer)
        visitor.nullable("host", &self.host, .text)
        visitor.nullable("version", &self.version, .text)
        visitor.nullable("lastContactAt", &self.lastContactAt, .date)
        visitor.optional("figures", &self.figures, .message)
        visitor.field("commandsPerSecond", &self.commandsPerSecond, .series)
        visitor.field("lag", &self.lag, .series)
        visitor.field("memoryResidentBytes", &self.memoryResidentBytes, .series)
        visitor.field("diskAvailableBytes", &self.diskAvailableBytes, .series)
    }
}

extension ResourceFigures {
    init(_ resources: NodeResources) {
        self.init(
            startedAt: resources.startTime,
            certificatesExpireAt: resources.certificateExpiry,
            diskAvailableBytes: resources.diskAvailableBytes,
            diskTotalBytes: resources.diskTotalBytes,
            memoryResidentBytes: resources.memoryResidentBytes,
            memoryLimitBytes: resources.memoryLimitBytes
        )
    }
}

extension MemberForm where Value == [JSONValue] {
    /// A number or null for each interval.
    fileprivate static var series: Self {
        Self.list(.json(Shape.plain(JSONValue(members: ["type": .string("number")])).orNull))
    }
}
