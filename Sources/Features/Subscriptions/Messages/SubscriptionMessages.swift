import HTTPAPI
import JSON

struct ListedSubscription: APIMessage {
    var name = ""
    var tenantID = ""
    var state = ""
    var delivery = ""
    var lagSeconds: Int64?
    var deadLetters: Int64 = 0
    var failure: String?
    var types: [String] = []
    var source: String?
    var subject: String?
    var filter: String?
    var lagAlarm = ""
    var owner: String?
    var webhook: ListedWebhook?
    var creationDate = ""
    var cursor: String?
    var gaps: [JSONValue] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("tenantId", &self.tenantID, .text)
        visitor.field("state", &self.state, .words(["ACTIVE", "PAUSED", "EXPIRED"]))
        visitor.field("delivery", &self.delivery, .words(["PULL", "WEBHOOK", "TRIGGER"]))
        visitor.nullable("lagSeconds", &self.lagSeconds, .integer)
        visitor.field("deadLetters", &self.deadLetters, .integer)
        visitor.nullable("failure", &self.failure, .text)
        visitor.field("types", &self.types, .list(.text))
        visitor.nullable("source", &self.source, .text)
        visitor.nullable("subject", &self.subject, .text)
        visitor.nullable("filter", &self.filter, .text)
        visitor.field("lagAlarm", &self.lagAlarm, .text)
        visitor.nullable("owner", &self.owner, .text)
        visitor.nullable("webhook", &self.webhook, .message)
        visitor.field("creationDate", &self.creationDate, .dateText)
        visitor.nullable("cursor", &self.cursor, .text)
        visitor.field("gaps", &self.gaps, .list(.variables))
        visitor.describe("lagAlarm", "types", "source", "subject", "filter", "owner", "failure", after: "tenantId")
        visitor.describe("cursor", "delivery", "state", "webhook", "gaps", after: "failure")
    }
}

struct ListedWebhook: APIMessage {
    var url = ""
    var concurrency: Int64 = 0
    var maxAttempts: Int64 = 0
    var retryDelay = ""
    var timeout = ""
    var headers = JSONValue.null
    var onClientError = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("url", &self.url, .text)
        visitor.field("concurrency", &self.concurrency, .integer)
        visitor.field("maxAttempts", &self.maxAttempts, .integer)
        visitor.field("retryDelay", &self.retryDelay, .text)
        visitor.field("timeout", &self.timeout, .text)
        visitor.field("headers", &self.headers, .variables)
        visitor.field("onClientError", &self.onClientError, .words(WebhookDefinition.clientErrorActions))
        visitor.describe("retryDelay", "timeout", after: "url")
    }
}

struct SubscriptionPage: APIMessage {
    var list = CountedList<ListedSubscription>()
    var next: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        self.list.fields(&visitor)
        visitor.nullable("next", &self.next, .text)
    }
}

struct SubscriptionSeekRequest: APIMessage {
    var to = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("to", &self.to, .name)
    }
}

struct EventSkipRequest: APIMessage {
    var eventID: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("eventId", &self.eventID, .name)
    }
}

struct EventSkipResult: APIMessage {
    var eventID = ""

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("eventId", &self.eventID, .text)
    }
}

struct ListedDeadLetter: APIMessage {
    var key = ""
    var eventID = ""
    var source = ""
    var type = ""
    var subject: String?
    var eventDate = ""
    var failure = ""
    var attempts: Int64 = 0
    var failureDate = ""
    var isQueued = false

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("deadLetterKey", &self.key, .keyText)
        visitor.field("eventId", &self.eventID, .text)
        visitor.field("source", &self.source, .text)
        visitor.field("type", &self.type, .text)
        visitor.nullable("subject", &self.subject, .text)
        visitor.field("eventDate", &self.eventDate, .dateText)
        visitor.field("failure", &self.failure, .text)
        visitor.field("attempts", &self.attempts, .integer)
        visitor.field("failureDate", &self.failureDate, .dateText)
        visitor.field("isQueued", &self.isQueued, .boolean)
        visitor.describe("failure", "subject", "attempts", after: "type")
    }
}

struct DeadLetterChoice: APIMessage {
    var key: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("deadLetterKey", &self.key, .keyText)
    }
}

struct DeadLetterCount: APIMessage {
    var count: Int64 = 0

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("count", &self.count, .integer)
    }
}
