import BPMNModel
import JSON
import Records

/// The only part that emits variable events, so that every write is seen by type checks, snapshots and conditions.
///
/// It does not look at locks, so only `Variables` uses it, and `RegionVariables` for a region that holds them.
struct VariableStore: EnginePart, EmitsEvents, UsesConditions, UsesDataTypes, UsesRegionVariables, UsesUndoLog {
    let core: Core<Self>

    /// Writes a variable exactly in a scope.
    func setLocal(_ name: String, _ value: [UInt8], scope: Key, instance: Key) throws {
        // The variables of a sub-process are checked when it starts, and when a client sets them.
        if scope == instance { try dataTypes.checkType(of: name, value, in: scope, instance: instance) }
        if let known = try state.variable(name, scope: scope, processInstance: instance) {
            try update(known, value)
        } else {
            try create(name, value, scope: scope, instance: instance)
        }
    }

    /// Writes a variable into the nearest scope that holds its name, else into the process instance.
    func propagate(_ name: String, _ value: [UInt8], chain: ArraySlice<Key>, instance: Key) throws {
        try dataTypes.checkType(of: name, value, along: chain, instance: instance)
        let context = try self.instance(instance)
        var chain = chain
        if context.process.isCompensable(0) {
            let rest = try undoLog.follow(name, value, along: chain, in: context)
            if rest.count < chain.count { try dataTypes.checkType(of: name, value, along: rest, instance: instance) }
            chain = rest
        }
        if context.process.regions != nil {
            return try regionVariables.propagateThroughRegions(name, value, chain: chain, instance: instance)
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
        try regionVariables.pinForSnapshots(known.name, scope: known.scopeKey, instance: known.processInstanceKey)
        try emit(VariableUpdated(key: known.key, value: value))
        // A worker that returns 100 for 100.0 has changed nothing that a condition can see.
        guard !CanonicalJSON.areEqual(known.value, value) else { return }
        try conditions.note(.update, of: known.name, scope: known.scopeKey, instance: known.processInstanceKey)
    }

    private func create(_ name: String, _ value: [UInt8], scope: Key, instance: Key) throws {
        try regionVariables.pinForSnapshots(name, scope: scope, instance: instance)
        try emitCreated(name, value, scope: scope, instance: instance)
        try conditions.note(.create, of: name, scope: scope, instance: instance)
    }

    private func emitCreated(_ name: String, _ value: [UInt8], scope: Key, instance: Key) throws {
        let row = VariableRecord(key: newKey(), scopeKey: scope, processInstanceKey: instance, name: name, value: value)
        try emit(VariableCreated(row))
    }

    /// Removes a variable that an aborted region created.
    func removeVariable(_ variable: VariableRecord) throws {
        try regionVariables.pinForSnapshots(
            variable.name,
            scope: variable.scopeKey,
            instance: variable.processInstanceKey
        )
        try emit(VariableRemoved(variable.key))
    }

    /// Gives a region its own copy of a value that it already sees. No reader notices, so nothing is checked.
    func createCopy(_ name: String, _ value: [UInt8], scope: Key, instance: Key) throws {
        try emitCreated(name, value, scope: scope, instance: instance)
    }

    /// Removes a region's copy of a variable when the region ends.
    func removeCopy(_ copy: VariableRecord) throws { try emit(VariableRemoved(copy.key)) }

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
}
