import BPMNModel
import Basics
import FEEL
import JSON
import Records
import ServiceDescriptions

/// Calls providers and brokers. Everything is evaluated before anything is written, so that a failure calls nothing.
extension ServiceNodes {
    private static let inputBytes = 1 << 20
    private static let brokerPrefix = "thalweg.broker:"

    /// - Parameter value: the offer as expressions see it.
    func bind(_ offer: ServiceOffer, seenAs value: FEELValue, _ search: inout ServiceSearch) throws {
        let active = search.active
        search.binding.descriptionID = offer.description
        search.binding.version = offer.version
        search.binding.provider = offer.provider
        search.binding.protocolName = offer.kind.rawValue
        search.binding.target = offer.target
        search.binding.billing = JSONValue.object(offer.billing).serialized()
        let mapping = try serviceData.mapping(for: offer, in: search)
        search.binding.mapping = mapping.json.serialized()
        search.binding.outputs = ServicePort.json(of: offer.outputs).serialized()
        let inputs = try serviceData.inputs(of: offer, by: mapping, in: search)
        guard inputs.byteCount <= Self.inputBytes else {
            let message = "The inputs must have at most \(Self.inputBytes) bytes, not \(inputs.byteCount)"
            throw StepFailure.service("INVALID_INPUT", message + ". Store large data as an object, and pass its name")
        }
        let ruleOutputs = try search.node.ruleOutputs.map { name, source in
            let result = try expressions.evaluate(
                source,
                in: active,
                chain: search.chain,
                overlay: [TextID("selected"): value]
            )
            return VariableDocument.Entry(name: name, value: VariableConversion.json(of: result))
        }
        let due = try deadline(in: search)
        var binding = search.binding
        binding.key = newKey()
        binding.state = .bound
        binding.tried = Array((binding.tried + [offer.id]).suffix(100))
        let call: () throws -> Void
        switch offer.kind {
        case .process:
            binding.variables = inputs
            try checkRecursion(of: binding, at: active)
            call = try prepareProcess(offer.target, with: inputs, at: active)
        case .job:
            binding.variables = inputs
            call = try prepareCall(type: offer.target, binding, in: search)
        case .http:
            binding.variables = Self.request(to: offer, with: inputs, idempotencyKey: binding.key)
            call = try prepareCall(type: "thalweg:http" + (offer.runner.map { "@" + $0 } ?? ""), binding, in: search)
        }
        try write(VariableDocument(ruleOutputs), in: search)
        try undoLog.forgetValues(of: active)
        try undoLog.note(Self.variables(for: inputs, by: mapping), for: active)
        try undoLog.note(VariableDocument(ruleOutputs), for: active)
        try record(binding)
        try schedule(due, for: active)
        try call()
    }

    /// Sets the variables of `selection/out`. Each call of a loop also keeps its own.
    private func write(_ ruleOutputs: VariableDocument, in search: ServiceSearch) throws {
        let (active, isShared) = (search.active, search.active.isLoopInstance)
        do {
            let chain = isShared ? search.chain.dropFirst() : search.chain[...]
            let element = active.element
            let ownNames =
                [element.loop?.output?.variable, element.loop?.inputElement]
                + element.inputMappings.map { $0.target[0] }
            let leaving = ruleOutputs.entries.filter { !isShared || !ownNames.contains($0.name) }
            try variables.writeWhenUnlocked(VariableDocument(leaving), of: active, chain: chain)
            if isShared { try variables.setAllLocal(ruleOutputs, of: active) }
        } catch let rejection as Rejection {
            throw StepFailure.service("INVALID_OUTPUT", rejection.reason)
        }
    }

    /// The inputs of a call under the names of the process's variables.
    private static func variables(for inputs: VariableDocument, by mapping: ServiceMapping) -> VariableDocument {
        VariableDocument(
            inputs.entries.map { input in
                .init(name: mapping.inputs.first { $0.port == input.name }?.variable ?? input.name, value: input.value)
            }
        )
    }

    func bindFixedJob(_ search: ServiceSearch, after previous: ServiceBindingRecord?) throws {
        if let note = previous?.note {
            let advice = "The node has a fixed job type, so resolve the incident to create the job again"
            throw StepFailure.service("SERVICE_FAILED", "\(note). \(advice)")
        }
        guard let definition = search.node.element.job else { return }
        let job = try jobs.prepareJob(definition, for: search.active, chain: search.chain)
        let due = try deadline(in: search)
        var binding = search.binding
        binding.state = .bound
        binding.service = String(job.type.prefix(256))
        (binding.provider, binding.target) = (binding.service, binding.service)
        binding.reason = "The model names this job type"
        try record(binding)
        try schedule(due, for: search.active)
        try waitFor(job)
    }

    func askBroker(_ search: ServiceSearch) throws {
        let node = search.node
        let type = Self.brokerPrefix + (node.broker ?? "")
        let definition = JobDefinition(type: .literal(type), retries: .literal("3"), headers: [])
        let job = try jobs.prepareJob(definition, for: search.active, chain: search.chain)
        func json(_ text: String?) -> [UInt8] { (text.map { JSONValue.string($0) } ?? .null).serialized() }
        var binding = search.binding
        binding.state = .asking
        binding.reason = "The broker is asked through a job of the type '\(type)'"
        binding.variables = VariableDocument([
            .init(name: "service", value: json(binding.service)), .init(name: "language", value: json(node.language)),
            .init(name: "rule", value: json(node.rule)),
            .init(name: "parameters", value: VariableConversion.json(of: .context(search.parameters))),
        ])
        try record(binding)
        try schedule(now.later(by: node.brokerTimeout), for: search.active)
        try waitFor(job)
    }

    // MARK: Jobs and processes

    private func prepareCall(
        type: String,
        _ binding: ServiceBindingRecord,
        in search: ServiceSearch
    ) throws -> () throws -> Void {
        var definition =
            search.node.element.job ?? JobDefinition(type: .literal(""), retries: .literal("1"), headers: [])
        definition.type = .literal(type)
        for (key, value) in [("service", binding.service), ("provider", binding.provider ?? "")]
        where !definition.headers.contains(where: { $0.key == key }) {
            definition.headers.append(TaskHeader(key: key, value: value))
        }
        let job = try jobs.prepareJob(definition, for: search.active, chain: search.chain)
        return { try self.waitFor(job) }
    }

    private func waitFor(_ prepared: JobRecord) throws {
        var job = prepared
        job.key = newKey()
        try emit(ElementWaits(key: job.elementInstanceKey, target: job.key))
        try jobs.create(job)
    }

    /// The arguments of the built-in HTTP job.
    private static func request(to offer: ServiceOffer, with inputs: VariableDocument, idempotencyKey: Key)
        -> VariableDocument
    {
        var settings = offer.request
        var headers = settings["headers"]?.objectValue ?? JSONObject()
        if !headers.keys.contains(where: { $0.lowercased() == "idempotency-key" }) {
            headers.set("Idempotency-Key", .string(idempotencyKey.description))
        }
        settings.set("headers", .object(headers))
        if !offer.target.isEmpty { settings.set("url", .string(offer.target)) }
        var writer = JSONWriter()
        writer.beginObject()
        for member in settings.members { writer.member(member.key, member.value) }
        writer.member(settings["method"] == .string("GET") ? "query" : "body", raw: VariableConversion.object(inputs))
        writer.endObject()
        return VariableDocument([.init(name: "with", value: writer.bytes)])
    }

    private func prepareProcess(
        _ processID: String,
        with inputs: VariableDocument,
        at active: ActiveElement
    ) throws -> () throws -> Void {
        let parent = active.instance.record
        let found = try latestDefinition(processID: processID, tenantID: parent.tenantID).map {
            try dataTypes.callee(try process($0.key), isLatest: true, of: active.instance)
        }
        guard let (called, typesKey) = found, let start = called.model.noneStartEvent(of: 0) else {
            let message = "The provider needs a deployed process '\(processID.prefix(200))' with a none start event"
            throw StepFailure.service("NO_SERVICE", message + ". Deploy it, then resolve the incident")
        }
        guard parent.depth < environment.limits.callDepth else {
            let message = "The call would exceed the limit of \(environment.limits.callDepth) calls inside each other"
            throw StepFailure.service("NO_SERVICE", message + ". Check whether the service calls itself")
        }
        let variables = try mappings.withInputs(
            inputs,
            of: called,
            named: [],
            runZone: expressions.zoneOfRun(parent),
            typesKey: typesKey
        )
        return {
            var child = parent.child(self.newKey(), of: called.definition.key, calledBy: active.key, at: self.now)
            child.typesKey = typesKey
            try self.emit(ElementWaits(key: active.key, target: child.key))
            try self.instances.createInstance(child, process: called, variables: variables, starts: [start])
        }
    }

    // MARK: Deadlines

    /// A duration counts for each provider anew. A date that has passed counts only for the first.
    private func deadline(in search: ServiceSearch) throws -> GroupTime? {
        guard let expression = search.node.deadline else { return nil }
        var value = try expressions.evaluate(expression, in: search.active, chain: search.chain)
        var kind = TimerKind.date
        switch value {
        case .string(let text):
            if let length = DurationText.milliseconds(text) { return now.later(by: length) }
            if text.hasPrefix("P") {
                kind = .duration
            } else if !text.contains("T") {
                value = .string(text + "T00:00:00Z")
            }
        case .date(let date): value = .string(date.description + "T00:00:00Z")
        case .daysTimeDuration, .yearsMonthsDuration: kind = .duration
        default: break
        }
        let due: GroupTime
        do {
            due = try TimerSchedule(kind: kind, value: value, now: now, rules: environment.timeZoneRules).dueAt
        } catch let fault as TimerSchedule.Fault {
            let message = "Deadline of '\(search.active.record.elementID)': \(fault.message)\(expressions.lastOrigin)"
            throw StepFailure(type: .extractValue, message: message)
        }
        guard due <= now else { return due }
        let earlier = try state.serviceBinding(of: search.active.key) { $0.provider != nil && $0.state != .unbound }
        return earlier == nil ? due : nil
    }

    private func schedule(_ due: GroupTime?, for active: ActiveElement) throws {
        guard let due else { return }
        let timer = TimerRecord(
            key: newKey(),
            dueAt: due,
            processInstanceKey: active.instance.key,
            elementInstanceKey: active.key,
            definitionKey: active.instance.record.definitionKey,
            elementID: active.record.elementID,
            tenantID: active.instance.record.tenantID
        )
        try emit(TimerScheduled(timer))
    }
}
