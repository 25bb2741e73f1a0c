import BPMNModel
import Records

/// The locks that an element instance needs for its next step. They are granted together or not at all.
struct LockRequest {
    struct Claim {
        var scope: Key
        var name: String
        var mode: LockMode

        func conflicts(with lock: VariableLockRecord) -> Bool {
            scope == lock.scopeKey && mode.conflicts(with: lock.mode)
                && (name == lock.name || name == VariableLockRecord.all || lock.name == VariableLockRecord.all)
        }

        func isCovered(by lock: VariableLockRecord) -> Bool {
            lock.state == .held && scope == lock.scopeKey && (lock.mode.isWrite || !mode.isWrite)
                && (name == lock.name || lock.name == VariableLockRecord.all)
        }
    }

    /// The requesting element instance; 0 for a client.
    let key: Key
    let elementID: String
    let instance: InstanceContext
    /// The scopes around it, innermost first.
    let scopes: [Key]
    /// The isolated regions among them.
    let regions: [RegionRecord]
    /// The region on whose behalf it is made.
    var regionKey: Key?
    /// The lock modes of that region, if it is serializable or exclusive.
    var strictModes: (read: LockMode, write: LockMode)?
    var claims: [Claim] = []
    /// Whether the element holds the locks until it ends. Otherwise it uses them in this step only.
    var isHeld = false

    /// The handlers of an aborting region need no locks: what they write is discarded.
    var isExempt: Bool { regions.contains(where: \.isEnding) }
}

/// Grants and releases locks on variables, and resolves deadlocks.
struct VariableLocks: EnginePart, EmitsEvents, QueuesSteps, UsesRegions {
    let core: Core<Self>

    /// A request without claims.
    func lockRequest(by key: Key, _ elementID: String, in scopes: [Key], of instance: InstanceContext) throws
        -> LockRequest
    {
        let regions = try scopes.compactMap { try state.region($0) }.filter { $0.isActive && $0.isolation != .off }
        return LockRequest(
            key: key,
            elementID: elementID,
            instance: instance,
            scopes: scopes,
            regions: regions,
            regionKey: regions.first?.key,
            strictModes: try regions.first.flatMap { try located($0.key).regionDefinition?.modes }
        )
    }

    func lockRequest(by active: ActiveElement) throws -> LockRequest {
        let scopes = Array(try scopeChain(active.record).dropFirst())
        return try lockRequest(by: active.key, active.element.id, in: scopes, of: active.instance)
    }

    /// Adds claims on the variables that these names mean where the request comes from.
    ///
    /// - Parameter writing: the mode of writes outside of serializable and exclusive regions.
    func claim(_ use: VariableUse, writing: LockMode, in request: inout LockRequest) throws {
        guard !request.isExempt else { return }
        let modes = request.strictModes ?? (read: .stepRead, write: writing)
        let all = VariableLockRecord.all
        let writes = use.writes.contains(all) ? [all] : use.writes
        let reads = writes.contains(all) ? [] : use.reads.contains(all) ? [all] : use.reads.subtracting(writes)
        for (names, mode) in [(writes, modes.write), (reads, modes.read)] {
            for name in names.sorted() {
                let scopes = try name == all ? request.scopes : [home(of: name, for: request)]
                request.claims += scopes.map { LockRequest.Claim(scope: $0, name: name, mode: mode) }
            }
        }
    }

    /// The scope in which a variable is once the regions around have committed.
    private func home(of name: String, for request: LockRequest) throws -> Key {
        for scope in request.scopes.dropLast()
        where try state.variable(name, scope: scope, processInstance: request.instance.key) != nil {
            if try state.regionVariable(name, of: scope) == nil { return scope }
        }
        return request.instance.key
    }

    /// For each claim, what keeps it from being granted: the last request ahead of it in the queue, else a holder.
    func blockers(of request: LockRequest) throws -> [VariableLockRecord?] {
        guard !request.claims.isEmpty else { return [] }
        let own = try state.variableLocks(of: request.key)
        // A requester that holds locks skips the queue, or it would wait for those that wait for it.
        let queues = request.isHeld && request.regions.isEmpty && !own.contains { $0.state == .held }
        let position = own.first { $0.state == .waiting }?.position ?? Key(Int64.max)
        let locks = try state.variableLocks(in: request.instance.key, onlyOfRegions: request.regionKey == nil)
        count(furtherSteps: locks.count / 64)
        let others = locks.filter { lock in
            lock.regionKey != request.regionKey && lock.elementInstanceKey != request.key
                && !request.scopes.contains(lock.elementInstanceKey)
                && (lock.state == .held || queues && lock.position < position)
        }
        return request.claims.map { claim in
            let conflicting = others.filter { claim.conflicts(with: $0) }
            return conflicting.filter { $0.state == .waiting }.max { $0.position < $1.position } ?? conflicting.first
        }
    }

    /// Grants a request, or queues it. The element's step is run again when one of its blockers has gone.
    ///
    /// - Throws: `StepFailure` for a reader that a region rejects.
    func acquire(_ request: LockRequest) throws -> Bool {
        let blockers = try blockers(of: request)
        guard blockers.contains(where: { $0 != nil }) else {
            try leaveQueue(request.key)
            try grant(request)
            return true
        }
        for (claim, blocker) in zip(request.claims, blockers) where claim.mode == .stepRead {
            guard let blocker, blocker.state == .held, let region = try blocker.regionKey.map({ try located($0) }),
                region.regionDefinition?.readers == .reject
            else { continue }
            try leaveQueue(request.key)
            throw StepFailure(
                type: .extractValue,
                message: try lockedText(claim, by: blocker) + ", which rejects readers. Resolve the incident when the "
                    + "region has ended"
            )
        }
        try queue(request, behind: blockers)
        return false
    }

    /// Describes the first claim that cannot be granted now; nil if all can.
    func firstConflict(of request: LockRequest) throws -> String? {
        for case (let claim, let blocker?) in zip(request.claims, try blockers(of: request)) {
            return try lockedText(claim, by: blocker)
        }
        return nil
    }

    private func lockedText(_ claim: LockRequest.Claim, by lock: VariableLockRecord) throws -> String {
        let name = claim.name == VariableLockRecord.all ? lock.name : claim.name
        let holder = try lock.regionKey.flatMap { try state.elementInstance($0) }
            .map { "region '\($0.elementID)' (\($0.key))" }
        return "VARIABLE_LOCKED: "
            + (name == VariableLockRecord.all ? "All variables are" : "Variable '\(name.prefix(200))' is")
            + " locked by " + (holder ?? "element '\(lock.elementID)' (\(lock.elementInstanceKey))")
    }

    /// Gives the locks to the element if it holds them, and to the regions around that keep them until they end.
    func grant(_ request: LockRequest) throws {
        // Inside a strict region, only a nested region could conflict with a step.
        let needsOwn =
            request.regions.first?.isolation.isStrict != true
            || request.instance.process.regions?.hasNestedRegions == true
        if request.isHeld, needsOwn {
            try give(request.claims, to: request.key, request.elementID, region: request.regionKey, request)
        }
        for region in request.regions where region.isolation != .snapshot {
            let outside = request.scopes.drop { $0 != region.key }.dropFirst()
            let kept = request.claims.filter {
                outside.contains($0.scope) && (region.isolation.isStrict || $0.mode == .write)
            }
            try give(kept, to: region.key, region.elementID, region: region.key, request)
        }
    }

    private func give(
        _ claims: [LockRequest.Claim],
        to owner: Key,
        _ elementID: String,
        region: Key?,
        _ request: LockRequest
    ) throws {
        guard !claims.isEmpty else { return }
        let held = try state.variableLocks(of: owner)
        for claim in claims where !held.contains(where: { claim.isCovered(by: $0) }) {
            var lock = request.lock(for: claim)
            // A read lock is upgraded in place.
            let weaker = held.first { $0.state == .held && $0.scopeKey == claim.scope && $0.name == claim.name }
            lock.key = weaker?.key ?? newKey()
            (lock.elementInstanceKey, lock.elementID, lock.regionKey) = (owner, elementID, region)
            try emit(VariableLockChanged(lock))
        }
    }

    private func queue(_ request: LockRequest, behind blockers: [VariableLockRecord?]) throws {
        var before = try state.variableLocks(of: request.key).filter { $0.state == .waiting }[...]
        let position = before.first?.position ?? newKey()
        for (claim, blocker) in zip(request.claims, blockers) {
            let known = before.popFirst()
            var lock = request.lock(for: claim)
            (lock.key, lock.state, lock.position) = (known?.key ?? newKey(), .waiting, position)
            (lock.blockedByKey, lock.blockedByElementID) = (blocker?.elementInstanceKey, blocker?.elementID)
            if lock != known { try emit(VariableLockChanged(lock)) }
        }
        for lock in before { try emit(VariableLockReleased(lock.key)) }
    }

    /// Withdraws an element instance's queued lock requests.
    func leaveQueue(_ key: Key) throws { try unlock(key) { $0.state == .waiting } }

    /// Releases locks of an element instance, and wakes the requests that it blocked, in queue order.
    func unlock(_ key: Key, where isMeant: (VariableLockRecord) -> Bool = { _ in true }) throws {
        let locks = try state.variableLocks(of: key).filter(isMeant)
        guard !locks.isEmpty else { return }
        for lock in locks { try emit(VariableLockReleased(lock.key)) }
        var woken: Set<Key> = []
        for waiting in try state.variableLocks(blockedBy: key).sorted(by: { $0.position < $1.position })
        where woken.insert(waiting.elementInstanceKey).inserted {
            let waiter = waiting.elementInstanceKey
            // Without blockers it is not woken a second time before it has tried.
            for var lock in try state.variableLocks(of: waiter) where lock.blockedByKey != nil {
                (lock.blockedByKey, lock.blockedByElementID) = (nil, nil)
                try emit(VariableLockChanged(lock))
            }
            switch try state.elementInstance(waiter)?.state {
            case .activating?: enqueue(.activate(waiter))
            case .completing?: enqueue(.complete(waiter))
            case .terminating?: enqueue(.childEnded(scope: waiter))
            default: break
            }
        }
    }
}

extension LockRequest {
    fileprivate func lock(for claim: Claim) -> VariableLockRecord {
        VariableLockRecord(
            processInstanceKey: instance.key,
            elementInstanceKey: key,
            elementID: elementID,
            regionKey: regionKey,
            scopeKey: claim.scope,
            name: claim.name,
            mode: claim.mode
        )
    }
}
