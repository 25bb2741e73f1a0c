import BPMNModel
import Basics
import FEEL
import Records
package import StateMachine

/// Reads variables, and is the only way for the rest of the engine to write them. Each kind of writer has an entry,
/// which applies its access list and locks; `VariableStore` then checks the types.
struct Variables: EnginePart, UsesDataTypes, UsesOutputCollections, UsesRegions, UsesServiceData, UsesVariableStore,
    UsesSensitiveValues
{
    let core: Core<Self>

    /// Writes for a client: exactly at an element instance, or where the variables are seen from it.
    ///
    /// - Throws: a rejection if a region has locked one of them.
    func setForClient(_ document: VariableDocument, at record: ElementInstanceRecord, isLocal: Bool) throws {
        try regions.checkUnlocked(document.entries.map(\.name), at: record, isLocal: isLocal)
        let (instance, document) = (record.processInstanceKey, try sensitiveValues.unmasked(document, at: record))
        if isLocal { return try variableStore.setAllLocal(document, scope: record.key, instance: instance) }
        try variableStore.propagateAll(document, chain: try scopeChain(record)[...], instance: instance)
    }

    /// Writes an element's result, or keeps it until the element completes if a region has locked some of it. Values
    /// of the wrong type stay with the element.
    ///
    /// - Parameter isEarly: whether the element completes only after what it interrupts has ended, which may be a
    ///   region that restores these variables.
    /// - Throws: `StepFailure` if a service node's write list does not have one of them.
    func deliver(_ result: VariableDocument, of active: ActiveElement, chain: ArraySlice<Key>, isEarly: Bool = false)
        throws
    {
        if active.element.isServiceNode, let binding = try state.serviceBinding(of: active.key) {
            try serviceData.checkWritable(result, by: binding, at: active)
        }
        let fitting = try dataTypes.holdingMisfits(of: result, at: active, chain: chain)
        try writeWhenUnlocked(fitting, of: active, chain: chain, isEarly: isEarly)
    }

    /// Writes the result of an element's end listener. Access lists restrict only its provider.
    func deliver(listenerResult result: VariableDocument, of active: ActiveElement) throws {
        let chain = try scopeChain(active.record).dropFirst()
        try writeWhenUnlocked(
            try dataTypes.holdingMisfits(of: result, at: active, chain: chain),
            of: active,
            chain: chain
        )
    }

    /// Writes what the model sets while an element is active, such as a service node's `out`. Locked variables wait
    /// until the element completes.
    func writeWhenUnlocked(
        _ document: VariableDocument,
        of active: ActiveElement,
        chain: ArraySlice<Key>,
        isEarly: Bool = false
    ) throws {
        guard try !regions.defers(document, of: active, chain: chain, isEarly: isEarly) else { return }
        try variableStore.propagateAll(document, chain: chain, instance: active.instance.key)
    }

    /// Writes what the model sets when an element completes, such as its output mappings. `Regions.locksExit` has
    /// waited for their locks.
    ///
    /// - Throws: `StepFailure` if one of them is locked all the same.
    func writeAtExit(_ document: VariableDocument, of active: ActiveElement, chain: ArraySlice<Key>) throws {
        try regions.requireUnlocked(document, of: active, chain: chain)
        try variableStore.propagateAll(document, chain: chain, instance: active.instance.key)
    }

    /// Writes an element's own variable, which takes no lock.
    func setLocal(_ name: String, _ value: [UInt8], of owner: ActiveElement) throws {
        try variableStore.setLocal(name, value, scope: owner.key, instance: owner.instance.key, owner: owner.record)
    }

    func setAllLocal(_ document: VariableDocument, of owner: ActiveElement) throws {
        try variableStore.setAllLocal(document, scope: owner.key, instance: owner.instance.key, owner: owner.record)
    }

    /// The same for an owner that is known by its key. It must be inside the process, whose variables may be locked.
    func setLocal(_ name: String, _ value: [UInt8], scope: Key, instance: Key) throws {
        guard scope != instance else { throw ExecutionFault("The process variable '\(name)' was written as a local") }
        try variableStore.setLocal(name, value, scope: scope, instance: instance)
    }

    /// Creates variables in a new scope, which is empty and has no locks yet.
    func createAll(_ document: VariableDocument, scope: Key, instance: Key) throws {
        try variableStore.createAll(document, scope: scope, instance: instance)
    }

    /// Everything visible from a scope; inner values hide outer ones. In the order of names within each scope,
    /// outermost scope first.
    func visibleVariables(chain: [Key], instance: Key, only names: [String]) throws -> VariableDocument {
        if !names.isEmpty {
            var entries: [VariableDocument.Entry] = []
            for name in names where !entries.contains(where: { $0.name.hasSameBytes(as: name) }) {
                guard let value = try nearest(name, chain: chain[...], instance: instance) else { continue }
                entries.append(.init(name: name, value: value))
            }
            return VariableDocument(entries)
        }
        let scopes = try chain.reversed().map { try locals(of: $0, instance: instance) }.filter { !$0.isEmpty }
        // Usually one scope has them all, and no name can hide another.
        if scopes.count == 1 { return VariableDocument(scopes[0]) }
        var entries: [VariableDocument.Entry] = []
        var positions: [TextID: Int] = [:]
        for variables in scopes {
            for found in variables {
                if let position = positions[TextID(found.name)] {
                    entries[position].value = found.value
                } else {
                    positions[TextID(found.name)] = entries.count
                    entries.append(found)
                }
            }
        }
        return VariableDocument(entries)
    }

    /// The variables of an instance's own scope, as clients see them.
    func shownVariables(of instance: Key, only names: [String]) throws -> VariableDocument {
        var document = try visibleVariables(chain: [instance], instance: instance, only: names)
        for row in try state.variables(scope: instance, processInstance: instance) where row.hiddenValue != nil {
            guard let place = document.entries.firstIndex(where: { $0.name.hasSameBytes(as: row.name) }) else {
                continue
            }
            document.entries[place].value = row.shownValue
        }
        return document
    }

    /// The value of the nearest variable with this name; nil if there is none.
    func stored(_ name: String, chain: ArraySlice<Key>, instance: Key) throws -> FEELValue? {
        try nearest(name, chain: chain, instance: instance).map { try VariableConversion.value(of: $0) }
    }

    /// The same as JSON.
    fileprivate func nearest(_ name: String, chain: ArraySlice<Key>, instance: Key) throws -> [UInt8]? {
        for scope in chain {
            if let found = try state.variable(name, scope: scope, processInstance: instance),
                let value = try outputCollections.wholeValue(of: found)
            {
                return value
            }
        }
        return nil
    }

    /// The variables directly in an element's scope.
    func visibleLocals(of active: ActiveElement) throws -> VariableDocument {
        VariableDocument(try locals(of: active.key, instance: active.instance.key))
    }

    func locals(of scope: Key, instance: Key) throws -> [VariableDocument.Entry] {
        try state.variables(scope: scope, processInstance: instance).compactMap { found in
            try outputCollections.wholeValue(of: found).map { .init(name: found.name, value: $0) }
        }
    }

    func checkNames(_ document: VariableDocument) throws {
        let limit = environment.limits.variableNameBytes
        var names = Set<[UInt8]>(minimumCapacity: document.entries.count)
        for entry in document.entries {
            guard !entry.name.isEmpty, entry.name.utf8.count <= limit else {
                throw Rejection(
                    .invalidArgument,
                    "A variable name must have 1 to \(limit) bytes, not \(entry.name.utf8.count)"
                )
            }
            guard names.insert(Array(entry.name.utf8)).inserted else {
                throw Rejection(.invalidArgument, "The variable '\(entry.name.prefix(100))' is given more than once")
            }
        }
    }
}

extension Transaction {
    /// The nearest variable with this name as a worker gets it, in JSON; nil if there is none.
    package func visibleVariable(_ name: String, chain: ArraySlice<Key>, instance: Key) throws -> [UInt8]? {
        try Execution(self).variables.nearest(name, chain: chain, instance: instance)
    }
}
