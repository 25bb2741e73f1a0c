import Basics
import Gateway
import HTTPAPI
import Identity
import StateMachine
import Synchronization
import System

/// Collects this node's entries for the audit log, and sends them in batches (`docs/internals/security.md`).
final class AuditWriter: Sendable {
    /// Requests with equal values here are folded into one entry.
    private struct Fold: Hashable {
        var actorID: String?
        var source: String
        var operation: String
        var status: Int64
        var tenantID: String?
        /// The user that a failed login named.
        var claimed: String?
        /// The rule that has denied a request.
        var denial: String?
    }

    private struct State {
        var waiting: [AuditRecord] = []
        /// For each kind of request of this minute: an entry that counts those after the first.
        var folds: [Fold: AuditRecord] = [:]
        var foldsEnd: GroupTime = 0
        /// Entries that were dropped because the queue was full.
        var lost: Int64 = 0
        /// How many entries were ever queued, and how many are written.
        var added = 0
        var written = 0
        var isRunning = false
    }

    private static let waitingLimit = 100_000
    private static let foldMilliseconds: Int64 = 60_000
    /// The limit on distinct kinds of requests in one minute. It is lower for unauthenticated callers.
    private static let foldLimit = (anonymous: 1_000, all: 20_000)
    private static let interval = Duration.milliseconds(100)

    private let commands: any CommandGateway
    private let featureLevel: @Sendable () async -> UInt32
    private let logger: Logger
    private let state = Mutex(State())

    init(commands: any CommandGateway, featureLevel: @escaping @Sendable () async -> UInt32 = { 5 }, logger: Logger) {
        self.commands = commands
        self.featureLevel = featureLevel
        self.logger = logger
    }

    /// - Parameter isFolded: whether further requests of the same kind in this minute are only counted.
    func add(_ entry: AuditRecord, isFolded: Bool) {
        let mustStart = self.state.withLock { state in
            if !isFolded || Self.isFirst(entry, &state) { Self.append(entry, &state) }
            return !exchange(&state.isRunning, with: true)
        }
        if mustStart { Task.detached { await self.run() } }
    }

    /// Waits briefly until the queued entries are written. Unwritten ones stay queued.
    func settle() async {
        let wanted = self.state.withLock { $0.added }
        await waitUntil(pause: .milliseconds(10), deadline: .now + .seconds(2)) {
            self.state.withLock { $0.written >= wanted }
        }
    }

    /// Ends the minute early, and waits for its counts too.
    func finish() async {
        self.state.withLock { Self.closeFolds(&$0) }
        await self.settle()
        let left = self.state.withLock { $0.added - $0.written }
        if left > 0 { self.logger.error("entries of the audit log were not written", metadata: ["count": "\(left)"]) }
    }

    private static func isFirst(_ entry: AuditRecord, _ state: inout State) -> Bool {
        if state.folds.isEmpty { state.foldsEnd = entry.time.later(by: Self.foldMilliseconds) }
        var rest = entry
        var fold = Fold(
            actorID: entry.actorID,
            source: entry.source,
            operation: entry.operation,
            status: entry.status,
            tenantID: entry.tenantID,
            claimed: entry.actorID == nil ? entry.relatedEntityKey : nil,
            denial: entry.status == 403 ? entry.entityDescription : nil
        )
        let limit = entry.actorID == nil ? Self.foldLimit.anonymous : Self.foldLimit.all
        if state.folds.count >= limit, state.folds[fold] == nil {
            fold = Fold(source: "*", operation: entry.operation, status: entry.status)
            (rest.actorID, rest.actorType, rest.source, rest.tenantID) = (nil, "UNKNOWN", "*", nil)
        }
        (rest.entityKey, rest.relatedEntityKey, rest.entityDescription) = ("", fold.claimed, fold.denial)
        rest.count = state.folds[fold].map { $0.count + 1 } ?? 0
        state.folds[fold] = rest
        return rest.count == 0
    }

    private static func closeFolds(_ state: inout State) {
        for entry in state.folds.values.filter({ $0.count > 0 }).sorted(by: { $0.time < $1.time }) {
            Self.append(entry, &state)
        }
        state.folds = [:]
    }

    private static func append(_ entry: AuditRecord, _ state: inout State) {
        // Jobs leave room for what people do, and both for the few changes of permissions.
        let limit = Self.waitingLimit * (entry.trail == .administration ? 4 : entry.trail == .processes ? 3 : 2) / 2
        guard state.waiting.count < limit else {
            state.lost += entry.count
            return
        }
        state.waiting.append(entry)
        state.added += 1
    }

    /// Runs while there is something to write or to count.
    private func run() async {
        var hasFailed = false
        var hasJobTrail = false
        while var batch = self.nextBatch() {
            if !batch.isEmpty {
                if !hasJobTrail { hasJobTrail = await self.featureLevel() >= 6 }
                for place in batch.indices where !hasJobTrail && batch[place].trail == .jobs {
                    batch[place].trail = .processes
                }
                // After an unknown outcome it is sent again: an entry may be there twice, but is not missing.
                let outcome = await self.commands.submit(Command(AppendAudit(batch)), options: RequestOptions())
                if outcome == .done {
                    self.state.withLock { state in
                        state.waiting.removeFirst(batch.count)
                        state.written += batch.count
                    }
                } else if !hasFailed {
                    self.logger.warning("cannot write the audit log now", metadata: ["outcome": "\(outcome)"])
                }
                hasFailed = outcome != .done
            }
            if hasFailed || batch.count < AppendAudit.entryLimit { try? await Task.sleep(for: Self.interval) }
        }
    }

    /// - Returns: nil when there is nothing more to do.
    private func nextBatch() -> [AuditRecord]? {
        self.state.withLock { state in
            let now = SystemClock.now
            // The second half is for a clock that was set back.
            if now >= state.foldsEnd || state.foldsEnd - now > Self.foldMilliseconds { Self.closeFolds(&state) }
            if state.lost > 0, state.waiting.isEmpty {
                var entry = AuditRecord.blank
                (entry.trail, entry.time, entry.count) = (.administration, now, exchange(&state.lost, with: 0))
                (entry.operation, entry.operationType, entry.actorType) = ("ENTRIES LOST", "UNKNOWN", "UNKNOWN")
                (entry.entityType, entry.category, entry.result) = ("RESOURCE", "ADMIN", "FAIL")
                Self.append(entry, &state)
            }
            state.isRunning = !state.waiting.isEmpty || !state.folds.isEmpty
            return state.isRunning ? Array(state.waiting.prefix(AppendAudit.entryLimit)) : nil
        }
    }
}
