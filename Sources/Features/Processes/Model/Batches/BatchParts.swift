import Basics
package import Records

/// Transfers between groups about a batch operation (`docs/internals/groups.md`).
///
/// The first group of instances has the operation. Every other group that has some of its items has a *part*: a row
/// under the operation's key, whose counts are those not yet reported to the first group.
package enum BatchTransfer: Hashable, Sendable {
    /// More items for a part. The first ones create it.
    case items([BatchItem], of: Key, Command.CreateBatchOperation)
    /// The operation starts, or is resumed, suspended or cancelled.
    case control(Key, BatchAction)
    /// The operation is no longer kept.
    case removal(Key)
    /// A part has processed this many more items.
    case progress(Key, completed: Int32, failed: Int32)
    /// Further data for a part, if the operation has any. It is sent just before the items.
    case details(Key, BatchAuthorRecord?, RuleMigrationRecord?)
    /// For a migration by rule: a group's turn starts or ends, or it reports its outcomes.
    case turn(Key, MigrationTurn)
    case turnEnded(Key, isDone: Bool)
    case counts(Key, MigrationCounts)
}

extension BatchOperations {
    /// A running part reports after this many items.
    private static var itemsPerReport: Int32 { 100 }

    /// Whether this group has only a part of the operation.
    func isPart(_ operation: Key) -> Bool { operation.group != group }

    // MARK: In the operation's group

    /// Sends the items of other groups to those groups.
    ///
    /// - Returns: the remaining items.
    func handOutBatchItems(_ items: [BatchItem], of operation: BatchOperationRecord) throws -> [BatchItem] {
        let others = try otherGroups()
        let (author, migration) = (
            try authorization.author(ofBatch: operation.key), try state.ruleMigration(operation.key)
        )
        for target in others {
            let theirs = items.filter { $0.key.group == target }
            guard !theirs.isEmpty else { continue }
            try emit(BatchCountsChanged(key: operation.key, items: Int32(theirs.count)))
            if author != nil || migration != nil {
                try transfers.send(target, .batch(.details(operation.key, author, migration)))
            }
            try transfers.send(target, .batch(.items(theirs, of: operation.key, try change(of: operation))))
        }
        return items.filter { item in !others.contains { $0 == item.key.group } }
    }

    /// Sends to all groups, since there is no record of which have a part.
    func sendToParts(_ content: BatchTransfer) throws {
        for target in try otherGroups() { try transfers.send(target, .batch(content)) }
    }

    private func otherGroups() throws -> [GroupID] { try state.instanceGroups().filter { $0 != group } }

    // MARK: In a part's group

    /// Reports a part's progress, if there is enough of it or no more is expected soon.
    func reportProgress(of part: BatchOperationRecord, isUrgent: Bool = false) throws {
        let (completed, failed) = (part.completedCount, part.failedCount)
        let count = completed + failed
        guard count > 0, isUrgent || count >= min(Self.itemsPerReport, part.itemCount) || part.state != .active else {
            return
        }
        try ruleMigrations.reportCounts(of: part.key)
        try emit(BatchCountsChanged(key: part.key, items: -count, completed: -completed, failed: -failed))
        try transfers.send(EngineGroups.instances, .batch(.progress(part.key, completed: completed, failed: failed)))
    }

    // MARK: Receiving

    func takeOver(_ content: BatchTransfer) throws {
        switch content {
        case .items(let items, let key, let change):
            if try state.batchOperation(key) == nil {
                try addBatchOperation(BatchOperationRecord(key: key, kind: change.kind), change)
            }
            try addRows(for: items, to: key)
        case .control(let key, let action):
            guard let part = try state.batchOperation(key), part.state != .completed, part.state != .canceled else {
                return
            }
            try setBatchOperation(key, to: action.result)
        case .removal(let key):
            guard try state.batchOperation(key) != nil else { return }
            try emit(BatchOperationChanged(key: key, state: .canceled, time: now, keptUntil: now))
        case .progress(let key, let completed, let failed):
            guard try state.batchOperation(key) != nil else { return }
            try emit(BatchCountsChanged(key: key, completed: completed, failed: failed))
            try endBatchOperationIfDone(key)
        case .details(let key, let author, let migration):
            guard try state.batchOperation(key) == nil else { return }
            if let author { try emit(BatchAuthorNoted(author)) }
            if let migration { try emit(RuleMigrationAdded(migration)) }
        case .turn(let key, let turn): try ruleMigrations.take(turn, of: key)
        case .turnEnded(let key, let isDone): try ruleMigrations.turnEnded(of: key, isDone: isDone)
        case .counts(let key, let counts): try ruleMigrations.add(counts, to: key)
        }
    }
}

extension BatchTransfer: BinaryCodable {
    package func write(to writer: inout ByteWriter) {
        switch self {
        case .items(let items, let key, let change):
            writer.writeStep(0, key)
            writer.write(list: items)
            change.write(to: &writer)
        case .control(let key, let action):
            writer.writeStep(1, key)
            action.write(to: &writer)
        case .removal(let key): writer.writeStep(2, key)
        case .progress(let key, let completed, let failed):
            writer.writeStep(3, key)
            completed.write(to: &writer)
            failed.write(to: &writer)
        case .details(let key, let author, let migration):
            writer.writeStep(4, key)
            author.write(to: &writer)
            migration.write(to: &writer)
        case .turn(let key, let turn):
            writer.writeStep(5, key)
            turn.write(to: &writer)
        case .turnEnded(let key, let isDone):
            writer.writeStep(6, key)
            writer.write(isDone)
        case .counts(let key, let counts):
            writer.writeStep(7, key)
            counts.write(to: &writer)
        }
    }

    package init(from reader: inout ByteReader) throws {
        let (kind, key) = (try reader.byte(), try reader.key())
        switch kind {
        case 0: self = .items(try reader.list { try BatchItem(from: &$0) }, of: key, try .init(from: &reader))
        case 1: self = .control(key, try BatchAction(from: &reader))
        case 2: self = .removal(key)
        case 3: self = .progress(key, completed: try Int32(from: &reader), failed: try Int32(from: &reader))
        case 4: self = .details(key, try BatchAuthorRecord?(from: &reader), try RuleMigrationRecord?(from: &reader))
        case 5: self = .turn(key, try MigrationTurn(from: &reader))
        case 6: self = .turnEnded(key, isDone: try reader.bool())
        case 7: self = .counts(key, try MigrationCounts(from: &reader))
        default: throw DecodingFailure("Unknown kind of news about a batch operation: \(kind)")
        }
    }
}
