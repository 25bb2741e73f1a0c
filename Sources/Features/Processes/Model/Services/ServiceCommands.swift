import BPMNModel
import Basics
import FEEL
import JSON
package import Records
import ServiceDescriptions

/// Returns a page of a tenant's service descriptions as JSON. It changes nothing; it is a command because the engine
/// keeps the parsed repository.
package struct ListServices: EngineCommand, FieldCoded {
    package static let number: UInt16 = 2_300
    package static let name = "LIST_SERVICES"
    package static let blank = ListServices(tenantID: "")
    private static let pageBytes = 1 << 20

    package var tenantID: String
    /// Only the descriptions that offer this service, or have this id.
    package var service: String?
    /// The id after which the page starts.
    package var after: String?
    /// Only the descriptions whose id begins with this.
    package var prefix: String?
    package var limit: Int64?

    package init(tenantID: String) { self.tenantID = tenantID }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("tenantId", &tenantID)
        try visitor.field("service", &service)
        try visitor.field("after", &after)
        try visitor.field("prefix", &prefix)
        try visitor.field("limit", &limit)
    }

    package var culprit: Culprit { .command(.command, name: "the list of services") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        try access.require(.readResource)
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        let repository = try execution.serviceSelector.serviceRepository(of: tenantID)
        let entries = repository.entries.filter { entry in
            let id = entry.description.id
            guard id > after ?? "", id.hasPrefix(prefix ?? "") else { return false }
            return service.map { $0 == id || $0 == entry.description.service } ?? true
        }
        var writer = JSONWriter()
        writer.beginObject()
        writer.key("items")
        writer.beginArray()
        var count = 0
        for entry in entries.prefix(Int(clamping: max(limit ?? .max, 1))) where writer.bytes.count < Self.pageBytes {
            writer.value(Self.item(entry, of: repository))
            count += 1
        }
        writer.endArray()
        writer.member("next", count < entries.count ? JSONValue.string(entries[count - 1].description.id) : .null)
        writer.endObject()
        return .content(Answer.Evaluation(value: writer.bytes))
    }

    private static func item(_ entry: ServiceRepository.Entry, of repository: ServiceRepository) -> JSONValue {
        let description = entry.description
        let providers = ServiceOffer.ranked(description.offers).map { offer in
            let verdict = repository.verdict(on: offer)
            return JSONValue(members: [
                "name": .string(offer.provider), "protocol": .string(offer.kind.rawValue),
                "target": .string(offer.target), "priority": .int(offer.priority),
                "price": offer.price.map { .number($0) } ?? .null,
                "healthy": .bool(offer.isHealthy && verdict?.isDown != true),
                "healthUrl": offer.probe.map { .string($0.url) } ?? .null,
                "healthNote": verdict.map { .string($0.reason) } ?? .null,
                "billing": .object(offer.billing), "attributes": .object(offer.attributes),
            ])
        }
        return JSONValue(members: [
            "description": .string(description.id), "service": .string(description.service),
            "version": .int(Int64(entry.file.version)), "resourceKey": .string(entry.file.key.description),
            "summary": description.summary.map { .string($0) } ?? .null,
            "pools": .array(description.pools.map { .string($0) }), "inputs": ServicePort.json(of: description.inputs),
            "outputs": ServicePort.json(of: description.outputs), "providers": .array(providers),
        ])
    }
}

/// Tries a selection, and returns its outcome as JSON. Nothing is called or recorded.
package struct SelectService: EngineCommand, FieldCoded {
    package static let number: UInt16 = 2_301
    package static let name = "SELECT_SERVICE"
    package static let blank = SelectService(tenantID: "")

    package var tenantID: String
    /// These three override the node's settings.
    package var service: String?
    package var rule: String?
    package var decision: String?
    /// A node in the latest version of a process.
    package var processID: String?
    package var elementID: String?
    package var variables = VariableDocument()

    package init(tenantID: String) { self.tenantID = tenantID }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("tenantId", &tenantID)
        try visitor.field("service", &service)
        try visitor.field("rule", &rule)
        try visitor.field("decisionId", &decision)
        try visitor.field("processDefinitionId", &processID)
        try visitor.field("elementId", &elementID)
        try visitor.field("variables", &variables)
    }

    package var document: VariableDocument? { variables }
    package var culprit: Culprit { .command(.command, name: "the trial of a selection rule") }

    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        try access.require(.readResource)
        try access.require(.evaluate)
        if let processID { try access.require(.readDefinition, on: processID) }
        if let decision { try access.require(.evaluateDecision, on: decision) }
    }

    package func execute(in execution: Execution, as request: RequestID) throws -> Answer? {
        try execution.variables.checkNames(variables)
        let (query, selection): (ServiceQuery, ServiceSelection)
        do {
            query = try self.query(in: execution)
            selection = try execution.serviceSelector.select(query, at: nil)
        } catch let failure as StepFailure {
            throw Rejection(.invalidArgument, failure.message)
        }
        let (best, known) = (
            selection.eligible.first, try execution.serviceSelector.serviceRepository(of: tenantID).serviceNames
        )
        let reason =
            best.map { selection.reason(for: $0, before: selection.eligible.dropFirst().first) }
            ?? selection.shortage(of: query.service, known: known)
        let outcome = JSONValue(members: [
            "service": .string(query.service),
            "provider": best.map { .string(selection.all.offers[$0].provider) } ?? .null, "reason": .string(reason),
            "candidates": selection.candidates(chosen: best.map { [$0] } ?? [], tried: []),
            "warning": selection.warning.map { .string($0) } ?? .null,
        ])
        return .content(Answer.Evaluation(value: outcome.serialized()))
    }

    private func query(in execution: Execution) throws -> ServiceQuery {
        var given = FEELContext(try variables.entries.map { ($0.name, try VariableConversion.value(of: $0.value)) })
        var query = ServiceQuery(service: service ?? "", tenantID: tenantID, rule: rule, decision: decision)
        query.enough = ServiceSelection.shownLimit
        if let (node, process) = try node(in: execution) {
            if service == nil, let expression = node.service,
                case .string(let name) = try execution.expressions.evaluateStatic(
                    expression,
                    process: process,
                    variables: given
                )
            {
                query.service = name
            }
            if rule == nil, decision == nil { (query.rule, query.decision) = (node.rule, node.decision) }
            query.requirements = node.requirements.map(\.name)
            for (name, value) in node.parameters {
                query.parameters[name] = try execution.expressions.evaluateStatic(
                    value,
                    process: process,
                    variables: given
                )
            }
            if let read = process.model.accessLists(of: try process.place(of: node.element.id))?.read {
                let locals = node.element.inputMappings.map { $0.target[0] } + [node.element.loop?.inputElement ?? ""]
                given = FEELContext(
                    given.entries.filter { (read + locals).contains($0.key) }.map { ($0.key, $0.value) }
                )
            }
        }
        guard !query.service.isEmpty else {
            throw Rejection(.invalidArgument, "Give a service, or a node that names one")
        }
        for entry in given.entries { query.variables[TextID(entry.key)] = entry.value }
        return query
    }

    private func node(in execution: Execution) throws -> (ServiceNode, CompiledProcess)? {
        guard let processID else { return nil }
        guard let definition = try execution.latestDefinition(processID: processID, tenantID: tenantID) else {
            throw Rejection(.notFound, "No process with id '\(processID.prefix(200))' is deployed")
        }
        let process = try execution.process(definition.key)
        let nodes = process.model.elements.compactMap { ServiceNode($0) }.filter { !$0.isFixed }
        guard let node = nodes.first(where: { $0.element.id == elementID }) else {
            let ids = nodes.map(\.element.id).quotedServiceNames
            throw Rejection(.notFound, "The element is not a service node of '\(processID)'. They are: \(ids)")
        }
        if let broker = node.broker {
            throw Rejection(
                .invalidArgument,
                "Only the broker '\(broker)' can run the rule of '\(node.element.id)'. Start an instance to try it"
            )
        }
        return (node, process)
    }
}
