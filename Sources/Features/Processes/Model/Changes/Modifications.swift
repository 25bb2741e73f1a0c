import BPMNModel
import Records

/// Activates and terminates elements of a running instance for an operator.
struct Modifications: EnginePart, UsesLifecycle, UsesMessageWaits, UsesPlacements, UsesSuspensions, UsesVariables {
    let core: Core<Self>

    /// Modifies an instance: activations first, then terminations.
    func modify(_ command: Command.ModifyInstance) throws -> Answer {
        guard !command.activations.isEmpty || !command.moves.isEmpty || !command.terminations.isEmpty else {
            throw Rejection(.invalidArgument, "The modification needs at least one instruction")
        }
        let instance = try changeable(command.key)
        var elements = try self.placements.activeElements(of: instance.key)
        var ended: [ElementInstanceRecord] = []
        var placements: [Placement] = []
        for termination in command.terminations {
            ended += try selected(termination, elements, in: instance)
            try checkExtent(placements, ended)
        }
        for activation in command.activations {
            placements.append(
                Placement(
                    element: try self.placements.placeable(activation.elementID, of: instance.process),
                    variables: activation.variables,
                    ancestor: try activation.ancestorKey.map { try ancestor($0, elements, in: instance) }
                )
            )
        }
        for move in command.moves {
            let element = try self.placements.placeable(move.targetID, of: instance.process)
            for source in try selected(move.source, elements, in: instance) {
                guard source.scopeKey != nil else {
                    throw Rejection(
                        .invalidArgument,
                        "Process instance \(instance.key) itself cannot be moved. Choose an element inside it"
                    )
                }
                let ancestor = try ancestor(move.ancestor, of: source, target: element, elements, in: instance)
                placements.append(Placement(element: element, variables: move.variables, ancestor: ancestor))
                ended.append(source)
            }
            try checkExtent(placements, ended)
        }
        try checkExtent(placements, ended)
        let bytes = placements.reduce(0) { $0 + $1.variables.reduce(0) { $0 + $1.variables.byteCount } }
        guard bytes <= CommandSize.variableBytes else {
            throw Rejection(
                .invalidArgument,
                "The variables for all that is activated have \(bytes) bytes, and the limit is "
                    + "\(CommandSize.variableBytes). Change fewer element instances at once"
            )
        }
        for document in placements.flatMap(\.variables) { try variables.checkNames(document.variables) }
        messageWaits.exempt(instance)
        let endedKeys = Set(ended.map(\.key))
        for placement in placements { try self.placements.place(placement, in: instance, &elements, ended: endedKeys) }
        for key in try outermost(ended, elements, in: instance) { try lifecycle.terminate(key) }
        return .done
    }

    private func checkExtent(_ placements: [Placement], _ ended: [ElementInstanceRecord]) throws {
        let limit = environment.limits.instructionsPerModification
        guard placements.count + ended.count > limit else { return }
        throw Rejection(
            .invalidArgument,
            "A modification can activate and terminate at most \(limit) element instances at once, not "
                + "\(placements.count + ended.count) or more"
        )
    }

    /// The active instance with this key.
    func changeable(_ key: Key) throws -> InstanceContext {
        guard let record = try state.processInstance(key), record.state == .active else {
            throw Rejection(.notFound, "No active process instance with key \(key) exists. It may have ended")
        }
        let instance = try instance(key)
        try suspensions.checkIsRunning(instance)
        return instance
    }

    private func selected(
        _ selection: ElementSelection,
        _ elements: ActiveElements,
        in instance: InstanceContext
    ) throws -> [ElementInstanceRecord] {
        let found: [ElementInstanceRecord]
        let wanted: String
        switch selection {
        case .instance(let key):
            found = elements[key].map { [$0] } ?? []
            wanted = "an active element instance with key \(key)"
        case .element(let id):
            // For a looping activity, selects the loop's body.
            found = elements.instances(of: id).filter { record in
                guard let scope = record.scopeKey.flatMap({ elements[$0] }) else { return true }
                return !scope.elementID.hasSameBytes(as: id)
            }
            wanted = "active instances of element '\(id.prefix(200))'"
        }
        let active = found.filter { $0.state != .terminating }
        guard !active.isEmpty else {
            throw Rejection(
                .invalidArgument,
                "This needs \(wanted) in process instance \(instance.key), but there "
                    + (found.isEmpty ? "is none" : "are only some that are being terminated")
            )
        }
        return active
    }

    private func ancestor(
        _ key: Key,
        _ elements: ActiveElements,
        in instance: InstanceContext
    ) throws -> ElementInstanceRecord {
        guard let found = elements[key] else {
            throw Rejection(
                .invalidArgument,
                "The ancestor \(key) is not an active element instance of process instance \(instance.key)"
            )
        }
        return found
    }

    /// The scope in which a move activates its target.
    private func ancestor(
        _ selection: AncestorSelection,
        of source: ElementInstanceRecord,
        target: Int,
        _ elements: ActiveElements,
        in instance: InstanceContext
    ) throws -> ElementInstanceRecord? {
        switch selection {
        case .onlyOne: return nil
        case .instance(let key): return try ancestor(key, elements, in: instance)
        case .sourceParent: return elements.scopes(around: source).first
        case .inferred:
            let model = instance.process.model
            var around: [String] = []
            var next = model.elements[target].parent
            while let index = next {
                around.append(model.elements[index].id)
                next = model.elements[index].parent
            }
            return elements.scopes(around: source).first { scope in
                !scope.kind.isHolder && around.contains { $0.hasSameBytes(as: scope.elementID) }
            }
        }
    }

    /// The outermost element instances to terminate, including the scopes that would become empty.
    private func outermost(
        _ ended: [ElementInstanceRecord],
        _ elements: ActiveElements,
        in instance: InstanceContext
    ) throws -> [Key] {
        var left: [Key: Int32] = [:]
        var order: [ElementInstanceRecord] = []
        var keys: Set<Key> = []
        var next = ended[...]
        while let record = next.popFirst() {
            guard keys.insert(record.key).inserted else { continue }
            order.append(record)
            guard let scope = record.scopeKey.flatMap({ elements[$0] }) else { continue }
            // The current count, including newly activated children.
            let count = try left[scope.key] ?? state.elementInstance(scope.key)?.activeChildren ?? 0
            left[scope.key] = count - 1
            // Tokens that wait for a process's activation do not count as its children yet.
            let isBeginning = try scope.state == .activating && !state.takenFlows(scope: scope.key).isEmpty
            if count <= 1, !isBeginning { next.append(scope) }
        }
        if keys.contains(instance.key), let caller = instance.record.parentElementInstanceKey {
            throw Rejection(
                .invalidArgument,
                "Process instance \(instance.key) was called, so something must stay active in it; terminate the call "
                    + "activity's element instance \(caller) of process instance "
                    + "\(instance.record.parentInstanceKey ?? Key(0)) instead"
            )
        }
        return order.filter { record in !elements.scopes(around: record).contains { keys.contains($0.key) } }.map(\.key)
    }
}
