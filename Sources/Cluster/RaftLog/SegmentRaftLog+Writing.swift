package import Basics
package import RaftCore
import Synchronization

extension SegmentRaftLog {
    package func append(_ writes: [LogWrite]) throws {
        guard !writes.isEmpty else { return }
        try self.perform(.append(writes))
    }

    package func append(_ writes: [LogWrite], completion: @escaping @Sendable (Result<Void, RaftLogError>) -> Void) {
        let work = PendingWork(.append(writes), completion: completion)
        let (refusal, background): (RaftLogError?, ThreadSignal?) = self.lock.withLock {
            do throws(RaftLogError) { try self.checkUsable() } catch { return (error, nil) }
            guard self.turns.queuedBytes + work.bytes <= self.options.queuedBytesLimit else {
                let limit = self.options.queuedBytesLimit
                let message = "More than \(limit) bytes are waiting for the disk"
                return (RaftLogError(.overloaded, message), nil)
            }
            self.turns.enqueue(work)
            self.queued.store(self.turns.queue.count, ordering: .relaxed)
            if self.background == nil { self.startBackgroundThread() }
            return (nil, self.turns.takeForBackground() ? self.background : nil)
        }
        if let refusal { completion(.failure(refusal)) }
        background?.post()
    }

    package func createGroup(_ group: GroupID, incarnation: IncarnationID, snapshot: SnapshotMetadata) throws {
        try self.perform(.create(GroupHead(group: group, incarnation: incarnation, snapshot: snapshot)))
    }

    package func deleteGroup(_ group: GroupID, incarnation: IncarnationID) throws {
        try self.perform(.delete(group, incarnation))
    }

    package func compact(
        _ group: GroupID,
        incarnation: IncarnationID,
        through index: LogIndex,
        configuration: ClusterConfiguration
    ) throws {
        try self.perform(.compact(group, incarnation, through: index, configuration))
    }

    package func repair(pause: () throws -> Void) throws -> Bool {
        while true {
            let rest = try self.repairStep()
            guard rest == .goesOn else { return rest == .done }
            try pause()
        }
    }

    package func purge(pause: () throws -> Void) throws -> Bool {
        try self.withStore { try $0.retireSegments() }
        return try self.repair(pause: pause)
    }

    private func repairStep() throws -> SegmentStore.Repair {
        try self.withStore { try $0.repair(self.heads) } ?? .waits
    }

    /// Takes the turn for a step of maintenance.
    private func withStore<Value>(_ body: (SegmentStore) throws -> Value) throws -> Value? {
        self.awaitTurn()
        defer { self.passTurn() }
        try self.lock.withLock { try self.checkUsable() }
        do {
            return try self.store.map(body)
        } catch {
            let error = RaftLogError(wrapping: error)
            if error.code != .diskFull { self.fail(error) }
            throw error
        }
    }

    package func close() {
        self.awaitTurn()
        let (store, isSound) = self.lock.withLock {
            let found = (self.store, self.failure == nil)
            self.store = nil
            if self.failure == nil { self.failure = Self.closedError }
            return found
        }
        store?.close(isSound: isSound)
        // The next thread to get the turn refuses what is still queued. The background thread sees the failure and
        // exits.
        self.passTurn()
        self.lock.withLock { self.background }?.post()
    }

    private func awaitTurn() {
        let signal: ThreadSignal? = self.lock.withLock {
            if self.turns.take() { return nil }
            let signal = ThreadSignal()
            self.turns.enqueueCloser(signal)
            return signal
        }
        signal?.wait()
    }

    static let closedError = RaftLogError(.closed, "The log is closed")

    /// Queues the request and returns when it is durable. If this thread gets the turn, it performs all queued
    /// requests.
    private func perform(_ request: PendingWork.Request) throws(RaftLogError) {
        let work = PendingWork(request)
        let hasTurn = self.lock.withLock {
            self.turns.enqueue(work)
            self.queued.store(self.turns.queue.count, ordering: .relaxed)
            return self.turns.take()
        }
        if !hasTurn { work.signal?.wait() }
        // Being woken without an outcome means that this thread now has the turn.
        while work.outcome == nil {
            if self.flush().contains(where: { $0 === work }) { break }
            // Earlier requests filled the batch.
            work.signal?.wait()
        }
        try work.outcome?.get()
    }

    /// Performs the queued requests, passes the turn on and delivers the outcomes. Requires the turn. Returns the
    /// requests.
    @discardableResult
    private func flush() -> [PendingWork] {
        self.gathering.wait { self.queued.load(ordering: .relaxed) }
        let start = WriteCoalescing.now()
        let (batch, failure) = self.lock.withLock {
            let batch = self.turns.drain(maxBytes: Self.transactionBytesLimit)
            self.queued.store(self.turns.queue.count, ordering: .relaxed)
            return (batch, self.failure)
        }
        if let failure {
            for work in batch { work.outcome = .failure(failure) }
        } else {
            self.write(batch)
        }
        // Maintenance is slow, so outcomes are delivered before it. Otherwise the turn is passed first, and the next
        // batch starts on another core while this thread wakes the waiters.
        self.gathering.note(
            batch: batch.count,
            queued: self.queued.load(ordering: .relaxed),
            nanoseconds: WriteCoalescing.now() - start
        )
        // Nothing may be written after a failure.
        let isMaintenanceDue =
            self.store?.isMaintenanceDue == true && self.lock.withLock { self.failure == nil }
        if isMaintenanceDue {
            Self.deliver(batch)
            self.maintain()
        }
        self.passTurn()
        if !isMaintenanceDue { Self.deliver(batch) }
        return batch
    }

    private static func deliver(_ batch: [PendingWork]) {
        for work in batch {
            if let completion = work.completion, let outcome = work.outcome { completion(outcome) }
            work.signal?.post()
        }
    }

    private func maintain() {
        do {
            try self.store?.maintain(self.heads)
        } catch {
            let error = RaftLogError(wrapping: error)
            // A full disk changes nothing; the next commit retries.
            if error.code != .diskFull { self.fail(error) }
        }
    }

    private func passTurn() {
        let (next, background) = self.lock.withLock { (self.turns.pass(), self.background) }
        switch next {
        case .nobody: return
        case .closer(let signal): signal.post()
        case .writer(let work): work.signal?.post()
        case .backgroundWriter: background?.post()
        }
    }

    /// Writes the batch as one transaction with one sync. An invalid request fails alone; a disk failure fails them
    /// all.
    private func write(_ batch: [PendingWork]) {
        var transaction = LogTransaction(heads: self.heads)
        do {
            guard let store = self.store else { throw Self.closedError }
            for work in batch {
                do throws(RaftLogError) {
                    try transaction.perform(work.request, store)
                } catch {
                    work.outcome = .failure(error)
                }
            }
            try store.commit(self.heads)
            transaction.forgetHeads()
            self.publish(transaction)
            for work in batch where work.outcome == nil { work.outcome = .success(()) }
        } catch {
            self.abandon(batch, RaftLogError(wrapping: error))
        }
    }

    /// Fails the whole batch. The log stays usable only after a full disk or a write that is too large for a segment.
    private func abandon(_ batch: [PendingWork], _ error: RaftLogError) {
        self.store?.rollback()
        if ![.diskFull, .closed, .invalidWrite].contains(error.code) { self.fail(error) }
        for work in batch where work.outcome == nil { work.outcome = .failure(error) }
    }

    private func publish(_ transaction: LogTransaction) {
        self.lock.withLock {
            self.store?.publish()
            self.flushes += 1
            for group in transaction.removed {
                self.heads[group] = nil
                self.caches.remove(group)
            }
            for (group, head) in transaction.changed { self.heads[group] = head }
            for change in transaction.cacheChanges { self.caches.apply(change) }
            self.caches.evict()
        }
    }

    // MARK: Background thread

    /// Requires the lock. The thread holds the log weakly and exits when it is closed or deallocated.
    private func startBackgroundThread() {
        let signal = ThreadSignal()
        self.background = signal
        LogThread.start { [weak self] in
            while true {
                signal.wait()
                guard let log = self else { return }
                if !log.backgroundFlush() { return }
            }
        }
    }

    /// Performs the queued requests. Returns false once the log is closed.
    private func backgroundFlush() -> Bool {
        let (hasTurn, isClosed) = self.lock.withLock {
            (self.turns.claimForBackground(), self.failure?.code == .closed)
        }
        if hasTurn { self.flush() }
        return hasTurn || !isClosed
    }
}
