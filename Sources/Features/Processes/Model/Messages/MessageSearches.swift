import Records

/// A subscription for a message, of this group or of another one.
protocol MessageWaiter: Record where ID == Key {
    /// By name, correlation key and tenant.
    static var message: Index { get }
    var recipient: String { get }
}

extension SubscriptionRecord: MessageWaiter {}

extension RemoteSubscriptionRecord: MessageWaiter {
    var recipient: String { processID }
}

/// Finds the subscriptions for a message and the messages for a subscription, at a cost that does not grow with the
/// number of either.
extension Messages {
    /// The oldest eligible subscription of each wanted process, oldest first.
    func oldestWaiters<Row: MessageWaiter>(
        _ type: Row.Type,
        for message: MessageRecord,
        ofProcesses isWanted: (String) -> Bool = { _ in true },
        where isEligible: (Row) throws -> Bool = { _ in true }
    ) throws -> [Row] {
        let address = MessageCursors.Address(message)
        var found: [Row] = []
        let head = try state.rows(type).scan(Row.message, address.values, limit: MessageCursors.shortList)
        guard head.count == MessageCursors.shortList else {
            for row in head where isWanted(row.recipient) {
                if found.contains(where: { $0.recipient.hasSameBytes(as: row.recipient) }) { continue }
                if try isEligible(row) { found.append(row) }
            }
            return found
        }
        var waiters = messageCursors[address].waiters[Row.table.number] ?? MessageCursors.Waiters()
        try walk(type, Row.message, at: address, after: waiters.last) { row in
            let process = TextID(row.recipient)
            if waiters.processes[process] == nil { waiters.processes[process] = row.id.predecessor }
            waiters.last = row.id
            return true
        }
        for (process, cursor) in waiters.processes.sorted(by: { $0.value < $1.value }) where isWanted(process.text) {
            var oldest: Key?
            try walk(type, Row.message, at: address, after: cursor) { row in
                guard row.recipient.hasSameBytes(as: process.text) else { return true }
                oldest = oldest ?? row.id
                guard try isEligible(row) else { return true }
                found.append(row)
                return false
            }
            waiters.processes[process] = oldest?.predecessor
        }
        messageCursors[address].waiters[Row.table.number] = waiters
        return found.sorted { $0.id < $1.id }
    }

    /// The messages that a new subscription may take, the oldest first: one if it interrupts, otherwise as many as fit
    /// into one entry, and at least one.
    ///
    /// - Parameters:
    ///   - start: the key of a start event's subscription, which takes nothing that is older.
    ///   - first: for any other subscription, a key up to which the process is known to have had all messages.
    func keptMessages(
        for subscription: SubscriptionRecord,
        since start: Key? = nil,
        after first: Key = Key(0)
    ) throws -> (messages: [MessageRecord], hasMore: Bool) {
        let (limits, processID) = (environment.limits, subscription.recipient)
        let address = MessageCursors.Address(subscription)
        let consumer = MessageCursors.Consumer(processID: TextID(processID), start: start)
        let cursor = messageCursors[address].consumed[consumer]
        let begin = cursor ?? start ?? Key(0)
        var found: [MessageRecord] = []
        var (consumed, skipped, bytes, hasMore) = (begin, 0, 0, false)
        try walk(MessageRecord.self, MessageRecord.name, at: address, after: max(begin, first)) { message in
            // Messages that this process has had stay buffered for others.
            let isTooOld = start != nil && message.isOlder(thanStartOf: processID)
            if isTooOld || message.expiresAt <= now || message.isCorrelated(to: processID) {
                if found.isEmpty { (consumed, skipped) = (message.key, skipped + 1) }
                return true
            }
            bytes += message.approximateByteCount
            let fits = found.isEmpty || bytes <= limits.contentBytesPerCommand
            if fits { found.append(message) }
            if subscription.isInterrupting { return false }
            hasMore = !fits || found.count == limits.subscriptionsPerMessage
            return !hasMore
        }
        if first <= begin, cursor != nil || skipped >= MessageCursors.shortList {
            messageCursors[address].consumed[consumer] = consumed
        }
        return (found, hasMore)
    }

    /// Visits the rows of an address by key, until `visit` returns false. Pages begin small: most visits end at once,
    /// and a message may be large.
    private func walk<Row: Record>(
        _ type: Row.Type,
        _ index: Index,
        at address: MessageCursors.Address,
        after first: Key,
        _ visit: (Row) throws -> Bool
    ) throws where Row.ID == Key {
        var (last, size) = (first, 2)
        while true {
            let page = try state.rows(type).scan(index, address.values, after: last, limit: size)
            for row in page where try !visit(row) { return }
            guard page.count == size, let next = page.last else { return }
            (last, size) = (next.id, min(2 * size, 32))
        }
    }
}
