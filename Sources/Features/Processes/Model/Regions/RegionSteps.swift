import BPMNModel
import Records

/// Opens, commits and aborts transactional regions, and takes the locks of elements. Each function returns immediately
/// in a process without regions.
struct Regions: EnginePart, EmitsEvents, QueuesSteps, UsesCompensations, UsesDataTypes, UsesIncidents, UsesLifecycle,
    UsesOutputCollections, UsesRegionVariables, UsesTriggers, UsesUndo, UsesUndoLog, UsesVariableLocks,
    UsesVariables
{
    let core: Core<Self>

    /// Whether an element may be activated. If not, it waits in ACTIVATING for its locks.
    func locksEntry(of active: ActiveElement) throws -> Bool {
        guard let plan = active.instance.process.regions, active.record.scopeKey != nil,
            active.record.kind != .adHocSubProcessInnerInstance
        else { return true }
        let use = plan.use(of: active.index)
        let region = try activation(of: active)
        guard plan.hasStrictRegions || region != nil else { return true }
        var request = try variableLocks.lockRequest(by: active)
        if let region, let definition = active.regionDefinition {
            // After a deadlock it takes its locks together, so that it cannot get into another one.
            let isWhole = definition.locksUpFront && region.isolation.isStrict || region.abortReason == .deadlock
            try claim(isWhole ? plan.wholeUse(of: active.index) : use.entry, forRegion: active, in: &request)
        } else if active.record.kind == .multiInstanceBody {
            try variableLocks.claim(use.loopEntry, writing: .stepWrite, in: &request)
        } else {
            request.isHeld = use.isTask
            try variableLocks.claim(
                use.isTask ? use.entry + use.work + use.exit : use.entry,
                writing: .stepWrite,
                in: &request
            )
        }
        if try variableLocks.acquire(request) { return true }
        try lifecycle.enterActivating(active)
        if let region, try state.region(region.key) == nil { try emit(RegionChanged(region)) }
        try variableLocks.resolveDeadlocks(of: active.key, in: active.instance)
        return false
    }

    /// Adds the claims with which a region begins.
    func claim(_ use: VariableUse, forRegion active: ActiveElement, in request: inout LockRequest) throws {
        guard let definition = active.regionDefinition else { return }
        var use = use
        if definition.isolation.isStrict || definition.isolation == .readCommitted && !use.writes.isEmpty {
            (request.regionKey, request.strictModes, request.isHeld) = (active.key, definition.modes, true)
            if !definition.isolation.isStrict { use.reads = [] }
        } else {
            use.writes = []
        }
        try variableLocks.claim(use, writing: .write, in: &request)
    }

    /// The row of an element instance that is a region, which may not be stored yet.
    func activation(of active: ActiveElement) throws -> RegionRecord? {
        guard let definition = active.regionDefinition else { return nil }
        return try state.region(active.key)
            ?? RegionRecord(
                key: active.key,
                processInstanceKey: active.instance.key,
                rootInstanceKey: active.instance.record.rootInstanceKey,
                elementID: active.element.id,
                isolation: definition.isolation
            )
    }

    /// Opens the region of an activated scope, if it is one.
    func openRegion(_ active: ActiveElement) throws {
        guard var region = try activation(of: active) else { return }
        region.state = .open
        try emit(RegionChanged(region))
    }

    /// Whether an element may complete. If so, its deferred results are written, and a region commits. If not, it
    /// waits in COMPLETING for its locks, or is a region that aborts.
    func locksExit(of active: ActiveElement) throws -> Bool {
        guard let plan = active.instance.process.regions, active.record.scopeKey != nil,
            active.record.kind != .adHocSubProcessInnerInstance
        else { return true }
        let region = try state.region(active.key).flatMap { $0.isActive ? $0 : nil }
        let variables = try state.regionVariables(of: active.key)
        if let region {
            guard region.state == .open else { return false }
            if variables.contains(where: { $0.role == .written && $0.isStale }) {
                try abort(region, for: .conflict)
                return false
            }
        }
        let own = plan.use(of: active.index)
        var use = active.record.kind == .multiInstanceBody ? own.loopExit : own.exit
        use.reads = try use.reads.filter {
            try state.variable($0, scope: active.key, processInstance: active.instance.key) == nil
        }
        use.writes.formUnion(variables.filter { $0.role == .written || $0.role == .deferred }.map(\.name))
        use.writes.formUnion(try dataTypes.heldResultNames(of: active))
        if !use.isEmpty {
            var request = try variableLocks.lockRequest(by: active)
            try variableLocks.claim(use, writing: .write, in: &request)
            guard try variableLocks.acquire(request) else {
                try lifecycle.enterCompleting(active)
                try variableLocks.resolveDeadlocks(of: active.key, in: active.instance)
                return false
            }
        }
        try regionVariables.publish(variables, of: active, committing: region)
        return true
    }

    /// Releases the locks and region variables of an ended element instance.
    func releaseVariables(of active: ActiveElement) throws {
        guard active.instance.process.regions != nil else { return }
        try variableLocks.unlock(active.key)
        for row in try state.regionVariables(of: active.key) { try emit(RegionVariableDropped(row.key)) }
    }

    /// Takes the locks for an element's write, or else keeps the values until the element completes.
    ///
    /// - Parameter isEarly: keeps them even if they are not locked.
    /// - Returns: whether they were kept, and so must not be written now.
    func defers(_ values: VariableDocument, of active: ActiveElement, chain: ArraySlice<Key>, isEarly: Bool) throws
        -> Bool
    {
        guard active.instance.process.regions != nil, !values.isEmpty else { return false }
        if !isEarly {
            let request = try writeRequest(for: values, of: active, chain: chain)
            if try variableLocks.firstConflict(of: request) == nil {
                try variableLocks.grant(request)
                return false
            }
        }
        for entry in values.entries {
            var row = RegionVariableRecord(key: newKey(), elementInstanceKey: active.key, name: entry.name)
            (row.role, row.scopeKey, row.value) = (.deferred, chain.first ?? active.instance.key, entry.value)
            try emit(RegionVariableNoted(row))
        }
        return true
    }

    /// Fails the step of an element that would write a locked variable.
    func requireUnlocked(_ values: VariableDocument, of active: ActiveElement, chain: ArraySlice<Key>) throws {
        guard active.instance.process.regions != nil,
            let conflict = try variableLocks.firstConflict(of: try writeRequest(for: values, of: active, chain: chain))
        else { return }
        throw StepFailure(type: .extractValue, message: conflict + ". Resolve the incident when that has ended")
    }

    /// Claims the variables that a write would change outside of the element.
    private func writeRequest(for values: VariableDocument, of active: ActiveElement, chain: ArraySlice<Key>) throws
        -> LockRequest
    {
        let leaving = try values.entries.map(\.name).filter {
            try chain.first != active.key
                || state.variable($0, scope: active.key, processInstance: active.instance.key) == nil
        }
        var request = try variableLocks.lockRequest(by: active)
        try variableLocks.claim(VariableUse(writes: Set(leaving)), writing: .write, in: &request)
        return request
    }

    /// Refuses a client's write of variables that a region has locked. A write inside a region takes its locks.
    func checkUnlocked(_ names: [String], at record: ElementInstanceRecord, isLocal: Bool) throws {
        guard let request = try clientRequest(for: names, at: record, isLocal: isLocal) else { return }
        if let conflict = try variableLocks.firstConflict(of: request) {
            throw Rejection(.invalidState, conflict + ". Try again when that has ended")
        }
        try variableLocks.grant(request)
    }

    /// Describes the first lock that keeps a client from writing these local variables of a scope.
    func lock(on names: [String], in scope: ElementInstanceRecord) throws -> String? {
        try clientRequest(for: names, at: scope, isLocal: true).flatMap(variableLocks.firstConflict)
    }

    /// Nil in a process without regions.
    private func clientRequest(for names: [String], at record: ElementInstanceRecord, isLocal: Bool) throws
        -> LockRequest?
    {
        let instance = try instance(record.processInstanceKey)
        guard instance.process.regions != nil else { return nil }
        var request = try variableLocks.lockRequest(by: Key(0), "", in: try scopeChain(record), of: instance)
        try variableLocks.claim(VariableUse(writes: Set(names)), writing: .write, in: &request)
        if isLocal {
            request.claims = request.claims.map { LockRequest.Claim(scope: record.key, name: $0.name, mode: $0.mode) }
        }
        return request
    }

    /// An element instance has been migrated: its rows get its new id, or are removed if the new process has no
    /// regions.
    func migrateLocks(of key: Key, from source: CompiledProcess) throws {
        guard source.regions != nil else { return }
        let active = try located(key)
        guard active.instance.process.regions != nil else { return try variableLocks.unlock(key) }
        if var region = try state.region(key), region.elementID != active.element.id {
            region.elementID = active.element.id
            try emit(RegionChanged(region))
        }
        for var lock in try state.variableLocks(of: key) where lock.elementID != active.element.id {
            lock.elementID = active.element.id
            try emit(VariableLockChanged(lock))
        }
    }
}
