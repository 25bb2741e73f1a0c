import BPMNModel
import Records

/// Opens, commits and aborts transactional regions.
///
/// The hooks for regions and locks in an element's life cycle. Each returns immediately in a process without regions.
struct Regions: EnginePart, EmitsEvents, QueuesSteps, UsesCompensations, UsesDataTypes, UsesIncidents, UsesLifecycle,
    UsesOutputCollections, UsesRegionVariables, UsesTriggers, UsesUndo, UsesUndoLog, UsesVariableLocks,
    UsesVariableStore, UsesVariables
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

    /// Propagates the result of an element, or keeps it until the element completes if a region has locked some of it.
    ///
    /// - Parameter isEarly: whether the element completes only after what it interrupts has ended, which may be a
    ///   region that restores these variables.
    func deliver(
        _ result: VariableDocument,
        of active: ActiveElement,
        chain: ArraySlice<Key>,
        isEarly: Bool = false
    ) throws {
        let instance = active.instance.key
        let result = try dataTypes.holdingMisfits(of: result, at: active, chain: chain)
        guard active.instance.process.regions != nil, !result.isEmpty else {
            return try variableStore.propagateAll(result, chain: chain, instance: instance)
        }
        if !isEarly {
            let leaving = try result.entries.map(\.name).filter {
                try chain.first != active.key || state.variable($0, scope: active.key, processInstance: instance) == nil
            }
            var request = try variableLocks.lockRequest(by: active)
            try variableLocks.claim(VariableUse(writes: Set(leaving)), writing: .write, in: &request)
            if try variableLocks.blockers(of: request).allSatisfy({ $0 == nil }) {
                try variableLocks.grant(request)
                return try variableStore.propagateAll(result, chain: chain, instance: instance)
            }
        }
        for entry in result.entries {
            var row = RegionVariableRecord(key: newKey(), elementInstanceKey: active.key, name: entry.name)
            (row.role, row.scopeKey, row.value) = (.deferred, chain.first ?? instance, entry.value)
            try emit(RegionVariableNoted(row))
        }
    }

    /// Refuses a client's write of variables that a region has locked. A write inside a region takes its locks.
    func checkUnlocked(_ names: [String], at record: ElementInstanceRecord, isLocal: Bool) throws {
        let instance = try instance(record.processInstanceKey)
        guard instance.process.regions != nil else { return }
        var request = try variableLocks.lockRequest(by: Key(0), "", in: try scopeChain(record), of: instance)
        try variableLocks.claim(VariableUse(writes: Set(names)), writing: .write, in: &request)
        if isLocal {
            request.claims = request.claims.map { LockRequest.Claim(scope: record.key, name: $0.name, mode: $0.mode) }
        }
        for case (let claim, let blocker?) in zip(request.claims, try variableLocks.blockers(of: request)) {
            throw Rejection(
                .invalidState,
                try variableLocks.lockedText(claim, by: blocker) + ". Try again when that has ended"
            )
        }
        try variableLocks.grant(request)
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
