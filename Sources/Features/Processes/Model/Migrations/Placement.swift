import BPMNModel
import Records

/// The active element instances of a process instance. A scope precedes its children.
struct ActiveElements {
    private(set) var records: [ElementInstanceRecord] = []
    private var positions: [Key: Int] = [:]
    private var positionsByElement: [TextID: [Int]] = [:]
    private var childCounts: [Key: Int32] = [:]

    subscript(key: Key) -> ElementInstanceRecord? { positions[key].map { records[$0] } }

    mutating func append(_ record: ElementInstanceRecord) {
        positions[record.key] = records.count
        positionsByElement[TextID(record.elementID), default: []].append(records.count)
        if let scope = record.scopeKey { childCounts[scope, default: 0] += 1 }
        records.append(record)
    }

    /// The number of direct children of a scope.
    func childCount(of scope: Key) -> Int32 { childCounts[scope] ?? 0 }

    func instances(of elementID: String) -> [ElementInstanceRecord] {
        (positionsByElement[TextID(elementID)] ?? []).map { records[$0] }
    }

    /// The scopes around an element instance, innermost first.
    func scopes(around record: ElementInstanceRecord) -> [ElementInstanceRecord] {
        var scopes: [ElementInstanceRecord] = []
        var next = record.scopeKey
        while let scope = next.flatMap({ self[$0] }) {
            scopes.append(scope)
            next = scope.scopeKey
        }
        return scopes
    }
}

extension ElementKind {
    /// Whether it contains instances of an activity, not elements of the model.
    var isHolder: Bool { self == .multiInstanceBody || self == .adHocSubProcess }
}

extension Element {
    /// Whether it can contain several inner instances, each with its own variables.
    var holdsInstances: Bool { loop != nil || kind == .adHocSubProcess }
}

/// An element that a client wants to be activated, and where.
struct Placement {
    /// Its index in the model.
    var element: Int
    var variables: [ScopedVariables] = []
    /// The scope in which it is activated, directly or in new scopes in between; nil for the only one there is.
    var ancestor: ElementInstanceRecord?
    /// Whether it gets a new inner instance of an ad-hoc sub-process around it, as with a start instruction.
    var entersAdHoc = false
}

/// Places tokens at elements without a flow, for start instructions, modifications and changes.
struct Placements: EnginePart, EmitsEvents, QueuesSteps, UsesAdHocSubProcesses, UsesIncidents, UsesLifecycle,
    UsesTriggers, UsesVariables
{
    let core: Core<Self>

    /// - Throws: a rejection, if there are too many to be changed at once.
    func activeElements(of instance: Key) throws -> ActiveElements {
        let limit = environment.limits.elementsPerChange
        var elements = ActiveElements()
        if let root = try state.elementInstance(instance), !root.state.isFinal { elements.append(root) }
        var next = 0
        while next < elements.records.count {
            let scope = elements.records[next]
            next += 1
            guard scope.activeChildren > 0 else { continue }
            let children = try state.activeChildren(
                scope: scope.key,
                processInstance: instance,
                limit: limit - elements.records.count + 1
            )
            for child in children { elements.append(child) }
            guard elements.records.count <= limit else {
                throw Rejection(
                    .invalidArgument,
                    "Process instance \(instance) has more than \(limit) active element instances, too many to change "
                        + "at once"
                )
            }
        }
        return elements
    }

    /// An element that a client may activate: any except those that only an event can enter.
    ///
    /// - Throws: a rejection that names the element and the rule.
    func placeable(_ id: String, of process: CompiledProcess) throws -> Int {
        let model = process.model
        let problem: String
        if let index = model.index(of: id) {
            let element = model.elements[index]
            let isBehindEvents = element.incoming.contains {
                model.elements[model.flows[$0].source].kind == .eventBasedGateway
            }
            switch element.kind {
            case .process: problem = "is the process itself"
            case .startEvent: problem = "is a start event"
            case .boundaryEvent: problem = "is a boundary event"
            case .eventSubProcess: problem = "is an event sub-process: activate an element inside of it"
            default:
                guard isBehindEvents else { return index }
                problem = "belongs to an event-based gateway: activate the gateway"
            }
        } else if model.flows.contains(where: { $0.id.hasSameBytes(as: id) }) {
            problem = "is a sequence flow"
        } else {
            problem = "does not exist. Check the id in the model"
        }
        throw Rejection(
            .invalidArgument,
            "'\(id.prefix(200))' of process '\(model.id)' cannot be activated: it \(problem)"
        )
    }

    /// Activates an element inside its scopes; missing scopes are created, without their start events and input
    /// mappings.
    ///
    /// - Parameters:
    ///   - elements: receives the new element instances.
    ///   - ended: the element instances that the same command terminates.
    func place(
        _ placement: Placement,
        in instance: InstanceContext,
        _ elements: inout ActiveElements,
        ended: Set<Key> = []
    ) throws {
        let model = instance.process.model
        var path = [placement.element]
        while let parent = model.elements[path[0]].parent { path.insert(parent, at: 0) }
        let innermost = try innermostScope(for: placement, path: path, in: instance, elements)
        let missing = path.drop { !model.elements[$0].id.hasSameBytes(as: innermost.elementID) }.dropFirst()
        let entered = placement.ancestor == nil ? path : Array(missing)
        try checkHolders(on: entered, of: placement, from: innermost, in: instance.process)
        let known = [innermost] + elements.scopes(around: innermost)
        try checkSurvives(known, around: model.elements[placement.element], ended: ended)
        for local in placement.variables {
            guard let id = local.scopeID else {
                try self.variables.setForClient(local.variables, at: try located(instance.key).record, isLocal: true)
                continue
            }
            guard path.contains(where: { model.elements[$0].id.hasSameBytes(as: id) }) else {
                throw Rejection(
                    .invalidArgument,
                    "The variables are for '\(id.prefix(200))', which is neither element "
                        + "'\(model.elements[placement.element].id)' nor a scope around it"
                )
            }
            if let scope = known.first(where: { $0.elementID.hasSameBytes(as: id) }) {
                try self.variables.setForClient(local.variables, at: scope, isLocal: true)
            }
        }
        try triggers.endInterruption(of: innermost.key)
        var scope = innermost.key
        let waits = innermost.state == .activating
        for index in missing {
            if placement.entersAdHoc, let parent = model.elements[index].parent, model.elements[parent].adHoc != nil {
                let inner = try adHocSubProcesses.enterInnerInstance(of: parent, scope: scope, instance: instance)
                if !waits { try activateAroundPlaced(inner) }
                scope = inner.key
            }
            let active = try enterPlaced(index, scope: scope, instance: instance, variables: placement.variables)
            if index == placement.element {
                if !waits { enqueue(.activate(active.key)) }
            } else {
                if !waits { try activatePlacedScope(active, for: model.elements[placement.element]) }
                if let record = try state.elementInstance(active.key) { elements.append(record) }
                scope = active.key
            }
        }
    }

    /// An inner instance of a loop needs an item, so none can be made up. One of an ad-hoc sub-process can, unless the
    /// element runs outside of inner instances or would have to wait for its turn.
    private func checkHolders(
        on path: [Int],
        of placement: Placement,
        from innermost: ElementInstanceRecord,
        in process: CompiledProcess
    ) throws {
        for (index, child) in zip(path, path.dropFirst()) where process.model.elements[index].holdsInstances {
            let holder = process.model.elements[index]
            let isBusy = holder.adHoc?.isSequential == true && innermost.elementID.hasSameBytes(as: holder.id)
            let isOutside = process.model.elements[child].kind == .eventSubProcess || process.isSharedJoin(child)
            if placement.entersAdHoc, holder.loop == nil, !isBusy, !isOutside { continue }
            throw Rejection(
                .invalidArgument,
                "'\(process.model.elements[placement.element].id)' is inside of the loop or ad-hoc sub-process "
                    + "'\(holder.id)'. Move something there that is active, or choose its scope by its key"
            )
        }
    }

    /// An element must not be activated in a scope that ends with this command, or is ending already.
    ///
    /// - Parameter scopes: innermost first.
    private func checkSurvives(_ scopes: [ElementInstanceRecord], around target: Element, ended: Set<Key>) throws {
        if let scope = scopes.first(where: { ended.contains($0.key) }) {
            throw Rejection(
                .invalidArgument,
                "Element '\(target.id)' cannot be activated inside '\(scope.elementID)' (\(scope.key)), which the "
                    + "same modification terminates. Terminate only the elements inside it, or choose an ancestor "
                    + "outside it"
            )
        }
        if scopes[0].state == .activated, try lifecycle.isEnding(scopes.map(\.key)) {
            throw Rejection(
                .invalidState,
                "Element '\(target.id)' cannot be activated inside '\(scopes[0].elementID)', which is ending. Try "
                    + "again when it has ended"
            )
        }
    }

    /// Activates the elements that were placed in a scope before it was activated.
    func activatePlaced(in scope: Key, of instance: Key) throws {
        for child in try state.activeChildren(scope: scope, processInstance: instance, limit: .max) {
            if child.state == .activating { enqueue(.activate(child.key)) }
            if child.awaitsProcess, try !located(child).element.waitsForAll { enqueue(.complete(child.key)) }
        }
    }

    /// Whether elements were placed in a scope before its activation, so that it continues with those.
    func beginsWithPlaced(_ active: ActiveElement) throws -> Bool {
        guard active.record.activeChildren > 0, active.element.kind != .process,
            let first = try state.activeChildren(scope: active.key, processInstance: active.instance.key, limit: 1)
                .first,
            first.kind != .startEvent
        else { return false }
        do {
            try activateAroundPlaced(active)
            try activatePlaced(in: active.key, of: active.instance.key)
        } catch let failure as StepFailure {
            try incidents.raise(failure, at: active.record, job: nil)
        }
        return true
    }

    /// The innermost existing scope.
    private func innermostScope(
        for placement: Placement,
        path: [Int],
        in instance: InstanceContext,
        _ elements: ActiveElements
    ) throws -> ElementInstanceRecord {
        let model = instance.process.model
        let target = model.elements[placement.element].id
        if let ancestor = placement.ancestor {
            let isAround = path.dropLast().contains { model.elements[$0].id.hasSameBytes(as: ancestor.elementID) }
            guard isAround, ancestor.state == .activated, !ancestor.kind.isHolder else {
                throw Rejection(
                    .invalidArgument,
                    "Element instance \(ancestor.key) of '\(ancestor.elementID)' is not an active scope around element "
                        + "'\(target)'"
                )
            }
            return ancestor
        }
        // A scope whose activation is delayed by a listener or an incident accepts the element, and starts with it.
        let isBeginning = elements[instance.key]?.state == .activating
        for index in path.dropLast().reversed() {
            let id = model.elements[index].id
            let found = try elements.instances(of: id).filter { scope in
                guard isBeginning else { return scope.state == .activated }
                // An empty scope must start normally.
                let holds = try state.elementInstance(scope.key)?.activeChildren ?? 0
                return scope.state == .activating && (scope.scopeKey == nil || holds > 0)
            }
            if found.count == 1 { return found[0] }
            guard found.isEmpty else {
                throw Rejection(
                    .invalidArgument,
                    "'\(id)' has \(found.count) active instances in which element '\(target)' could be activated; "
                        + "choose one by its key as the ancestor"
                )
            }
        }
        throw Rejection(.invalidState, "Process instance \(instance.key) is ending")
    }

    /// Enters an element with its local variables, without activating it yet.
    private func enterPlaced(
        _ index: Int,
        scope: Key,
        instance: InstanceContext,
        variables: [ScopedVariables]
    ) throws -> ActiveElement {
        var active = lifecycle.newElement(index, scope: scope, instance: instance, consumedFlows: 0)
        try emit(ElementEntered(record: active.record, consumedFlows: 0, takenFlows: []))
        active.isNew = false
        for local in variables where local.scopeID?.hasSameBytes(as: active.element.id) ?? false {
            try self.variables.setAllLocal(local.variables, of: active)
        }
        return active
    }

    private func activateAroundPlaced(_ active: ActiveElement) throws {
        var active = active
        if active.record.kind == .adHocSubProcessInnerInstance { return try lifecycle.enterActivated(&active) }
        try lifecycle.activateScope(active, start: nil, chain: try scopeChain(active.record))
        if active.record.kind == .adHocSubProcess { try adHocSubProcesses.prepareAroundPlaced(located(active.key)) }
    }

    private func activatePlacedScope(_ active: ActiveElement, for target: Element) throws {
        let problem: String
        do {
            try activateAroundPlaced(active)
            guard expressionSteps > environment.limits.expressionSteps else { return }
            problem = "its expressions and those of others take too long"
        } catch let failure as StepFailure {
            problem = failure.message
        }
        throw Rejection(
            .invalidArgument,
            "'\(active.element.id)' cannot be activated around element '\(target.id)': \(problem)"
        )
    }

    private static var recentElementLimit: Int { 100_000 }

    /// The element instances of a process instance, including those that have ended, newest first.
    func recentElements(of instance: Key) throws -> [ElementInstanceRecord] {
        try state.rows(ElementInstanceRecord.self)
            .scan(ElementInstanceRecord.process, [.key(instance)], isReversed: true, limit: Self.recentElementLimit)
    }
}
