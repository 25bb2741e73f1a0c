import BPMNModel
import JSON
import Records

/// The only part that emits variable events, so that every write is seen by type checks, snapshots and conditions.
///
/// It does not look at locks, so only `Variables` uses it, and `RegionVariables` for a region that holds them.
struct VariableStore: EnginePart, EmitsEvents, UsesConditions, UsesDataTypes, UsesRegionVariables, UsesUndoLog,
    UsesSensitiveValues, UsesDataSubjects
{
    let core: Core<Self>

    /// Writes a variable exactly in a scope.
    ///
    /// - Parameter owner: the scope's element, if it may not be in the state yet.
    func setLocal(_ name: String, _ value: [UInt8], scope: Key, instance: Key, owner: ElementInstanceRecord? = nil)
        throws
    {
        // The variables of a sub-process are checked when it starts, and when a client sets them.
        if scope == instance { try dataTypes.checkType(of: name, value, in: scope, instance: instance) }
        if let known = try state.variable(name, scope: scope, processInstance: instance) {
            try update(known, value, owner: owner)
        } else {
            try create(name, value, scope: scope, instance: instance, owner: owner)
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

    private func update(_ known: VariableRecord, _ value: [UInt8], owner: ElementInstanceRecord? = nil) throws {
        guard known.value != value else { return }
        try regionVariables.pinForSnapshots(known.name, scope: known.scopeKey, instance: known.processInstanceKey)
        let row = try holding(value, in: known, owner: owner)
        try emit(VariableUpdated(key: row.key, value: row.shownValue, hiddenValue: row.hiddenValue))
        // A worker that returns 100 for 100.0 has changed nothing that a condition can see.
        guard !CanonicalJSON.areEqual(known.value, value) else { return }
        try conditions.note(.update, of: known.name, scope: known.scopeKey, instance: known.processInstanceKey)
    }

    private func create(
        _ name: String,
        _ value: [UInt8],
        scope: Key,
        instance: Key,
        owner: ElementInstanceRecord? = nil
    ) throws {
        try regionVariables.pinForSnapshots(name, scope: scope, instance: instance)
        try emitCreated(name, value, scope: scope, instance: instance, owner: owner)
        try conditions.note(.create, of: name, scope: scope, instance: instance)
    }

    private func emitCreated(
        _ name: String,
        _ value: [UInt8],
        scope: Key,
        instance: Key,
        owner: ElementInstanceRecord? = nil
    ) throws {
        let row = VariableRecord(key: newKey(), scopeKey: scope, processInstanceKey: instance, name: name)
        try emit(VariableCreated(try holding(value, in: row, owner: owner)))
    }

    private func holding(_ value: [UInt8], in row: VariableRecord, owner: ElementInstanceRecord?) throws
        -> VariableRecord
    {
        var row = row
        row.value = value
        if let shown = try sensitiveValues.shown(row, owner: owner) {
            (row.shownValue, row.hiddenValue) = (shown, String(decoding: value, as: UTF8.self))
        }
        return row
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
        try sensitiveValues.expect(document, instance: instance)
        for entry in document.entries { try create(entry.name, entry.value, scope: scope, instance: instance) }
        try dataSubjects.note(after: document, instance: instance)
    }

    func setAllLocal(_ document: VariableDocument, scope: Key, instance: Key, owner: ElementInstanceRecord? = nil)
        throws
    {
        try sensitiveValues.expect(document, instance: instance)
        for entry in document.entries {
            try setLocal(entry.name, entry.value, scope: scope, instance: instance, owner: owner)
        }
        try dataSubjects.note(after: document, instance: instance)
    }

    func propagateAll(_ document: VariableDocument, chain: ArraySlice<Key>, instance: Key) throws {
        try sensitiveValues.expect(document, instance: instance)
        for entry in document.entries { try propagate(entry.name, entry.value, chain: chain, instance: instance) }
        try dataSubjects.note(after: document, instance: instance)
    }
}
