import Records

extension VariableLocks {
    /// Aborts the youngest region on each cycle that the wait of an element instance has closed.
    ///
    /// A waiter waits for its blockers to end, and a blocker for every waiter inside of it. A cycle that a grant closes
    /// is found when its waiter tries again.
    func resolveDeadlocks(of waiter: Key, in instance: InstanceContext) throws {
        while let cycle = try cycle(through: waiter, in: instance) {
            let regions = try cycle.compactMap { try state.region($0) }.filter { $0.state == .open }
            guard let victim = regions.max(by: { $0.key < $1.key }) else { return }
            try self.regions.abort(victim, for: .deadlock)
        }
    }

    /// The regions whose abort would break a cycle through a waiter; nil if there is no cycle.
    private func cycle(through start: Key, in instance: InstanceContext) throws -> [Key]? {
        func chain(_ key: Key) throws -> [Key] { try state.elementInstance(key).map { try scopeChain($0) } ?? [] }
        func canBlock(_ key: Key) throws -> Bool {
            try state.variableLocks(of: key).contains { $0.state == .held }
                || !state.variableLocks(blockedBy: key).isEmpty
        }
        guard try chain(start).contains(where: canBlock) else { return nil }
        let locks = try state.variableLocks(in: instance.key)
        let held = locks.filter { $0.state == .held }
        var waits: [Key: [VariableLockRecord]] = [:]
        var waitersInside: [Key: [Key]] = [:]
        for lock in locks where lock.blockedByKey != nil {
            let waiter = lock.elementInstanceKey
            if waits[waiter] == nil {
                let scopes = try chain(waiter)
                // A waiter inside an aborting region is about to be terminated.
                guard try !scopes.dropFirst().contains(where: { try state.region($0)?.state == .aborting }) else {
                    continue
                }
                for scope in scopes { waitersInside[scope, default: []].append(waiter) }
            }
            waits[waiter, default: []].append(lock)
        }
        var reached: [Key: (from: Key, region: Key?)] = [:]
        var open = [start][...]
        while reached[start] == nil, let waiter = open.popFirst() {
            for blocker in Self.blockers(of: waits[waiter] ?? [], among: held, outside: try chain(waiter)) {
                for next in waitersInside[blocker] ?? [] where reached[next] == nil {
                    // A blocker that is no region is a step, which goes with the region around it.
                    let isOpenRegion = try state.region(blocker)?.state == .open
                    reached[next] = (waiter, isOpenRegion ? blocker : waits[next]?.first?.regionKey)
                    open.append(next)
                }
            }
        }
        guard var edge = reached[start] else { return nil }
        var regions = [edge.region]
        while edge.from != start, let before = reached[edge.from] {
            edge = before
            regions.append(edge.region)
        }
        return regions.compactMap { $0 }
    }

    /// A row names only the blocker that wakes it, but it also waits for every other holder of a conflicting lock.
    private static func blockers(
        of waiting: [VariableLockRecord],
        among held: [VariableLockRecord],
        outside chain: [Key]
    ) -> [Key] {
        waiting.flatMap { lock -> [Key] in
            let claim = LockRequest.Claim(scope: lock.scopeKey, name: lock.name, mode: lock.mode)
            let holders = held.filter {
                $0.regionKey != lock.regionKey && !chain.contains($0.elementInstanceKey) && claim.conflicts(with: $0)
            }
            return (lock.blockedByKey.map { [$0] } ?? []) + holders.map(\.elementInstanceKey)
        }
    }
}
