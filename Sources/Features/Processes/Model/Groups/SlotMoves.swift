import Basics
import Records

/// Moves slots to another group (`docs/internals/groups.md`). The source keeps serving them while it copies their rows,
/// and forwards every change to rows that it has copied. So nothing is left when the copying ends, and the handover is
/// one small transfer.
extension Slots {
    private static var pageSize: Int { 32 }

    /// The limits on the work of one step.
    private struct Budget {
        var rows: Int
        var bytes: Int
        /// Rows that are copied or removed: requests wait behind these, in both groups.
        var changes = Int.max
        var isUntouched = true

        /// The first row of a step is taken however large it is.
        mutating func take(_ row: some Record) -> Bool {
            let size = row.approximateByteCount
            guard isUntouched || (rows > 0 && changes > 0 && size <= bytes) else { return false }
            rows -= 1
            bytes -= size
            isUntouched = false
            return true
        }
    }

    // MARK: In the source group

    func beginMove(_ move: SlotMove) throws {
        guard try slotCache.contents(of: state).move == nil else { return try continueMove() }
        guard move.run.group == group, try slotTable()?.holds(move.run) ?? false else { return }
        try advance(SlotMoveRecord(move))
    }

    /// Takes the next step, if the target has acknowledged the previous one.
    func continueMove() throws {
        guard let record = try slotCache.contents(of: state).move,
            try state.outboxRecord(targetGroup: record.move.target, sequence: record.sequence) == nil
        else { return }
        try advance(record)
    }

    private func advance(_ present: SlotMoveRecord) throws {
        var record = present
        let move = record.move
        let limits = environment.limits
        var budget = Budget(
            rows: limits.slotRowsPerStep,
            bytes: limits.slotBytesPerStep,
            changes: limits.slotChangesPerStep
        )
        var changes: [SlotChange] = []
        while record.isCopying == present.isCopying, try scanTable(&record, &budget, &changes) {
            guard let next = SlotMoveRecord.Phase(rawValue: record.phase.rawValue + 1) else {
                if try replies.defersAnswer(in: move.run) { break }
                try changeSlots(by: SlotMoveEnded(record.id))
                // Only now may the slots come back: no old row of theirs is left.
                return try transfers.send(EngineGroups.cluster, .slots(.moved(move.result)))
            }
            record.phase = next
            record.cursor = Key(0)
        }
        // Even without rows: its acknowledgement sets the pace.
        try transfers.send(move.target, .slots(.copy(changes)))
        if record.isCopying != present.isCopying {
            try changeSlots(by: SlotsAssigned(move.result))
            try transfers.send(move.target, .slots(.handOver(move.result)))
        }
        record.sequence = try state.lastSequence(sentTo: move.target)
        try changeSlots(by: SlotMoveAdvanced(record))
    }

    /// Copies or clears what belongs to the slots in the table of the phase.
    ///
    /// - Returns: whether its end was reached.
    private func scanTable(
        _ record: inout SlotMoveRecord,
        _ budget: inout Budget,
        _ changes: inout [SlotChange]
    ) throws -> Bool {
        let run = record.move.run
        func send(_ change: SlotChange) -> Bool {
            guard run.contains(change.slot) else { return false }
            changes.append(change)
            return true
        }
        func clear(_ slot: Slot, by event: some EventKind) throws -> Bool {
            guard run.contains(slot) else { return false }
            try emit(event)
            return true
        }
        switch record.phase {
        case .copyingMessages:
            return try visit(MessageRecord.self, &record.cursor, &budget) { row in
                guard run.contains(row.slot) else { return false }
                return send(try copyOfMessage(row))
            }
        case .copyingSubscriptions:
            return try visit(SubscriptionRecord.self, &record.cursor, &budget) { row in
                send(.waits(RemoteSubscriptionRecord(row), isNew: false))
            }
        case .copyingRemoteSubscriptions:
            return try visit(RemoteSubscriptionRecord.self, &record.cursor, &budget) { send(.waits($0, isNew: false)) }
        case .copyingInstanceLocks:
            return try visit(ProcessInstanceRecord.self, &record.cursor, &budget) { row in
                var isCopied = false
                for lock in try heldLocks(of: row) where send(.lock(lock, isHeld: true)) { isCopied = true }
                return isCopied
            }
        case .copyingRemoteLocks:
            return try visit(SlotLockRecord.self, &record.cursor, &budget) { send(.lock($0, isHeld: true)) }
        case .copyingReceipts:
            return try visit(ClientReceiptRecord.self, &record.cursor, &budget) { row in
                guard let change = row.change else { return false }
                return send(change)
            }
        case .copyingDeliveries:
            return try visit(MessageDeliveryRecord.self, &record.cursor, &budget) { row in
                guard let change = row.change(isThere: true) else { return false }
                return send(change)
            }
        case .clearingMessages:
            return try visit(MessageRecord.self, &record.cursor, &budget) { row in
                try clear(row.slot, by: MessageRemoved(row.key))
            }
        case .clearingRemoteSubscriptions:
            return try visit(RemoteSubscriptionRecord.self, &record.cursor, &budget) { row in
                try clear(row.slot, by: RemoteSubscriptionClosed(row.key))
            }
        case .clearingRemoteLocks:
            return try visit(SlotLockRecord.self, &record.cursor, &budget) { row in
                try clear(row.slot, by: SlotLockRemoved(row.key))
            }
        case .clearingDeliveries:
            return try visit(MessageDeliveryRecord.self, &record.cursor, &budget) { row in
                // A queue head that this group sent stays until its delivery ends.
                guard row.isHeld || row.isCopy, try clear(row.slot, by: MessageArrived(row.key)) else { return false }
                order?.note(message: row.messageKey)
                if row.awaitingRequest != nil { try messageDeliveries.returnToSlot(row) }
                return true
            }
        }
    }

    /// No index leads from a slot to its rows, because a single group would have to maintain it too.
    ///
    /// - Parameter body: returns whether it has copied or removed the row.
    private func visit<Row: Record>(
        _ type: Row.Type,
        _ cursor: inout Key,
        _ budget: inout Budget,
        _ body: (Row) throws -> Bool
    ) throws -> Bool where Row.ID == Key {
        while true {
            let page = try state.rows(type).scan(after: cursor, limit: Self.pageSize)
            for row in page {
                guard budget.take(row) else { return false }
                if try body(row) { budget.changes -= 1 }
                cursor = row.id
            }
            if page.count < Self.pageSize { return true }
        }
    }

    /// The target gives a message a new key, which no longer shows which start events are newer than it.
    private func copyOfMessage(_ message: MessageRecord) throws -> SlotChange {
        var copied = message
        copied.publishedKey = message.firstKey
        copied.variables = VariableDocument()
        for start in try state.startSubscriptions(messageName: message.name, tenantID: message.tenantID)
        where start.key > message.key && !copied.isOlder(thanStartOf: start.recipient) {
            copied.laterProcessIDs.append(start.recipient)
        }
        return .message(copied)
    }

    /// The move that is copying a slot, if there is one.
    func copyingMove(of slot: @autoclosure () -> Slot) throws -> SlotMoveRecord? {
        guard let record = try slotCache.contents(of: state).move, record.isCopying, record.move.run.contains(slot())
        else { return nil }
        return record
    }

    /// Forwards a change if its slot is being copied.
    ///
    /// - Parameter row: for rows whose order matters. A row that the copying has not reached yet is left to it.
    func mirror(_ change: SlotChange, row: (key: Key, phase: SlotMoveRecord.Phase)? = nil) throws {
        guard let record = try copyingMove(of: change.slot) else { return }
        if let row, !record.hasPassed(row.key, in: row.phase) { return }
        try transfers.send(record.move.target, .slots(.copy([change])))
    }

    /// The same for a buffered message. Removals are not forwarded, because the copy expires too.
    func mirrorMessage(_ message: MessageRecord) throws {
        guard try copyingMove(of: message.slot) != nil, let kept = try state.message(message.key) else { return }
        try mirror(try copyOfMessage(kept), row: (kept.key, .copyingMessages))
    }

    // MARK: In the target group

    /// Stores a copied row. Nothing reads it before its slot is handed over.
    func keep(_ change: SlotChange) throws {
        switch change {
        case .message(let message): try keep(message)
        case .waits(let waiter, _):
            if waiter.subscriptionKey.group != group { try messageDeliveries.openRemote(waiter, isNew: false) }
        case .waitsNoMore(let key, _): try messageDeliveries.closeRemote(key)
        case .lock(let lock, let isHeld): try keep(lock, isHeld: isHeld)
        case .receipt(let event, _): try keep(event.request)
        case .queued(let row, let isThere): try messages.keep(row, isThere: isThere)
        // These have no rows.
        case .returned, .start, .asks: break
        }
    }

    /// Copies arrive oldest first, so their new keys preserve their order.
    private func keep(_ message: MessageRecord) throws {
        var row = message
        if let known = try state.message(publishedAs: message.firstKey) {
            row.key = known.key
            messageCursors.rewind(to: row)
            return try emit(MessageCopied(row))
        }
        if let id = message.messageID,
            let expired = try state.bufferedMessage(
                name: message.name,
                correlationKey: message.correlationKey,
                messageID: id,
                tenantID: message.tenantID
            )
        {
            // By the other group's clock, its id was free again.
            try emit(MessageRemoved(expired.key))
        }
        row.key = newKey()
        try emit(MessageCopied(row))
    }

    /// Stores the receipt of an idempotency key, unless the existing one is newer.
    func keep(_ answered: AnsweredRequest) throws {
        if let known = try state.answeredRequest(answered.id) {
            guard known.commandHash == answered.commandHash, answered.receipt.supersedes(known.receipt) else { return }
        }
        var row = answered
        row.answeredAt = now
        try emit(RequestAnswered(row))
    }

    // MARK: Retirement

    func retire() throws {
        let known = try slotCache.contents(of: state)
        guard let table = known.table, group != EngineGroups.instances, group != EngineGroups.cluster else {
            throw Rejection(.invalidArgument, "Group \(group) cannot be retired, only groups from 2 on")
        }
        guard !table.isRetired else { return }
        guard known.move == nil, table.slots.shares[group] == nil else {
            throw Rejection(.invalidState, "Group \(group) still has slots")
        }
        let limit = environment.limits.endedInstancesAtRetirement
        var (last, budget) = (Key(0), Budget(rows: limit, bytes: .max))
        let haveAllEnded = try visit(ProcessInstanceRecord.self, &last, &budget) { instance in
            guard instance.state != .active else {
                throw Rejection(.invalidState, "Instance \(instance.key) is still running")
            }
            return false
        }
        guard haveAllEnded else {
            throw Rejection(
                .invalidState,
                "Group \(group) has more than \(limit) ended instances that are not in the history yet; try again later"
            )
        }
        try changeSlots(by: GroupRetired(group: group))
    }
}

extension ClientReceiptRecord {
    /// Nil for a receipt that follows no slot. A single group does not store the slot of a key.
    fileprivate var change: SlotChange? {
        let request = RequestID.client(tenantID: tenantID, key: idempotencyKey)
        guard let slot = receipt.slot ?? (receipt.instance == nil ? nil : request.slot) else { return nil }
        let answered = AnsweredRequest(id: request, commandHash: commandHash, receipt: receipt, answeredAt: answeredAt)
        return .receipt(RequestAnswered(answered), slot)
    }
}
