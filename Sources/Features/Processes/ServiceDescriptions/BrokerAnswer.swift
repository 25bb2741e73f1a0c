package import JSON
import XMLReading

/// What a replacement broker returns: a list of services, or the same as an XML document.
package enum BrokerAnswer {
    package static let byteLimit = 256 << 10
    private static let offerLimit = 100

    /// - Parameter service: the description of offers that name none.
    /// - Throws: `ServiceFault`.
    package static func offers(in answer: JSONValue, service: String) throws -> [ServiceOffer] {
        let list = DocumentPart(try answer.stringValue.map(json(ofXML:)) ?? answer, path: "services")
        var ids: Set<String> = []
        let offers = try list.items(limit: offerLimit).map { part in
            let offer = try offer(part, service: service)
            guard ids.insert(offer.id).inserted else {
                throw part.fault("each provider once", got: "'\(offer.provider)' again")
            }
            return offer
        }
        return ServiceOffer.ranked(offers)
    }

    /// Other members are ignored, since a broker may serve other systems too.
    private static func offer(_ part: DocumentPart, service: String) throws -> ServiceOffer {
        let address = try part.required("uri")
        var target = try address.text()
        var offer = ServiceOffer(
            description: try part["description"]?.name() ?? service,
            provider: try part["provider"]?.name() ?? String(target.prefix(256))
        )
        var kind: ServiceOffer.Kind = target.hasPrefix("http://") || target.hasPrefix("https://") ? .http : .job
        if let scheme = [ServiceOffer.Kind.job, .process].first(where: { target.hasPrefix($0.rawValue + ":") }) {
            (kind, target) = (scheme, String(target.dropFirst(scheme.rawValue.count + 1)))
        }
        if let given = part["protocol"] {
            guard let named = ServiceOffer.Kind(rawValue: try given.name()) else {
                throw given.fault("'job', 'http' or 'process'")
            }
            kind = named
        }
        guard !target.isEmpty else { throw address.fault("a job type or process id") }
        try offer.setTarget(target, kind: kind, at: address)
        try offer.readTerms(part)
        offer.inputs = try ServicePort.all(in: part["inputs"], areRequired: true)
        offer.outputs = try ServicePort.all(in: part["outputs"], areRequired: false)
        offer.mapping = try part["mapping"].map { try ServiceMapping(pairs: $0) }
        return offer
    }

    private static func json(ofXML text: String) throws -> JSONValue {
        var format = XMLFormat(name: "broker", root: "brokerResult", rootNamespaces: ["", "urn:thalweg:bpmn:1"])
        format.fileBytes = byteLimit
        format.depth = 16
        format.nestingAdvice = "Return a flat list of services."
        let document: XMLDocument
        do {
            document = try XMLReader.read(Array(text.utf8), format: format)
        } catch {
            throw ServiceFault("Line \(error.position.line) of the XML in 'services': \(error.message)")
        }
        func list(_ name: String, in parent: Int) -> JSONValue {
            .array(document.children(of: parent, name).map { .object(attributes(of: document[$0])) })
        }
        let services = document.children(of: 0, "service").map { element -> JSONValue in
            var service = attributes(of: document[element])
            service.set("inputs", list("input", in: element))
            service.set("outputs", list("output", in: element))
            for name in ["billing", "attributes"] {
                if let child = document.child(of: element, name) {
                    service.set(name, .object(attributes(of: document[child])))
                }
            }
            if let mapping = document.child(of: element, "mapping") {
                service.set("mapping", list("pair", in: mapping))
            }
            return .object(service)
        }
        return .array(services)
    }

    private static func attributes(of element: XMLDocument.Element) -> JSONObject {
        var object = JSONObject()
        for attribute in element.attributes where !attribute.name.contains("\n") {
            var value = JSONValue.string(attribute.value)
            if ["priority", "price", "amount"].contains(attribute.name), let number = JSONNumber(text: attribute.value)
            {
                value = .number(number)
            } else if attribute.name == "required", let flag = Bool(attribute.value) {
                value = .bool(flag)
            }
            object.set(attribute.name, value)
        }
        return object
    }
}
