import BPMNModel
import FEEL
import Identifiers
import JSON
import Records
import ServiceDescriptions

/// Decides what a provider may read and write: access lists and parameter mappings.
///
/// What passes between a process and a provider: only what is mapped, has the declared type and is on the node's lists.
/// The node's own local variables are on both lists.
struct ServiceData: EnginePart, UsesTransaction, UsesServiceNodes, UsesServiceSelector, UsesVariables {
    let core: Core<Self>

    /// - Parameter names: empty for all.
    func readableVariables(
        at record: ElementInstanceRecord,
        of element: Element,
        only names: [String]
    ) throws -> VariableDocument {
        var wanted = names
        if let access = element.declaredAccess {
            let locals = try state.variables(scope: record.key, processInstance: record.processInstanceKey)
            let readable = access.read + locals.map(\.name)
            wanted = names.isEmpty ? readable : names.filter(readable.contains)
            if wanted.isEmpty { return VariableDocument() }
        }
        return try variables.visibleVariables(
            chain: try scopeChain(record),
            instance: record.processInstanceKey,
            only: wanted
        )
    }

    private func isLocal(_ name: String, at active: ActiveElement) throws -> Bool {
        try state.variable(name, scope: active.key, processInstance: active.instance.key) != nil
    }

    private func mayRead(_ name: String, at active: ActiveElement) throws -> Bool {
        try active.element.declaredAccess?.read.contains(name) ?? true || isLocal(name, at: active)
    }

    /// With a result variable or output mappings, a result stays local, and the model says what leaves.
    private func mayWrite(_ name: String, at active: ActiveElement) throws -> Bool {
        let element = active.element
        guard let access = element.declaredAccess, element.resultVariable == nil, element.outputMappings.isEmpty
        else { return true }
        return try access.write.contains(name) || isLocal(name, at: active)
    }

    /// What the worker of a service node's job gets; nil for the usual variables.
    func serviceVariables(at record: ElementInstanceRecord, only names: [String]) throws -> VariableDocument? {
        guard let binding = try state.serviceBinding(of: record.key) else { return nil }
        guard binding.isFixed else {
            return VariableDocument(binding.variables.entries.filter { names.isEmpty || names.contains($0.name) })
        }
        guard let instance = try state.processInstance(record.processInstanceKey) else { return nil }
        let process = try process(instance.definitionKey)
        let element = process.model.elements[try process.place(of: record.elementID)]
        return try element.declaredAccess == nil ? nil : readableVariables(at: record, of: element, only: names)
    }

    // MARK: Before the call

    /// The broker's mapping, else the node's, else the description's, else one of equal names.
    func mapping(for offer: ServiceOffer, in search: ServiceSearch) throws -> ServiceMapping {
        let (active, nodeID) = (search.active, search.active.record.elementID)
        let described = try serviceSelector.serviceRepository(of: search.binding.tenantID).description(
            offer.description
        )
        let stated =
            offer.mapping ?? search.node.mapping(for: offer.description, of: search.binding.service)
            ?? described?.mapping(process: active.instance.process.definition.processID, node: nodeID)
        let mapping = try stated ?? identityMapping(for: offer, in: search)
        func missing(_ detail: String) -> StepFailure {
            let file = offer.description + ServiceDescription.suffix
            return .service(
                "MAPPING_MISSING",
                "'\(offer.provider)' was not called, because '\(nodeID)' has no mapping for the \(detail) of the "
                    + "description '\(offer.description)', and may use no variable of that name. Add a mapping to "
                    + "\(file) and deploy that file, or provide the variable. Then resolve the incident"
            )
        }
        for port in offer.inputs where port.isRequired && search.givenInputs[port.name] == nil {
            if !mapping.inputs.contains(where: { $0.port == port.name }) { throw missing("input '\(port.name)'") }
        }
        for pair in mapping.inputs where try !mayRead(pair.variable, at: active) {
            throw Self.violation(
                "The mapping for '\(offer.description)' reads",
                pair.variable,
                list: "read",
                at: active
            )
        }
        for pair in mapping.outputs where try !mayWrite(pair.variable, at: active) {
            guard stated != nil else { throw missing("output '\(pair.port)'") }
            throw Self.violation(
                "The mapping for '\(offer.description)' writes",
                pair.variable,
                list: "write",
                at: active
            )
        }
        return mapping
    }

    private func identityMapping(for offer: ServiceOffer, in search: ServiceSearch) throws -> ServiceMapping {
        var mapping = ServiceMapping()
        mapping.outputs = offer.outputs.map { .init(variable: $0.name, port: $0.name) }
        guard !offer.inputs.isEmpty else { return mapping }
        let names = offer.inputs.map(\.name)
        let found = try readableVariables(at: search.active.record, of: search.node.element, only: names)
        mapping.inputs = found.entries.map { .init(variable: $0.name, port: $0.name) }
        return mapping
    }

    func inputs(of offer: ServiceOffer, by mapping: ServiceMapping, in search: ServiceSearch) throws -> VariableDocument
    {
        var entries = search.givenInputs.entries.filter { entry in offer.inputs.contains { $0.name == entry.key } }
            .map { VariableDocument.Entry(name: $0.key, value: VariableConversion.json(of: $0.value)) }
        for pair in mapping.inputs where !entries.contains(where: { $0.name == pair.port }) {
            let instance = search.active.instance.key
            let found = try variables.visibleVariables(chain: search.chain, instance: instance, only: [pair.variable])
            if let value = found.entries.first?.value { entries.append(.init(name: pair.port, value: value)) }
        }
        let inputs = VariableDocument(entries)
        if let misfit = try misfit(of: inputs, for: offer.inputs, noun: "input", tenantID: search.binding.tenantID) {
            let advice = "'\(offer.provider)' was not called. Correct the variable, then resolve the incident"
            throw StepFailure.service("INVALID_INPUT", "\(misfit). \(advice)")
        }
        return inputs
    }

    /// Describes the first value that does not have its port's type.
    private func misfit(
        of values: VariableDocument,
        for ports: [ServicePort],
        noun: String,
        tenantID: String
    ) throws -> String? {
        for port in ports {
            let json = values.entries.first { $0.name == port.name }?.value
            let value = json.flatMap { try? JSONParser.parse($0) } ?? .null
            guard port.accepts(value) else {
                let got = json == nil ? "none" : value.kindName
                return "Expected the \(noun) '\(port.name)' of the type \(port.type.rawValue), but got \(got)"
            }
            guard let schema = port.schema, let json, !value.isNull else { continue }
            do {
                try transaction.requireFit(
                    json,
                    type: schema,
                    tenantID: tenantID,
                    subject: "The \(noun) '\(port.name)'"
                )
            } catch let rejection as Rejection {
                return rejection.reason
            }
        }
        return nil
    }

    // MARK: After the call

    /// The variables of the process that a provider's answer becomes.
    ///
    /// - Parameter isStrict: whether a value that is no output is refused, rather than left out.
    func result(
        of answer: VariableDocument,
        by binding: ServiceBindingRecord,
        at active: ActiveElement,
        isStrict: Bool
    ) throws -> VariableDocument {
        let who = "'\(binding.provider ?? "")'"
        guard !binding.isFixed else {
            for entry in answer.entries where try !mayWrite(entry.name, at: active) {
                throw Self.violation("The worker of \(who) returned", entry.name, list: "write", at: active)
            }
            return answer
        }
        let ports = try ServicePort.all(in: try JSONParser.parse(binding.outputs))
        let pairs = try ServiceMapping(json: try JSONParser.parse(binding.mapping)).outputs
        let known = Set(ports.map(\.name) + pairs.map(\.port))
        if isStrict, let extra = answer.entries.first(where: { !known.contains($0.name) }) {
            throw StepFailure.service(
                "ACCESS_VIOLATION",
                "\(who) returned '\(extra.name.prefix(100))', which is not an output of the service, so nothing was "
                    + "written. Its outputs are: \(known.sorted().quotedServiceNames). Correct the worker, "
                    + "then resolve the incident"
            )
        }
        if let misfit = try misfit(of: answer, for: ports, noun: "output", tenantID: binding.tenantID) {
            throw StepFailure.service("INVALID_OUTPUT", "\(misfit). Correct \(who), then resolve the incident")
        }
        var entries: [VariableDocument.Entry] = []
        for pair in pairs where !entries.contains(where: { $0.name == pair.variable }) {
            guard let given = answer.entries.first(where: { $0.name == pair.port }) else { continue }
            entries.append(.init(name: pair.variable, value: given.value))
        }
        return VariableDocument(entries)
    }

    /// The variables of an error, without those that a service node on its way may not write.
    func permitted(_ variables: VariableDocument, from origin: ActiveElement, to host: ActiveElement) throws
        -> VariableDocument
    {
        var (entries, next): ([VariableDocument.Entry], ActiveElement?) = (variables.entries, origin)
        while let active = next, !entries.isEmpty {
            if active.element.isServiceNode, let write = active.element.declaredAccess?.write {
                let refused = entries.map(\.name).filter { !write.contains($0) }
                entries.removeAll { !write.contains($0.name) }
                if !refused.isEmpty, let binding = try state.serviceBinding(of: active.key) {
                    let note =
                        "ACCESS_VIOLATION: Its error came with \(refused.quotedServiceNames), which were not written"
                    try serviceNodes.change(binding, to: binding.state, note: note)
                }
            }
            guard active.instance.key != host.instance.key else { break }
            next = try active.instance.record.parentElementInstanceKey.map { try located($0) }
        }
        return VariableDocument(entries)
    }

    private static func violation(_ action: String, _ name: String, list: String, at active: ActiveElement)
        -> StepFailure
    {
        .service(
            "ACCESS_VIOLATION",
            "\(action) '\(name.prefix(100))', which is not on the \(list) list of '\(active.record.elementID)'. "
                + "Correct one of the two, then resolve the incident"
        )
    }
}

extension ServiceBindingRecord {
    /// Whether it is about a job type that the model names.
    var isFixed: Bool { provider != nil && protocolName == nil }
}
