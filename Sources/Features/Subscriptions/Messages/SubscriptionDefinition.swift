import HTTPAPI
import JSON
import OutboundHTTP
import Subscriptions

struct SubscriptionDefinition: APIMessage {
    var source: String?
    var subject: String?
    var filter: String?
    var from: String?
    var lagAlarm: String?
    var owner: String?
    var types: [String]?
    var webhook: WebhookDefinition?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("source", &self.source, .name)
        visitor.optional("subject", &self.subject, .name)
        visitor.optional("filter", &self.filter, .name)
        visitor.optional("from", &self.from, .name)
        visitor.optional("lagAlarm", &self.lagAlarm, .name)
        visitor.optional("owner", &self.owner, .name)
        visitor.optional("types", &self.types, .list(.name, limit: EventFilter.typeLimit))
        visitor.optional("webhook", &self.webhook, .message)
        visitor.describe("source", "subject", "filter", "from", "lagAlarm", "owner", after: "types")
    }
}

struct WebhookDefinition: APIMessage {
    static let clientErrorActions = ["RETRY", "DEAD_LETTER"]

    var url = ""
    var secret: String?
    var retryDelay: String?
    var timeout: String?
    var concurrency: Int64?
    var maxAttempts: Int64?
    /// Sorted by name; nil if there are none.
    var headers: JSONValue?
    var onClientError: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("url", &self.url, .name)
        visitor.optional("secret", &self.secret, .name)
        visitor.optional("retryDelay", &self.retryDelay, .name)
        visitor.optional("timeout", &self.timeout, .name)
        visitor.optional("concurrency", &self.concurrency, .integer(in: 1...64))
        visitor.optional("maxAttempts", &self.maxAttempts, .integer(in: 1...10_000))
        visitor.optional("headers", &self.headers, .variables.checked(by: Self.checkedHeaders))
        visitor.optional("onClientError", &self.onClientError, .words(Self.clientErrorActions))
    }

    private static func checkedHeaders(_ webhook: RequestObject, _ member: String) throws -> JSONValue? {
        let given = try webhook.namedValues(member, isRequired: false).sorted { $0.name < $1.name }
        guard given.count <= WebhookHeaders.limit else {
            throw Problem.invalid("A webhook can have \(WebhookHeaders.limit) headers of its own")
        }
        var object = JSONObject()
        for (name, json) in given {
            guard let value = (try? JSONParser.parse(json))?.stringValue else {
                throw Problem.invalid("The value of the header \(Problem.quoted(name)) must be a text")
            }
            do { try WebhookHeaders.check(name, value) } catch { throw Problem.invalid(error.reason) }
            object.set(name, .string(value))
        }
        return given.isEmpty ? nil : .object(object)
    }
}

struct SavedSubscription: APIMessage {
    var name = ""
    var result = ""
    var secret: String?
    var warnings: [String]?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("result", &self.result, .words(["CREATED", "CHANGED", "UNCHANGED"]))
        visitor.optional("secret", &self.secret, .text)
        visitor.optional("warnings", &self.warnings, .list(.text))
    }
}
