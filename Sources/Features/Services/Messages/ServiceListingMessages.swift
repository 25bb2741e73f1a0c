import HTTPAPI
import JSON

struct ServiceListingRequest: APIMessage {
    var service: String?
    var prefix: String?
    var after: String?
    var limit: Int64?
    var tenantID: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.optional("service", &self.service, .text)
        visitor.optional("prefix", &self.prefix, .text)
        visitor.optional("after", &self.after, .text)
        visitor.optional("limit", &self.limit, .integer(in: 1...1_000))
        visitor.optional("tenantId", &self.tenantID, .tenant)
    }
}

/// The engine writes it, for `ListServices`.
struct ServiceListing: APIMessage {
    var items: [ListedService] = []
    var next: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("items", &self.items, .list(.message))
        visitor.nullable("next", &self.next, .text)
    }
}

struct ListedService: APIMessage {
    var description = ""
    var service = ""
    var version: Int64 = 0
    var resourceKey = ""
    var summary: String?
    var pools: [String] = []
    var inputs: [ListedServicePort] = []
    var outputs: [ListedServicePort] = []
    var providers: [ListedProvider] = []

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("description", &self.description, .text)
        visitor.field("service", &self.service, .text)
        visitor.field("version", &self.version, .integer)
        visitor.field("resourceKey", &self.resourceKey, .keyText)
        visitor.nullable("summary", &self.summary, .text)
        visitor.field("pools", &self.pools, .list(.text))
        visitor.field("inputs", &self.inputs, .list(.message))
        visitor.field("outputs", &self.outputs, .list(.message))
        visitor.field("providers", &self.providers, .list(.message))
    }
}

struct ListedServicePort: APIMessage {
    var name = ""
    var type = ""
    var isRequired = false
    var schema: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("type", &self.type, .text)
        visitor.field("required", &self.isRequired, .boolean)
        visitor.nullable("schema", &self.schema, .text)
    }
}

struct ListedProvider: APIMessage {
    var name = ""
    var target = ""
    var protocolName = ""
    var priority: Int64 = 0
    var price = JSONValue.null
    var isHealthy = true
    var billing = JSONValue.null
    var attributes = JSONValue.null
    var healthURL: String?
    var healthNote: String?

    mutating func fields(_ visitor: inout MessageVisitor) {
        visitor.field("name", &self.name, .text)
        visitor.field("target", &self.target, .text)
        visitor.field("protocol", &self.protocolName, .words(["job", "http", "process"]))
        visitor.field("priority", &self.priority, .integer)
        visitor.field("price", &self.price, .json())
        visitor.field("healthy", &self.isHealthy, .boolean)
        visitor.field("billing", &self.billing, .variables)
        visitor.field("attributes", &self.attributes, .variables)
        visitor.nullable("healthUrl", &self.healthURL, .text)
        visitor.nullable("healthNote", &self.healthNote, .text)
    }
}
