import HTTPAPI

/// An alarm as the API lists it and as channels send it.
struct ListedAlarm: APIMessage {
    var id = ""
    var kind = ""
    var source = ""
    var severity = ""
    var state = ""
    var summary = ""
    var nextStep = ""
    var runbook = ""
    var isPresent = true
    var count: Int64 = 0
    var isWithoutQuorum = false
    var inhibitedBy: String?
    var firstSeen: String?
    var lastSeen: String?
    var acknowledgedAt: String?
    var clearedAt: String?
    var notified: [String] = []
    var isDrill = false

    var isCleared: Bool { self.state == "cleared" }

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("id", &self.id, .text)
        visitor.field("kind", &self.kind, .text)
        visitor.field("source", &self.source, .text)
        visitor.field("severity", &self.severity, .text)
        visitor.field("state", &self.state, .text)
        visitor.field("summary", &self.summary, .text)
        visitor.field("nextStep", &self.nextStep, .text)
        visitor.field("runbook", &self.runbook, .text)
        visitor.field("present", &self.isPresent, .boolean)
        visitor.field("count", &self.count, .integer)
        visitor.field("noQuorum", &self.isWithoutQuorum, .boolean)
        visitor.nullable("inhibitedBy", &self.inhibitedBy, .text)
        visitor.nullable("firstSeen", &self.firstSeen, .dateText)
        visitor.nullable("lastSeen", &self.lastSeen, .dateText)
        visitor.nullable("acknowledgedAt", &self.acknowledgedAt, .dateText)
        visitor.nullable("clearedAt", &self.clearedAt, .dateText)
        visitor.field("notified", &self.notified, .list(.text))
        visitor.field("drill", &self.isDrill, .boolean)
        visitor.describe("noQuorum", "drill", after: "present")
    }
}

struct ListedSilence: APIMessage {
    var match = ""
    var startsAt = ""
    var endsAt = ""
    var comment = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("match", &self.match, .text)
        visitor.field("startsAt", &self.startsAt, .dateText)
        visitor.field("endsAt", &self.endsAt, .dateText)
        visitor.field("comment", &self.comment, .text)
        visitor.describe("comment", after: "match")
    }
}

struct AlarmsAndSilences: APIMessage {
    var items: [ListedAlarm] = []
    var silences: [ListedSilence] = []
    var channels: [String] = []
    var isWithoutQuorum = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("items", &self.items, .list(.message))
        visitor.field("silences", &self.silences, .list(.message))
        visitor.field("channels", &self.channels, .list(.text))
        visitor.field("noQuorum", &self.isWithoutQuorum, .boolean)
    }
}

struct AlarmHistoryLine: APIMessage {
    var sequence: Int64 = 0
    var time = ""
    var event = ""
    var subject = ""
    var text = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("sequence", &self.sequence, .integer)
        visitor.field("time", &self.time, .dateText)
        visitor.field("event", &self.event, .text)
        visitor.field("subject", &self.subject, .text)
        visitor.field("text", &self.text, .text)
    }
}

struct AlarmAcknowledgement: APIMessage {
    var id = ""
    var comment = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("id", &self.id, .name)
        visitor.defaulted("comment", &self.comment, .text)
    }
}

struct SilenceRequest: APIMessage {
    private static let longestSeconds: Int64 = 365 * 86_400

    var match = ""
    var seconds: Int64 = 0
    var startsAt: String?
    var comment = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("match", &self.match, .name)
        visitor.field("seconds", &self.seconds, .integer(in: 1...Self.longestSeconds))
        visitor.optional("startsAt", &self.startsAt, .dateText)
        visitor.defaulted("comment", &self.comment, .text)
        visitor.describe("startsAt", after: "match")
    }
}

struct UnsilenceRequest: APIMessage {
    var match = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("match", &self.match, .name)
    }
}

struct ChannelTestRequest: APIMessage {
    var channel = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("channel", &self.channel, .name)
    }
}
