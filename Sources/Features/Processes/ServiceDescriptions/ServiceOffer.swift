package import JSON

/// One provider of a service, with all that is needed to call it.
package struct ServiceOffer: Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case job, http, process
    }

    package var description: String
    /// Nil if a broker made the offer.
    package var version: Int32?
    package var provider: String
    package var kind = Kind.job
    /// The job type, the URL or the process id.
    package var target = ""
    /// Further arguments of the HTTP job.
    package var request = JSONObject()
    /// The label of the runners that send the request.
    package var runner: String?
    package var inputs: [ServicePort] = []
    package var outputs: [ServicePort] = []
    package var priority: Int64 = 0
    package var price: JSONNumber?
    package var billing = JSONObject()
    package var isHealthy = true
    package var probe: HealthProbe?
    /// What rules may ask about.
    package var attributes = JSONObject()
    /// The one that came with a broker's offer.
    package var mapping: ServiceMapping?

    /// What rules see of every provider, so no attribute may have these names.
    package static let ownNames = ["rank", "provider", "description", "priority", "price"]

    package init(description: String, provider: String) {
        self.description = description
        self.provider = provider
    }

    /// Unique among the offers of a service.
    package var id: String { "\(description)/\(provider)" }

    /// - Parameter name: that of the provider, or its `id`.
    package func isNamed(_ name: String) -> Bool { provider == name || id == name }

    /// Reads what files and brokers write in the same way.
    mutating func readTerms(_ part: DocumentPart) throws {
        priority = try part["priority"]?.integer() ?? 0
        billing = try part["billing"]?.object() ?? JSONObject()
        price = try (part["price"] ?? part["billing"]?["amount"])?.number()
        if let price, billing["amount"] == nil { billing.set("amount", .number(price)) }
        guard let given = part["attributes"] else { return }
        attributes = try given.object()
        if let name = attributes.keys.first(where: Self.ownNames.contains) {
            throw given.fault("a name of your own", got: "'\(name)'", advice: "Rules use it for the provider itself")
        }
    }

    mutating func setTarget(_ text: String, kind: Kind, at part: DocumentPart) throws {
        // Otherwise a broker could have runners execute commands.
        if kind == .job, text.hasPrefix("thalweg:") {
            throw part.fault(
                "the job type of a worker",
                advice: "Put a built-in job into a bundle, and name its process"
            )
        }
        if kind == .http, request["connection"] == nil, !["http://", "https://"].contains(where: text.hasPrefix) {
            throw part.fault("a URL that begins with http:// or https://")
        }
        (self.kind, target) = (kind, text)
    }

    /// The order without a rule: the highest priority, then the lowest price, then by name.
    package static func ranked(_ offers: [ServiceOffer]) -> [ServiceOffer] {
        let prices = offers.map { $0.price?.double ?? .infinity }
        let places = offers.indices.sorted { left, right in
            if offers[left].priority != offers[right].priority { return offers[left].priority > offers[right].priority }
            if prices[left] != prices[right] { return prices[left] < prices[right] }
            return (offers[left].provider, offers[left].description)
                < (offers[right].provider, offers[right].description)
        }
        return places.map { offers[$0] }
    }

    /// What lists of candidates show.
    package var summary: JSONObject {
        var object = JSONObject()
        object.set("provider", .string(provider))
        object.set("description", .string(description))
        object.set("priority", .int(priority))
        object.set("price", price.map { .number($0) } ?? .null)
        return object
    }
}
