import BPMNModel
import FEEL
import Records

extension Execution {
    /// Writes a variable exactly in a scope.
    func setLocal(_ name: String, _ value: [UInt8], scope: Key, instance: Key) throws {
        // The variables of a sub-process are checked when it starts, and when a client sets them.
        if scope == instance { try checkType(of: name, value, in: scope, instance: instance) }
        if let known = try state.variable(name, scope: scope, processInstance: instance) {
            try update(known, value)
        } else {
            try create(name, value, scope: scope, instance: instance)
        }
    }

    /// Writes a variable into the nearest scope that holds its name, else into the process instance.
    func propagate(_ name: String, _ value: [UInt8], chain: ArraySlice<Key>, instance: Key) throws {
        try checkType(of: name, value, along: chain, instance: instance)
        if try self.instance(instance).process.regions != nil {
            return try propagateThroughRegions(name, value, chain: chain, instance: instance)
        }
        for scope in chain {
            if let known = try state.variable(name, scope: scope, processInstance: instance) {
                return try update(known, value)
            }
        }
        // A variable that propagates from the process itself stays there, and may already exist.
        if chain.last != instance, let known = try state.variable(name, scope: instance, processInstance: instance) {
            return try update(known, value)
        }
        try create(name, value, scope: instance, instance: instance)
    }

    private func update(_ known: VariableRecord, _ value: [UInt8]) throws {
        guard known.value != value else { return }
        try pinForSnapshots(known.name, scope: known.scopeKey, instance: known.processInstanceKey)
        try emit(VariableUpdated(key: known.key, value: value))
        try note(.update, of: known.name, scope: known.scopeKey, instance: known.processInstanceKey)
    }

    private func create(_ name: String, _ value: [UInt8], scope: Key, instance: Key) throws {
        try pinForSnapshots(name, scope: scope, instance: instance)
        try emit(
            VariableCreated(
                VariableRecord(
                    key: newKey(),
                    scopeKey: scope,
                    processInstanceKey: instance,
                    name: name,
                    value: value
                )
            )
        )
        try note(.create, of: name, scope: scope, instance: instance)
    }

    /// Creates variables in a new scope that is known to be empty.
    func createAll(_ document: VariableDocument, scope: Key, instance: Key) throws {
        for entry in document.entries { try create(entry.name, entry.value, scope: scope, instance: instance) }
    }

    func setAllLocal(_ document: VariableDocument, scope: Key, instance: Key) throws {
        for entry in document.entries { try setLocal(entry.name, entry.value, scope: scope, instance: instance) }
    }

    func propagateAll(_ document: VariableDocument, chain: ArraySlice<Key>, instance: Key) throws {
        for entry in document.entries { try propagate(entry.name, entry.value, chain: chain, instance: instance) }
    }

    /// Everything visible from a scope; inner values hide outer ones. In the order of names within each scope,
    /// outermost scope first.
    func visibleVariables(chain: [Key], instance: Key, only names: [String]) throws -> VariableDocument {
        if !names.isEmpty {
            var entries: [VariableDocument.Entry] = []
            for name in names where !entries.contains(where: { $0.name.hasSameBytes(as: name) }) {
                for scope in chain {
                    if let found = try state.variable(name, scope: scope, processInstance: instance) {
                        entries.append(.init(name: name, value: found.value))
                        break
                    }
                }
            }
            return VariableDocument(entries)
        }
        var entries: [VariableDocument.Entry] = []
        var positions: [TextID: Int] = [:]
        for scope in chain.reversed() {
            for found in try state.variables(scope: scope, processInstance: instance) {
                if let position = positions[TextID(found.name)] {
                    entries[position].value = found.value
                } else {
                    positions[TextID(found.name)] = entries.count
                    entries.append(.init(name: found.name, value: found.value))
                }
            }
        }
        return VariableDocument(entries)
    }

    /// Runs the input mappings: variables local to the element, in order, later sources see earlier targets. A nested
    /// target makes a variable that holds only what the mappings define (camunda8.md, section 2.3), but it hides
    /// nothing else of an outer variable with this name from the sources that follow.
    func applyInputMappings(_ active: ActiveElement, chain: [Key]) throws {
        let mappings = active.element.inputMappings
        guard !mappings.isEmpty else { return }
        let outer = chain.dropFirst()
        var local: [TextID: FEELValue] = [:]
        // The values that sources see instead of stored variables.
        var visible: [TextID: FEELValue] = [:]
        var order: [TextID] = []
        if !active.isNew {
            // Ignores values that an earlier attempt left in the element's own scope.
            for name in mappings.map({ TextID($0.target[0]) }) where visible[name] == nil {
                visible[name] = try stored(name.text, chain: outer, instance: active.instance.key) ?? .null
            }
        }
        for mapping in mappings {
            let value = try mappedValue(mapping, active: active, chain: chain, overlay: visible)
            let name = TextID(mapping.target[0])
            let path = mapping.target.dropFirst()
            if local[name] == nil { order.append(name) }
            local[name] = nested(path, value: value, in: local[name])
            var seen = visible[name]
            if seen == nil, !path.isEmpty { seen = try stored(name.text, chain: outer, instance: active.instance.key) }
            visible[name] = nested(path, value: value, in: seen)
        }
        for name in order {
            guard let value = local[name] else { continue }
            try setLocal(
                name.text,
                VariableConversion.json(of: value),
                scope: active.key,
                instance: active.instance.key
            )
        }
    }

    /// Runs the output mappings. Only their targets propagate, and a nested target keeps its siblings.
    func applyOutputMappings(_ active: ActiveElement, chain: [Key]) throws {
        let mappings = active.element.outputMappings
        guard !mappings.isEmpty else { return }
        // The output element of a loop instance may be one of its local variables (camunda8.md, section 2.13).
        let targets = active.isLoopInstance ? chain[...] : chain.dropFirst()
        var results: [(name: String, value: FEELValue)] = []
        for mapping in mappings {
            let value = try mappedValue(mapping, active: active, chain: chain, overlay: [:])
            let name = mapping.target[0]
            let position = results.firstIndex { $0.name.hasSameBytes(as: name) }
            var base = position.map { results[$0].value }
            if base == nil, mapping.target.count > 1 {
                base = try stored(name, chain: targets, instance: active.instance.key)
            }
            let merged = nested(mapping.target.dropFirst(), value: value, in: base)
            if let position { results[position].value = merged } else { results.append((name, merged)) }
        }
        let document = VariableDocument(
            results.map { .init(name: $0.name, value: VariableConversion.json(of: $0.value)) }
        )
        // All or none are written, because a retry evaluates them all again.
        for entry in document.entries {
            try checkType(of: entry.name, entry.value, along: targets, instance: active.instance.key)
        }
        try propagateAll(document, chain: targets, instance: active.instance.key)
    }

    /// The value of the nearest variable with this name; nil if there is none.
    func stored(_ name: String, chain: ArraySlice<Key>, instance: Key) throws -> FEELValue? {
        for scope in chain {
            if let found = try state.variable(name, scope: scope, processInstance: instance) {
                return try VariableConversion.value(of: found.value)
            }
        }
        return nil
    }

    private func mappedValue(
        _ mapping: VariableMapping,
        active: ActiveElement,
        chain: [Key],
        overlay: [TextID: FEELValue]
    ) throws -> FEELValue {
        guard let source = mapping.source else { return .null }
        do {
            return try evaluate(source, in: active, chain: chain, overlay: overlay)
        } catch let failure as StepFailure {
            throw StepFailure(type: .ioMapping, message: failure.message)
        }
    }

    /// A context with `value` at the end of the path; other entries of `base` stay.
    func nested(_ path: ArraySlice<String>, value: FEELValue, in base: FEELValue?) -> FEELValue {
        guard let name = path.first else { return value }
        var context = FEELContext()
        if case .context(let known) = base { context = known }
        context[name] = nested(path.dropFirst(), value: value, in: context[name])
        return .context(context)
    }
}
