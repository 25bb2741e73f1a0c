import BPMNModel
import Basics
import FEEL
import JSON
import JSONSchema
import Records
import ServiceDescriptions

/// Decides what a provider may read and write: only what is mapped, has the declared type and is on the node's access
/// lists. The node's own local variables are on both lists.
///
/// The write list is also checked before a job ends, so that a refused result leaves the job with an incident. The
/// variables of a BPMN error are filtered at each service node that it passes, because another element writes them.
struct ServiceData: EnginePart, UsesTransaction, UsesDataTypes, UsesNodeOverrides, UsesServiceNodes,
    UsesServiceSelector, UsesUndoLog, UsesVariables
{
    let core: Core<Self>

    /// The variables that a service node may use; nil if it may use all. Lists that it inherits from a scope are about
    /// the variables outside of that, so those of the scopes in between are on both.
    func accessLists(at active: ActiveElement) throws -> (read: [String], write: [String])? {
        guard let lists = active.model.accessLists(of: active.index),
            try lists.owner == active.index || undoLog.hasCurrentRules(active.instance)
        else { return nil }
        let instance = active.instance.key
        var locals = try state.variables(scope: active.key, processInstance: instance).map(\.name)
        for key in try lists.owner == active.index ? [] : scopeChain(active.record).dropFirst().dropLast() {
            guard let scope = try state.elementInstance(key) else { break }
            let place = try active.instance.process.place(of: scope.elementID)
            if scope.kind != .multiInstanceBody {
                locals += try state.variables(scope: key, processInstance: instance).map(\.name)
                    .filter { try state.regionVariable($0, of: key) == nil }
            }
            if place == lists.owner { break }
        }
        return (lists.read + locals, lists.write + locals)
    }

    /// - Parameter names: empty for all.
    func readableVariables(at active: ActiveElement, only names: [String]) throws -> VariableDocument {
        var wanted = names
        if let readable = try accessLists(at: active)?.read {
            wanted = names.isEmpty ? readable : names.filter(readable.contains)
            if wanted.isEmpty { return VariableDocument() }
        }
        return try variables.visibleVariables(
            chain: try scopeChain(active.record),
            instance: active.instance.key,
            only: wanted
        )
    }

    /// Nil for all. With a result variable or output mappings, a result stays local, and the model says what leaves.
    private func writableNames(at active: ActiveElement) throws -> [String]? {
        let staysLocal = active.element.resultVariable != nil || !active.element.outputMappings.isEmpty
        return staysLocal ? nil : try accessLists(at: active)?.write
    }

    /// What the worker of a service node's job gets; nil for the usual variables.
    func serviceVariables(at record: ElementInstanceRecord, only names: [String]) throws -> VariableDocument? {
        guard let binding = try state.serviceBinding(of: record.key) else { return nil }
        guard binding.isFixed else {
            return VariableDocument(binding.variables.entries.filter { names.isEmpty || names.contains($0.name) })
        }
        guard let instance = try state.processInstance(record.processInstanceKey) else { return nil }
        // Not `located`, which refuses a quarantined instance.
        let context = InstanceContext(record: instance, process: try process(instance.definitionKey))
        let place = try context.process.place(of: record.elementID)
        let active = ActiveElement(record: record, index: place, instance: context, isNew: false)
        return try accessLists(at: active) == nil ? nil : readableVariables(at: active, only: names)
    }

    // MARK: Before the call

    /// The broker's mapping, else the node's, else the description's, else one of equal names.
    func mapping(for offer: ServiceOffer, in search: ServiceSearch) throws -> ServiceMapping {
        let (active, nodeID) = (search.active, search.active.record.elementID)
        let stated = try offer.mapping ?? statedMapping(for: offer.description, of: search.binding.service, at: active)
        let (readable, writable) = (try accessLists(at: active)?.read, try writableNames(at: active))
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
        for pair in mapping.inputs where readable?.contains(pair.variable) == false {
            throw Self.violation(
                "The mapping for '\(offer.description)' reads",
                pair.variable,
                list: "read",
                at: active
            )
        }
        for pair in mapping.outputs where writable?.contains(pair.variable) == false {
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

    private func statedMapping(for description: String, of service: String, at active: ActiveElement) throws
        -> ServiceMapping?
    {
        guard let node = active.serviceNode else { return nil }
        let former = try nodeOverrides.override(of: active.record.elementID, in: active.instance.key)?.formerNodes ?? []
        return try nodeOverrides.mapping(
            for: description,
            of: service,
            at: node,
            in: active.instance.process,
            former: former
        )
    }

    private func identityMapping(for offer: ServiceOffer, in search: ServiceSearch) throws -> ServiceMapping {
        var mapping = ServiceMapping()
        mapping.outputs = offer.outputs.map { .init(variable: $0.name, port: $0.name) }
        guard !offer.inputs.isEmpty else { return mapping }
        let names = offer.inputs.map(\.name)
        let found = try readableVariables(at: search.active, only: names)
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
        if let misfit = try misfit(of: inputs, for: offer.inputs, noun: "input", in: search.active.instance) {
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
        in instance: InstanceContext
    ) throws -> String? {
        for port in ports {
            let json = values.entries.first { $0.name == port.name }?.value
            let value = json.flatMap { try? JSONParser.parse($0) } ?? .null
            guard port.accepts(value) else {
                let got = json == nil ? "missing" : value.kindName
                return "The \(noun) '\(port.name)' must have the type \(port.type.rawValue), but is \(got)"
            }
            guard let schema = port.schema, let json, !value.isNull else { continue }
            var files = try dataTypes.versions(of: schema, in: instance.process, instance.record).taken
            // The type may be younger than the instance.
            if files.isEmpty { files = try dataTypes.versions(of: schema, in: instance.process, nil).taken }
            guard !files.isEmpty else { return TypeName.absence(of: schema) }
            if let (type, validation) = try dataTypes.misfit(of: json, among: files[...]) {
                return type.refusal(of: "The \(noun) '\(port.name)'", validation)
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
            try checkWritable(answer, by: binding, at: active)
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
        if let misfit = try misfit(of: answer, for: ports, noun: "output", in: active.instance) {
            throw StepFailure.service("INVALID_OUTPUT", "\(misfit). Correct \(who), then resolve the incident")
        }
        var entries: [VariableDocument.Entry] = []
        for pair in pairs where !entries.contains(where: { $0.name == pair.variable }) {
            guard let given = answer.entries.first(where: { $0.name == pair.port }) else { continue }
            entries.append(.init(name: pair.variable, value: given.value))
        }
        // The mapping was checked before the call, but a migration may have changed the list since.
        try checkWritable(VariableDocument(entries), by: binding, at: active)
        return VariableDocument(entries)
    }

    /// - Throws: `StepFailure` for the first variable of a provider's result that is not on the node's write list.
    func checkWritable(_ result: VariableDocument, by binding: ServiceBindingRecord, at active: ActiveElement) throws {
        guard let writable = try writableNames(at: active),
            let name = result.entries.first(where: { !writable.contains($0.name) })?.name
        else { return }
        throw Self.violation("The worker of '\(binding.provider ?? "")' returned", name, list: "write", at: active)
    }

    /// An answer under the names of the process's variables, unchecked, with null for each output that it lacks.
    func outputs(in answer: VariableDocument, by binding: ServiceBindingRecord, at active: ActiveElement) throws
        -> VariableDocument
    {
        guard !binding.isFixed else {
            let writable = try writableNames(at: active)
            return VariableDocument(answer.entries.filter { writable?.contains($0.name) ?? true })
        }
        var seen: Set<String> = []
        let pairs = try ServiceMapping(json: try JSONParser.parse(binding.mapping)).outputs
        return VariableDocument(
            pairs.filter { seen.insert($0.variable).inserted }.map { pair in
                .init(name: pair.variable, value: answer.entries.first { $0.name == pair.port }?.value ?? Self.null)
            }
        )
    }

    // MARK: Calls that share variables

    private static let null = Array("null".utf8)

    /// Writes variables of one call. Those that the node reads when the call ends also become its local variables, so
    /// that it does not see the values of another call.
    ///
    /// - Parameter candidates: the outputs that the call could have given. Those that it lacks are null.
    func keepApart(_ given: VariableDocument, of candidates: [String], at active: ActiveElement) throws {
        let (element, instance) = (active.element, active.instance)
        var expressions = element.outputMappings.map(\.source)
        if active.isLoopInstance { expressions += [element.loop?.output?.element, element.loop?.completionCondition] }
        var read: Set<String> = []
        for case .feel(let source)? in expressions {
            read.formUnion(try instance.process.expression(source).variableNames)
        }
        for name in read.intersection(candidates).sorted()
        where try state.variable(name, scope: active.key, processInstance: instance.key) == nil {
            let entry = given.entries.first { $0.name == name }
            if let entry, element.outputMappings.isEmpty {
                let chain = try scopeChain(active.record).dropFirst()
                try variables.deliver(VariableDocument([entry]), of: active, chain: chain)
            }
            try variables.setLocal(name, entry?.value ?? Self.null, of: active)
        }
    }

    /// The variables that any call of a node could write, as far as the repository and its own bindings say.
    func outputNames(at active: ActiveElement, service: String) throws -> [String] {
        guard let node = active.serviceNode, active.element.resultVariable == nil,
            active.isLoopInstance || !active.element.outputMappings.isEmpty
        else { return [] }
        if node.isFixed { return active.isLoopInstance ? active.element.declaredAccess?.write ?? [] : [] }
        let repository = try serviceSelector.serviceRepository(of: active.instance.record.tenantID)
        var names = active.isLoopInstance ? node.ruleOutputs.map(\.name) : []
        for service in node.pool.map(repository.members(ofPool:)) ?? [service] {
            for description in repository.descriptions(of: service) {
                let stated = try statedMapping(for: description.id, of: service, at: active)
                names += stated?.outputs.map(\.variable) ?? description.outputs.map(\.name)
            }
        }
        for binding in try state.rows(ServiceBindingRecord.self).scan(ServiceBindingRecord.element, [.key(active.key)])
        {
            names += try ServiceMapping(json: try JSONParser.parse(binding.mapping)).outputs.map(\.variable)
        }
        return names
    }

    /// The variables of an error, without those that a service node on its way may not write.
    func permitted(_ variables: VariableDocument, from origin: ActiveElement, to host: ActiveElement) throws
        -> VariableDocument
    {
        var (entries, next): ([VariableDocument.Entry], ActiveElement?) = (variables.entries, origin)
        while let active = next, !entries.isEmpty {
            if active.element.isServiceNode, let write = try accessLists(at: active)?.write {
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
