import BPMNModel
import Basics
import FEEL
import JSON
import Records
import ServiceDescriptions

/// A service node that looks for a provider.
struct ServiceSearch {
    let active: ActiveElement
    let node: ServiceNode
    let chain: [Key]
    /// The binding to record, as far as it is known.
    var binding: ServiceBindingRecord
    /// The inputs that an item of a generic node brings along.
    var givenInputs = FEELContext()
    var parameters = FEELContext()
    /// See `ServiceQuery.enough`.
    var enough: Int?
    /// The provider that an operator chose before the node was active.
    var assigned: String?

    var isBody: Bool { active.record.kind == .multiInstanceBody }
    /// Whether it is the instance of a multiservice node for one provider.
    var isAssigned: Bool { !isBody && node.providerCounts != nil }
}

/// Finds a provider for a service node, calls it and takes its outcome.
///
/// A service node is ACTIVATED from the start, so that its boundary events work while it has no provider. It then waits
/// for a broker, a provider, or the resolution of an incident.
struct ServiceNodes: EnginePart, EmitsEvents, QueuesSteps, CallsBehaviors, UsesDataTypes, UsesErrors, UsesExpressions,
    UsesIncidents, UsesInstances, UsesJobs, UsesLifecycle, UsesLoops, UsesMappings, UsesNodeOverrides, UsesServiceData,
    UsesServiceSelector, UsesSuspensions, UsesTriggers, UsesUndo, UsesUndoLog, UsesVariables, UsesSensitiveValues
{
    let core: Core<Self>

    private static let parameterBytes = 64 << 10

    func activateService(_ active: ActiveElement, chain: [Key]) throws {
        var active = active
        let triggers = try self.triggers.prepareTriggers(active.element.boundaryEvents, for: active, chain: chain)
        try lifecycle.enterActivated(&active)
        try self.triggers.openTriggers(triggers, for: active)
        try seekProvider(at: active.key, after: nil)
    }

    /// Binds the best provider that has not been tried.
    ///
    /// - Parameter previous: the binding that has just ended; nil starts afresh.
    func seekProvider(at key: Key, after previous: ServiceBindingRecord?) throws {
        let active = try located(key)
        guard active.record.state == .activated, var search = try newSearch(at: active) else { return }
        search.binding.tried = previous?.tried ?? []
        if !search.isBody, search.binding.tried.isEmpty, previous?.successor == nil {
            search.assigned = try nodeOverrides.override(of: active.record.elementID, in: active.instance.key)?.provider
        }
        if !search.isBody, !search.node.isSticky, previous?.successor == nil, search.assigned == nil {
            search.enough = search.binding.tried.count + ServiceSelection.shownLimit
        }
        do {
            try prepare(&search)
            if search.node.isFixed { return try bindFixedJob(search, after: previous) }
            if search.node.broker != nil, previous == nil, !search.isAssigned { return try askBroker(search) }
            let selection = try selection(for: search)
            try search.isBody ? beginMultiservice(search, selection) : bindBest(&search, selection, after: previous)
        } catch let failure as StepFailure {
            try recordUnbound(search.binding, failure)
            try incidents.raise(failure, at: active.record, job: nil)
        }
    }

    func newSearch(at active: ActiveElement) throws -> ServiceSearch? {
        guard let node = active.serviceNode else { return nil }
        var binding = ServiceBindingRecord()
        binding.processInstanceKey = active.instance.key
        binding.elementInstanceKey = active.key
        binding.elementID = active.record.elementID
        binding.tenantID = active.instance.record.tenantID
        binding.broker = node.broker
        binding.rule = ServiceQuery(service: "", tenantID: "", rule: node.rule, decision: node.decision).ruleText
        binding.createdAt = now
        return ServiceSearch(active: active, node: node, chain: try scopeChain(active.record), binding: binding)
    }

    /// Evaluates which service is wanted, and the parameters of its selection.
    func prepare(_ search: inout ServiceSearch) throws {
        let (active, chain) = (search.active, search.chain)
        if let service = search.node.service {
            search.binding.service = String(
                try expressions.evaluateString(service, "the service", in: active, chain: chain).prefix(256)
            )
        } else if search.node.pool != nil, let member = Self.member(try loopItem(of: search)) {
            (search.binding.service, search.givenInputs) = (String(member.service.prefix(256)), member.inputs)
        }
        for (name, value) in search.node.parameters {
            search.parameters[name] = try expressions.evaluateNotingFailures(
                value,
                into: [name],
                in: active,
                chain: chain
            )
        }
        let json = VariableConversion.json(of: .context(search.parameters))
        guard json.count <= Self.parameterBytes else {
            let message =
                "The parameters must have at most \(Self.parameterBytes) bytes, not \(json.count). Pass less"
            throw StepFailure.service("BAD_RULE", message)
        }
        search.binding.parameters = try sensitiveValues.masked(json: json, at: search.active.record)
    }

    private func loopItem(of search: ServiceSearch) throws -> FEELValue {
        let name = search.node.element.loop?.inputElement ?? ""
        return try variables.stored(name, chain: [search.active.key], instance: search.active.instance.key) ?? .null
    }

    /// The providers that qualify now; those of a replacement broker as it answered.
    func selection(for search: ServiceSearch) throws -> ServiceSelection {
        let (node, service) = (search.node, search.binding.service)
        var selection: ServiceSelection
        if let broker = node.broker {
            let asker = search.isAssigned ? search.chain[1] : search.active.key
            let answer = try state.serviceBinding(of: asker) { $0.answer != nil }?.answer ?? "[]"
            let offers = try BrokerAnswer.offers(in: try JSONParser.parse(Array(answer.utf8)), service: service)
            let all = RankedOffers(ranked: offers)
            selection = ServiceSelection(all: all, eligible: all.healthy, chooser: "the broker '\(broker)'")
        } else if search.isAssigned {
            let all = try serviceSelector.serviceRepository(of: search.binding.tenantID).offers(of: service)
            selection = ServiceSelection(all: all, eligible: [], chooser: "")
        } else {
            return try serviceSelector.select(try query(for: search), at: search.active)
        }
        guard search.isAssigned else { return selection }
        // The rule has run once, for the whole node.
        let all = selection.all
        let own = all.places(of: try loopItem(of: search)).prefix(1)
        let eligible = own.filter { all.offers[$0].isHealthy }
        selection = ServiceSelection(all: all, eligible: eligible, chooser: "the multiservice node")
        return selection
    }

    private func query(for search: ServiceSearch) throws -> ServiceQuery {
        let (node, active) = (search.node, search.active)
        var query = ServiceQuery(service: search.binding.service, tenantID: search.binding.tenantID)
        (query.rule, query.decision) = (node.rule, node.decision)
        query.requirements = node.requirements.map(\.name)
        query.parameters = search.parameters
        query.chain = search.chain
        query.enough = search.enough
        guard node.rule != nil || node.decision != nil, try serviceData.accessLists(at: active) != nil else {
            return query
        }
        query.chain = []
        for entry in try serviceData.readableVariables(at: active, only: []).entries {
            query.variables[TextID(entry.name)] = try VariableConversion.value(of: entry.value)
        }
        return query
    }

    private func bindBest(
        _ search: inout ServiceSearch,
        _ selection: ServiceSelection,
        after previous: ServiceBindingRecord?
    ) throws {
        let (offers, tried) = (selection.all.offers, search.binding.tried)
        let open = Array(selection.eligible.lazy.filter { !tried.contains(offers[$0].id) }.prefix(2))
        var choice = open.first.map { (place: $0, reason: selection.reason(for: $0, before: open.dropFirst().first)) }
        if let wanted = previous?.successor, let place = selection.eligible.first(where: { offers[$0].id == wanted }) {
            choice = (place, "An operator chose it")
        } else if let assigned = search.assigned {
            guard let place = selection.eligible.first(where: { offers[$0].isNamed(assigned) }) else {
                throw StepFailure.service(
                    "NO_SERVICE",
                    "An operator assigned '\(assigned.prefix(100))', which does not qualify now, according to "
                        + "\(selection.chooser). Choose another with 'thalweg rebind', or resolve the incident "
                        + "once it does"
                )
            }
            choice = (place, "An operator assigned it")
        } else if tried.count >= search.node.attempts, previous?.state != .replaced {
            choice = nil
        } else if search.node.isSticky, let earlier = try lastCompletedBinding(like: search.binding),
            let place = selection.eligible.first(where: { offers[$0].provider == earlier.provider }),
            !tried.contains(offers[place].id)
        {
            choice = (place, "It has served this instance before, at '\(earlier.elementID)'")
        }
        search.binding.candidates = selection.candidates(chosen: choice.map { [$0.place] } ?? [], tried: tried)
            .serialized()
        guard let choice else { return try findNone(search, selection, after: previous) }
        search.binding.reason = choice.reason
        try bind(offers[choice.place], seenAs: selection.all.values[choice.place], &search)
    }

    /// Looks only at the newest bindings, so that a long loop does not read all of them for each item.
    private func lastCompletedBinding(like binding: ServiceBindingRecord) throws -> ServiceBindingRecord? {
        try state.rows(ServiceBindingRecord.self)
            .scan(ServiceBindingRecord.process, [.key(binding.processInstanceKey)], isReversed: true, limit: 200)
            .first { $0.state == .completed && $0.service == binding.service }
    }

    // MARK: No provider

    private func findNone(
        _ search: ServiceSearch,
        _ selection: ServiceSelection,
        after previous: ServiceBindingRecord?
    ) throws {
        let (service, count) = (search.binding.service, search.binding.tried.count)
        let known = try serviceSelector.serviceRepository(of: search.binding.tenantID).serviceNames
        var failure = StepFailure.service("NO_SERVICE", selection.shortage(of: service, known: known))
        if count > 0, let previous {
            failure = .service(
                "SERVICE_FAILED",
                "No provider of '\(service)' is left after \(count) tried. The last was '\(previous.provider ?? "")': "
                    + "\(previous.note ?? "it failed"). Repair it or deploy another, then resolve the incident"
            )
        } else if let broker = search.node.broker {
            let message = "The broker '\(broker)' offers \(selection.eligible.count) providers of '\(service)'"
            failure = .service("NO_SERVICE", message + ". Register more with it, then resolve the incident")
        } else {
            failure.message += ". Then resolve the incident"
        }
        try recordUnbound(search.binding, failure)
        switch search.node.onEmpty {
        case .skip where search.isBody: try loops.beginLoop(search.active, through: [])
        case .skip: try finish(search.active, with: VariableDocument(), service: service)
        case .error(let code): try throwOrRaise(code, failure, at: search.active)
        default: try incidents.raise(failure, at: search.active.record, job: nil)
        }
    }

    private func recordUnbound(_ draft: ServiceBindingRecord, _ failure: StepFailure) throws {
        var binding = draft
        binding.state = .unbound
        binding.reason = String(failure.message.prefix(4_096))
        binding.variables = VariableDocument()
        binding.endedAt = now
        try record(binding)
    }

    func record(_ draft: ServiceBindingRecord) throws {
        var binding = draft
        if binding.key == Key(0) { binding.key = newKey() }
        try emit(ServiceBindingAdded(binding))
    }

    /// An error that nothing catches becomes the incident.
    func throwOrRaise(_ code: String, _ failure: StepFailure, at active: ActiveElement) throws {
        let none = VariableDocument()
        if try errors.throwError(
            code: code,
            message: failure.message,
            variables: none,
            from: active,
            includingOrigin: true
        ) {
            return
        }
        try incidents.raise(failure, at: active.record, job: nil)
    }

    // MARK: Multiservice and generic nodes

    private func beginMultiservice(_ found: ServiceSearch, _ selection: ServiceSelection) throws {
        var search = found
        let (least, most) = search.node.providerCounts ?? (1, 1)
        let chosen = selection.eligible.count < least ? [] : Array(selection.eligible.prefix(most))
        search.binding.candidates = selection.candidates(chosen: chosen, tried: []).serialized()
        guard selection.eligible.count >= least else { return try findNone(search, selection, after: nil) }
        try loops.beginLoop(search.active, through: chosen.map { selection.all.values[$0] })
        search.binding.state = .discovered
        search.binding.reason =
            "\(chosen.count) of the \(selection.eligible.count) providers that qualify, according to "
            + "\(selection.chooser), are called"
        search.binding.endedAt = now
        try record(search.binding)
    }

    /// An item of a generic node's list: a name, or `{service, inputs}`.
    private static func member(_ item: FEELValue) -> (service: String, inputs: FEELContext)? {
        if case .string(let name) = item { return (name, FEELContext()) }
        guard case .context(let entry) = item, case .string(let name)? = entry["service"] ?? entry["node"] else {
            return nil
        }
        switch entry["inputs"] ?? .null {
        case .context(let inputs): return (name, inputs)
        case .null: return (name, FEELContext())
        default: return nil
        }
    }

    /// Nothing of a generic node runs unless all of its items are in the pool.
    func checkPool(of active: ActiveElement, has items: [FEELValue]) throws {
        guard let pool = active.serviceNode?.pool, !items.isEmpty else { return }
        let members = try serviceSelector.serviceRepository(of: active.instance.record.tenantID).members(ofPool: pool)
        let known = Set(members)
        for item in items where Self.member(item).map({ known.contains($0.service) }) != true {
            let got = String(decoding: VariableConversion.json(of: item).prefix(200), as: UTF8.self)
            throw StepFailure.service(
                "UNKNOWN_MEMBER",
                "\(got) is not a service of the pool '\(pool)'. Its members are: \(members.quotedServiceNames). "
                    + "Correct the list, or deploy the service with this pool in its 'pools', then resolve the "
                    + "incident"
            )
        }
    }
}
