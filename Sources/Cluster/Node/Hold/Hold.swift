import BackupCore
import Basics
import Synchronization
import System

/// The switch that keeps a copy of a cluster from acting on the world (`docs/internals/backups.md`). Whatever calls,
/// takes from or writes to something outside the cluster asks it first. Reading it never touches a disk.
package final class Hold: Sendable {
    /// Why a node is held.
    package struct Standing: Hashable, Sendable {
        /// A word for programs, such as `TRIAL`.
        package let cause: String
        /// A sentence for the operator, without its full stop.
        package let reason: String
        /// Whether the node is still finding out if it may act, which takes seconds and is no trouble.
        package let isBrief: Bool
        /// Whether the node is not ready, and refuses commands.
        package let refusesCommands: Bool
        /// Whether alarm channels are notified of the hold, and whether somebody is needed at once.
        package let isAnnounced: Bool
        package let isUrgent: Bool
    }

    private struct State {
        var file: HoldFile
        /// Whether the node has yet to look for a takeover or a retirement in its backup location.
        var isLooking: Bool
        /// Whether this node, or one that it is connected to, reads the original's heartbeats.
        var isWatched = true
        /// Whether another server writes this node's heartbeat.
        var namesake = OriginalWatch.Verdict.gone
        /// Whether the last look for such a server was into the backup location itself, and no empty mount point.
        var hasSeenLocation = false
        var saveFailure: String?
        var observers: [@Sendable () -> Void] = []

        var cause: HoldRecord.Cause? {
            let own: HoldRecord.Cause? = isLooking || namesake == .undecided ? .starting : nil
            return file.record.cause ?? (namesake == .running ? .originalRuns : own)
        }
    }

    /// Longer than a heartbeat in a bucket must stand still.
    package static let briefLimit = Duration.seconds(25)

    private let folder: String
    private let logger: Logger
    private let state: Mutex<State>
    /// What the folder has. Its lock orders the writes.
    private let saved: Mutex<HoldFile>
    /// Every command asks, so this needs no lock.
    private let isSet: Atomic<Bool>
    private let opened = ContinuousClock.now

    /// - Parameters:
    ///   - isJoining: whether this is the first start of a node that joins a cluster.
    ///   - looksFirst: whether it is held until `endLook`.
    init(folder: String, isJoining: Bool, looksFirst: Bool, logger: Logger) throws {
        let stored = try Self.read(in: folder)
        let file = stored ?? HoldFile(isJoining ? .joining : .lifted)
        if stored == nil, isJoining { try DataFolder.writeDurably(file.encoded(), to: HoldFile.name, in: folder) }
        let first = State(file: file, isLooking: looksFirst)
        self.folder = folder
        self.logger = logger
        isSet = Atomic(first.cause != nil)
        state = Mutex(first)
        saved = Mutex(file)
        log(file.record.cause, after: nil)
    }

    private static func read(in folder: String) throws -> HoldFile? {
        let path = "\(folder)/\(HoldFile.name)"
        guard let bytes = try DataFolder.readFile(path, limit: 1 << 20) else { return nil }
        guard let file = try? HoldFile(decoding: bytes) else {
            throw NodeFailure("'\(path)' is damaged. Delete it if no other copy of this cluster runs")
        }
        return file
    }

    // MARK: Asking

    package var isHeld: Bool { isSet.load(ordering: .acquiring) }

    /// Nil if nothing is held.
    package var standing: Standing? {
        guard isHeld else { return nil }
        let now = state.withLock { $0 }
        guard let cause = now.cause else { return nil }
        let isBrief = (cause == .starting || cause == .restored) && .now < opened + Self.briefLimit
        let announcement = isBrief ? .silent : now.file.record.announcement(isWatched: now.isWatched)
        let isStranded = !now.isWatched && cause == .restored
        return Standing(
            cause: cause.word,
            reason: isStranded ? Self.strandedReason : cause.reason,
            isBrief: isBrief,
            refusesCommands: cause.refusesCommands,
            isAnnounced: announcement != .silent,
            isUrgent: announcement == .critical
        )
    }

    private static let strandedReason =
        "This restored cluster is held, and the node that watches its original is not connected, so the hold cannot "
        + "end by itself. Start the node that was restored. If you know that the original has stopped, run 'thalweg "
        + "hold lift'"

    /// Waits while the node is finding out if it may act.
    ///
    /// - Returns: why it may not; nil if it may.
    package func obstacle(within limit: Duration = Hold.briefLimit) async -> String? {
        await wait(until: .now + limit) { standing?.isBrief != true }
        return standing?.reason
    }

    func wait(until end: ContinuousClock.Instant, for isOver: () -> Bool) async {
        while !isOver(), .now < end {
            guard (try? await Task.sleep(until: min(end, .now + .milliseconds(100)))) != nil else { return }
        }
    }

    /// - Parameter observer: called whenever the hold is set or lifted. Must not block.
    package func observe(_ observer: @escaping @Sendable () -> Void) {
        state.withLock { $0.observers.append(observer) }
    }

    var file: HoldFile { state.withLock { $0.file } }

    /// Why the folder lacks the last change, which a restart would therefore undo.
    package var saveFailure: String? { state.withLock { $0.saveFailure } }

    // MARK: Changing

    /// Holds this site, because another has taken over.
    ///
    /// - Parameters:
    ///   - epoch: that of the other site, if it is known.
    ///   - source: where the news is from, for the log.
    package func noteTakeover(epoch: Int64?, source: String) {
        guard change({ $0.noteTakeover(epoch: epoch) }) else { return }
        logger.notice("learnt of a takeover", metadata: ["source": "\(source)"])
    }

    /// Takes effect at once, and reaches the disk and the other nodes a moment later.
    ///
    /// - Returns: whether anything has changed.
    @discardableResult
    func change(_ edit: (inout HoldRecord) -> Void) -> Bool {
        let (before, after) = update { edit(&$0.file.record) }
        guard before != after else { return false }
        log(after.cause, after: before.cause)
        Task { try? await save() }
        return true
    }

    func setWatched(_ isWatched: Bool) { state.withLock { $0.isWatched = isWatched } }

    /// Holds only this node, whose peers may be the original's.
    func note(namesake verdict: OriginalWatch.Verdict) { update { $0.namesake = verdict } }

    package var hasRunningNamesake: Bool { state.withLock { $0.namesake == .running } }

    func noteLook(isMounted: Bool) { state.withLock { $0.hasSeenLocation = isMounted } }

    /// Call it on finding backups, since a clone whose share is mounted late is held only by its next look.
    func awaitLook() async {
        await wait(until: .now + Self.briefLimit) { state.withLock { $0.hasSeenLocation } }
    }

    func endLook() { update { $0.isLooking = false } }

    func save() async throws {
        try await offload { [self] in
            try saved.withLock { saved in
                let file = file
                do {
                    if file != saved { try DataFolder.writeDurably(file.encoded(), to: HoldFile.name, in: folder) }
                    saved = file
                    state.withLock { $0.saveFailure = nil }
                } catch {
                    if saveFailure == nil { logger.error("cannot save the hold", metadata: ["error": "\(error)"]) }
                    state.withLock { $0.saveFailure = "\(error)" }
                    throw error
                }
            }
        }
    }

    /// Runs until it is cancelled.
    func retryFailedSaves() async {
        await every(.seconds(1), sleepsFirst: true) {
            if saveFailure != nil { try? await save() }
        }
    }

    @discardableResult
    private func update(_ edit: (inout State) -> Void) -> (before: HoldRecord, after: HoldRecord) {
        let (before, after) = state.withLock { state in
            let before = state
            edit(&state)
            isSet.store(state.cause != nil, ordering: .releasing)
            return (before, state)
        }
        if (before.cause == nil) != (after.cause == nil) { for observer in after.observers { observer() } }
        return (before.file.record, after.file.record)
    }

    private func log(_ cause: HoldRecord.Cause?, after earlier: HoldRecord.Cause?) {
        guard cause != earlier, cause != .starting else { return }
        if let cause {
            let level: Logger.Level = cause.refusesCommands ? .critical : cause == .restored ? .notice : .warning
            logger.log(level: level, "this node is held", metadata: ["reason": "\(cause.reason)"])
        } else if earlier != .starting {
            logger.notice("the hold is lifted")
        }
    }
}

extension HoldRecord.Cause {
    var word: String {
        switch self {
        case .starting: "STARTING"
        case .restored: "RESTORED"
        case .originalRuns: "ORIGINAL_RUNS"
        case .trial: "TRIAL"
        case .takenOver: "TAKEN_OVER"
        case .retired: "RETIRED"
        }
    }

    fileprivate var reason: String {
        switch self {
        case .starting: "This node is held until it knows whether its cluster may act. Try again"
        case .restored:
            "This restored cluster is held until the backup location shows that its original has stopped. If you know "
                + "that it has, run 'thalweg hold lift'"
        case .originalRuns:
            "This is a restored or cloned copy, and is held because it has seen its original running. To replace the "
                + "original, stop that, and run 'thalweg hold lift' here"
        case .trial: "This cluster is held, because it is a trial restore. To put it to work, run 'thalweg hold lift'"
        case .takenOver:
            "Another site has taken over, so this one is held and refuses commands. Send clients to the other site"
        case .retired:
            "A restored copy has replaced this cluster, so it is held and refuses commands. Stop it. To undo that, "
                + "stop the copy and run 'thalweg hold lift' here"
        }
    }
}
