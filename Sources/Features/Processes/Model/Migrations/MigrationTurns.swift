import Basics
import Records

/// Which group works on a migration by rule, and how fast.
///
/// Without a canary or a failure limit, all groups work at once and share the rate. With one, the group that has the
/// operation gives one group at a time a turn with what is left of the limits, so that they hold exactly.
extension RuleMigrations {
    // MARK: In the operation's group

    /// The operation starts or is resumed. Resuming lifts the limit at which it has paused.
    func continueRuleMigration(_ key: Key) throws {
        guard var migration = try state.ruleMigration(key) else { return }
        let progress = migration.progress
        guard progress.group == 0 || progress.pause != .none else { return }
        if progress.group == 0 { migration.progress.group = group }
        if let stop = progress.migrationStop, progress.counts[.migrated] >= stop {
            migration.progress.migrationStop = nil
        }
        if progress.pause == .failureLimit {
            migration.progress.failureStop = migration.maxFailures.map { progress.counts.failures + $0 }
        }
        migration.progress.pause = .none
        try assignTurn(migration)
    }

    private func assignTurn(_ migration: RuleMigrationRecord) throws {
        let (key, progress) = (migration.operationKey, migration.progress)
        try emit(RuleMigrationAdvanced(key: key, progress: progress))
        var turn = MigrationTurn(rate: migration.rate)
        turn.isExclusive = progress.migrationStop != nil || progress.failureStop != nil
        if let stop = progress.migrationStop { turn.migrationsLeft = stop - progress.counts[.migrated] }
        if let stop = progress.failureStop { turn.failuresLeft = stop - progress.counts.failures + 1 }
        let groups = turn.isExclusive ? [progress.group] : try state.instanceGroups()
        turn.rate = max(1, turn.rate / Int32(groups.count))
        for target in groups {
            if target == group { try take(turn, of: key) } else { try transfers.send(target, .batch(.turn(key, turn))) }
        }
    }

    /// - Parameter isDone: whether the group has no items left.
    func turnEnded(of key: Key, isDone: Bool) throws {
        guard var migration = try state.ruleMigration(key), let operation = try state.batchOperation(key),
            operation.state == .active || operation.state == .suspended
        else { return }
        let progress = migration.progress
        if isDone {
            guard let next = try state.instanceGroups().filter({ $0 > progress.group }).min() else { return }
            migration.progress.group = next
        }
        if let stop = progress.failureStop, progress.counts.failures > stop {
            migration.progress.pause = .failureLimit
        } else if let stop = progress.migrationStop, progress.counts[.migrated] >= stop {
            migration.progress.pause = .canary
        } else {
            return try assignTurn(migration)
        }
        try emit(RuleMigrationAdvanced(key: key, progress: migration.progress))
        if operation.state == .active { _ = try batchOperations.controlBatchOperation(key, .suspend) }
    }

    func add(_ counts: MigrationCounts, to key: Key) throws {
        guard var progress = try state.ruleMigration(key)?.progress else { return }
        for outcome in MigrationOutcome.allCases { progress.counts[outcome] += counts[outcome] }
        try emit(RuleMigrationAdvanced(key: key, progress: progress))
    }

    // MARK: In every group

    func take(_ turn: MigrationTurn, of key: Key) throws {
        guard var progress = try state.ruleMigration(key)?.progress else {
            // This group has none of the instances.
            if turn.isExclusive { try transfers.send(EngineGroups.instances, .batch(.turnEnded(key, isDone: true))) }
            return
        }
        (progress.turn, progress.pace) = (turn, now.rawValue * 1_000)
        try emit(RuleMigrationAdvanced(key: key, progress: progress))
        try endTurnIfOver(key)
    }

    /// Counts an item, before it is ended.
    func count(_ outcome: MigrationOutcome, in migration: RuleMigrationRecord) throws {
        var progress = migration.progress
        progress.counts[outcome] += 1
        if progress.turn.isExclusive, outcome == .migrated { progress.turn.migrationsLeft -= 1 }
        if progress.turn.isExclusive, outcome.isFailure { progress.turn.failuresLeft -= 1 }
        progress.pace = max(progress.pace, now.rawValue * 1_000 - MigrationProgress.catchUp) + progress.interval
        try emit(RuleMigrationAdvanced(key: migration.operationKey, progress: progress))
    }

    func endTurnIfOver(_ key: Key) throws {
        guard var progress = try state.ruleMigration(key)?.progress, progress.turn.isExclusive else { return }
        let isDone = try state.openBatchItems(key, limit: 1).isEmpty
        guard isDone || progress.turn.migrationsLeft <= 0 || progress.turn.failuresLeft <= 0 else { return }
        progress.turn = MigrationTurn()
        try emit(RuleMigrationAdvanced(key: key, progress: progress))
        guard batchOperations.isPart(key) else { return try turnEnded(of: key, isDone: isDone) }
        if let part = try state.batchOperation(key) { try batchOperations.reportProgress(of: part, isUrgent: true) }
        try transfers.send(EngineGroups.instances, .batch(.turnEnded(key, isDone: isDone)))
    }

    /// A part reports its counts just before its progress, so they are complete when the operation ends.
    func reportCounts(of key: Key) throws {
        guard var progress = try state.ruleMigration(key)?.progress else { return }
        try transfers.send(EngineGroups.instances, .batch(.counts(key, progress.counts)))
        progress.counts = MigrationCounts()
        try emit(RuleMigrationAdvanced(key: key, progress: progress))
    }
}

extension MigrationProgress {
    /// Microseconds of delay that are made up for, and milliseconds whose items are processed together.
    fileprivate static let catchUp: Int64 = 500_000
    private static let slice: Int64 = 20
    /// Clients' commands wait for the items in their batch, so a group that cannot keep the rate takes few at a time.
    private static let itemsAtOnce = 16

    fileprivate var interval: Int64 { 1_000_000 / Int64(max(1, turn.rate)) }

    /// The start of the first slice in which an item is due; nil while it is not this group's turn.
    var nextDueTime: GroupTime? {
        guard turn.rate > 0 else { return nil }
        let microseconds = Self.slice * 1_000
        return GroupTime((pace + microseconds - 1) / microseconds * Self.slice)
    }

    func dueItems(at now: GroupTime) -> Int {
        guard let next = nextDueTime, next <= now else { return 0 }
        let sliceStart = now.rawValue - now.rawValue % Self.slice
        return min(Self.itemsAtOnce, Int(min(sliceStart * 1_000 - pace, Self.catchUp) / interval) + 1)
    }
}
