import Records

/// Isolates, publishes and restores the variables of regions. An isolated region keeps what it writes as local
/// variables of its own scope, where everything inside sees them and nothing outside does. A region without isolation
/// writes through, and keeps the values from before.
struct RegionVariables: EnginePart, EmitsEvents, UsesVariableLocks, UsesVariableStore {
    private static let placeholder = Array("null".utf8)

    let core: Core<Self>

    /// `propagate` in a process with regions.
    func propagateThroughRegions(_ name: String, _ value: [UInt8], chain: ArraySlice<Key>, instance: Key) throws {
        var passed: [Key] = []
        var target = instance
        for scope in chain {
            let exists = try state.variable(name, scope: scope, processInstance: instance) != nil
            let region = try state.region(scope).flatMap { $0.isActive ? $0 : nil }
            if let region, region.isolation != .off {
                try noteWrite(of: name, in: scope, instance: instance, exists: exists)
            } else if !exists {
                if region != nil { passed.append(scope) }
                continue
            }
            target = scope
            break
        }
        for region in passed where try state.regionVariable(name, of: region) == nil {
            var row = RegionVariableRecord(key: newKey(), elementInstanceKey: region, name: name, role: .beforeImage)
            row.scopeKey = target
            row.value = try state.variable(name, scope: target, processInstance: instance)?.value ?? []
            try emit(RegionVariableNoted(row))
        }
        try variableStore.setLocal(name, value, scope: target, instance: instance)
    }

    /// A variable that exists without a row is the region's own, such as the target of an input mapping.
    private func noteWrite(of name: String, in region: Key, instance: Key, exists: Bool) throws {
        if var row = try state.regionVariable(name, of: region) {
            guard row.role == .pinned else { return }
            // This creates the variable, and after the write nothing would tell inner snapshots that it was absent.
            if row.value == Self.placeholder { try pinForSnapshots(name, scope: region, instance: instance) }
            row.role = .written
            try emit(RegionVariableNoted(row))
        } else if !exists {
            try emit(RegionVariableNoted(RegionVariableRecord(key: newKey(), elementInstanceKey: region, name: name)))
        }
    }

    /// Before a variable changes, copies its value into the snapshot regions that see it. So a snapshot costs nothing
    /// until something changes.
    func pinForSnapshots(_ name: String, scope: Key, instance: Key) throws {
        guard try self.instance(instance).process.regions?.hasSnapshots == true else { return }
        func variable(in scope: Key) throws -> VariableRecord? {
            try state.variable(name, scope: scope, processInstance: instance)
        }
        for region in try state.activeRegions(of: instance) where region.isolation == .snapshot && region.state == .open
        {
            let outside = try scopeChain(try located(region.key).record).dropFirst()
            guard let place = outside.firstIndex(of: scope),
                try !outside[..<place].contains(where: { try variable(in: $0) != nil })
            else { continue }
            var row = try state.regionVariable(name, of: region.key)
            if row == nil, try variable(in: region.key) == nil {
                let seen = try outside[place...].compactMap { try variable(in: $0) }.first
                try variableStore.createCopy(
                    name,
                    seen?.value ?? Self.placeholder,
                    scope: region.key,
                    instance: instance
                )
                row = RegionVariableRecord(key: newKey(), elementInstanceKey: region.key, name: name, role: .pinned)
                if try seen.map(isPlaceholder) ?? true { row?.value = Self.placeholder }
            }
            guard var row, !row.isStale else { continue }
            row.isStale = true
            try emit(RegionVariableNoted(row))
        }
    }

    /// Leaves out the nulls that stand for variables which a snapshot region does not see, since they fit no type.
    ///
    /// - Parameter visible: what is visible along `chain`.
    func withoutPlaceholders(_ visible: VariableDocument, chain: [Key], in instance: InstanceContext) throws
        -> VariableDocument
    {
        guard instance.process.regions?.hasSnapshots == true else { return visible }
        let entries = try visible.entries.filter { entry in
            guard entry.value == Self.placeholder else { return true }
            let found = try chain.compactMap {
                try state.variable(entry.name, scope: $0, processInstance: instance.key)
            }
            return try found.first.map(isPlaceholder) != true
        }
        return VariableDocument(entries)
    }

    private func isPlaceholder(_ variable: VariableRecord) throws -> Bool {
        guard let row = try state.regionVariable(variable.name, of: variable.scopeKey) else { return false }
        return row.role == .pinned && row.value == variable.value
    }

    /// Writes the deferred results of an element, and what it wrote as a region.
    ///
    /// - Parameter region: the region that commits with this, if any.
    func publish(_ rows: [RegionVariableRecord], of active: ActiveElement, committing region: RegionRecord?) throws {
        if var region {
            region.state = .committed
            try emit(RegionChanged(region))
        }
        guard !rows.isEmpty else { return }
        let (chain, instance) = (try scopeChain(active.record), active.instance.key)
        for row in rows {
            let value = try forget(row, in: instance)
            if row.role == .written, let value {
                try variableStore.propagate(row.name, value, chain: chain.dropFirst(), instance: instance)
            } else if row.role == .deferred {
                try variableStore.propagate(
                    row.name,
                    row.value,
                    chain: chain.drop { $0 != row.scopeKey },
                    instance: instance
                )
            }
        }
    }

    /// Lets the handlers of an aborting region see a result that was still waiting for a lock.
    ///
    /// - Parameter collected: the output collection of an unfinished loop.
    func showDeferredResults(of active: ActiveElement, collected: VariableDocument.Entry?) throws {
        var rows = try state.regionVariables(of: active.key).map {
            VariableDocument.Entry(name: $0.name, value: $0.value)
        }
        if let collected { rows.append(collected) }
        guard !rows.isEmpty,
            let region = try scopeChain(active.record).first(where: { try state.region($0)?.isActive == true }),
            try state.elementInstance(region)?.state == .terminating
        else { return }
        let instance = active.instance.key
        for row in rows {
            if try state.variable(row.name, scope: region, processInstance: instance) == nil {
                let copy = RegionVariableRecord(key: newKey(), elementInstanceKey: region, name: row.name)
                try emit(RegionVariableNoted(copy))
            }
            try variableStore.setLocal(row.name, row.value, scope: region, instance: instance)
        }
    }

    /// Rolls back an aborted region's writes, and releases its locks. The writes that compensate a committed region are
    /// published instead.
    ///
    /// - Parameter isAbandoned: whether the instance is being canceled, so that nothing is written any more.
    /// - Returns: false while it waits for a lock of another region.
    func restoreVariables(of region: RegionRecord, _ active: ActiveElement, isAbandoned: Bool) throws -> Bool {
        let rows = try state.regionVariables(of: region.key)
        let isKept = region.abortReason == .compensation
        let changes = isAbandoned ? [] : rows.filter { $0.role == (isKept ? .written : .beforeImage) }
        // Releases its locks first, so that it cannot be part of a deadlock in which it could not be the victim.
        try variableLocks.unlock(region.key) { $0.state == .held }
        var request = try variableLocks.lockRequest(by: active)
        try variableLocks.claim(VariableUse(writes: Set(changes.map(\.name))), writing: .write, in: &request)
        guard try variableLocks.acquire(request) else {
            try variableLocks.resolveDeadlocks(of: active.key, in: active.instance)
            return false
        }
        if isKept, !isAbandoned {
            try publish(rows, of: active, committing: nil)
            return true
        }
        let instance = active.instance.key
        for row in rows { _ = try forget(row, in: instance) }
        for row in changes {
            if !row.value.isEmpty {
                try variableStore.setLocal(row.name, row.value, scope: row.scopeKey, instance: instance)
            } else if let created = try state.variable(row.name, scope: row.scopeKey, processInstance: instance) {
                try variableStore.removeVariable(created)
            }
        }
        return true
    }

    /// Drops a row, and the region's copy of the variable.
    ///
    /// - Returns: the value of that copy.
    private func forget(_ row: RegionVariableRecord, in instance: Key) throws -> [UInt8]? {
        try emit(RegionVariableDropped(row.key))
        guard row.role == .written || row.role == .pinned,
            let copy = try state.variable(row.name, scope: row.elementInstanceKey, processInstance: instance)
        else { return nil }
        try variableStore.removeCopy(copy)
        return copy.value
    }
}
