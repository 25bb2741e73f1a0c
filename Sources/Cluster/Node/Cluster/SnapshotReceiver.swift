import Basics
import RaftCore
import ReplicaCore
import StateMachine
import StateStore
import Synchronization
import System

/// Fetches the snapshots that leaders offer to this node, and passes each to its replica once it is complete. Each
/// group's `SnapshotArrival` decides what to fetch, from whom and when.
///
/// The files of an announced snapshot are prefetched while they are made (`docs/internals/raft.md`). That only
/// saves time: a file is used only if the offer lists it with its hash.
final class SnapshotReceiver: Sendable {
    /// Downloads a file, starting at an offset.
    typealias Download =
        @Sendable (
            _ file: String, _ snapshot: String, _ node: NodeID, _ offset: UInt64,
            _ onPiece: @escaping @Sendable ([UInt8]) throws -> Void
        ) async throws -> Void

    /// Verifies the rows of a state against a manifest.
    typealias Check = @Sendable (StateFile, SnapshotManifest, SnapshotMaker.Rest) throws -> Void

    private struct Group {
        var arrival = SnapshotArrival()
        /// Where the files arrive.
        let folder: IncomingFolder
        /// The snapshot that is being fetched, or is complete.
        var offer: SnapshotOffer?
        /// The throttle of the latest fetch.
        var copy: MoveThrottle.Copy?
        /// The task that uses the folder until there is an offer, and its snapshot id.
        var prefetch: (id: String?, task: Task<Void, Never>)?

        /// Cancels the previous prefetch, deletes its files, and then runs `work`.
        mutating func replacePrefetch(id: String?, by work: @escaping @Sendable () async -> Void) {
            let (last, folder) = (prefetch?.task, folder)
            last?.cancel()
            let task = Task {
                await last?.value
                try? await offload { folder.removeAll() }
                await work()
            }
            prefetch = (id, task)
        }
    }

    private static let attempts = 5
    /// Other downloads continue while one file is verified.
    private static let filesAtOnce = 3
    /// The pause before polling a growing file again.
    private static let growthPause = Duration.milliseconds(20)

    private let groups = Mutex<[GroupID: Group]>([:])
    private let schema: Schema
    private let clock: NodeClock
    private let logger: Logger
    private let pace: MoveThrottle?
    private let download: Download
    private let check: Check
    /// Notifies a leader that its offer is declined.
    private let decline: @Sendable (_ group: GroupID, _ leader: NodeID) async -> Void

    init(
        schema: Schema,
        clock: NodeClock,
        logger: Logger,
        pace: MoveThrottle? = nil,
        download: @escaping Download,
        check: @escaping Check = { try SnapshotInstaller.check($0, $1, rest: $2) },
        decline: @escaping @Sendable (_ group: GroupID, _ leader: NodeID) async -> Void
    ) {
        self.schema = schema
        self.clock = clock
        self.logger = logger
        self.pace = pace
        self.download = download
        self.check = check
        self.decline = decline
    }

    // MARK: Inputs

    /// Handles a leader's announcement that it is making a snapshot.
    ///
    /// - Parameters:
    ///   - draft: `PinnedSnapshot.draft` as an encoded `SnapshotOffer`.
    ///   - folder: where the group's files arrive.
    func announced(_ draft: [UInt8], by leader: NodeID, to runner: GroupRunner, in folder: String) {
        guard let draft = read(draft) else { return }
        let (group, committed) = (runner.group, runner.view.withLock { $0.commitIndex })
        groups.withLock { groups in
            var found = groups[group] ?? Group(folder: IncomingFolder(path: folder, schema: schema))
            guard found.arrival.announced(draft.manifest.position.appliedIndex, committed: committed) else { return }
            found.replacePrefetch(id: draft.id) { [self, folder = found.folder] in
                // The fetch that follows the offer will hit the same error, and report it.
                try? await prefetch(draft, from: leader, into: folder, group)
            }
            groups[group] = found
        }
    }

    private func read(_ offer: [UInt8]) -> SnapshotOffer? {
        do {
            return try SnapshotOffer(decoding: offer)
        } catch {
            logger.error("refused a snapshot that cannot be read", metadata: ["error": "\(error)"])
            return nil
        }
    }

    /// A leader offers a snapshot.
    ///
    /// - Parameter folder: where the group's files arrive.
    func offered(_ message: RaftMessage, to runner: GroupRunner, in folder: String) {
        guard case .snapshot(let snapshot) = message.body, read(snapshot.data) != nil else { return }
        groups.withLock { groups in
            if groups[runner.group] == nil {
                groups[runner.group] = Group(folder: IncomingFolder(path: folder, schema: schema))
            }
        }
        let committed = runner.view.withLock { $0.commitIndex }
        decide(for: runner) { $0.offered(message, committed: committed) }
    }

    /// Called with the ticks of the group's thread, unless the replica has taken the snapshot already.
    func turned(_ runner: GroupRunner) {
        let committed = runner.view.withLock { $0.commitIndex }
        groups.withLock { groups in
            guard groups[runner.group]?.arrival.outgrewAnnounced(committed: committed) == true else { return }
            groups[runner.group]?.replacePrefetch(id: nil) {}
        }
        decide(for: runner) { $0.turned(committed: committed) }
    }

    /// The folder of a snapshot that the replica is about to install; nil if it was not fetched.
    func take(_ id: String, group: GroupID) -> IncomingFolder? {
        groups.withLock { groups in
            guard let found = groups[group], found.offer?.id == id, groups[group]?.arrival.take() ?? false else {
                return nil
            }
            return found.folder
        }
    }

    /// Called once the snapshot is in use.
    func installed(group: GroupID) {
        let (action, folder) = groups.withLock { ($0[group]?.arrival.installed(), $0[group]?.folder) }
        folder?.forgetAll()
        if case .decline(let leader)? = action { Task { [decline] in await decline(group, leader) } }
    }

    func forget(_ group: GroupID) { groups.withLock { $0.removeValue(forKey: group) }?.prefetch?.task.cancel() }

    // MARK: Actions

    private func decide(for runner: GroupRunner, _ body: (inout SnapshotArrival) -> SnapshotArrival.Action?) {
        let action = groups.withLock { groups -> SnapshotArrival.Action? in
            guard var found = groups[runner.group] else { return nil }
            defer { groups[runner.group] = found }
            let action = body(&found.arrival)
            if case .fetch(let snapshot, _)? = action { found.offer = try? SnapshotOffer(decoding: snapshot.data) }
            return action
        }
        switch action {
        case .fetch(_, let source): Task { [self] in await fetch(from: source, for: runner) }
        case .post(let message): runner.post(.received(message))
        case .remove: remove(for: runner)
        case .decline(let leader): Task { [decline] in await decline(runner.group, leader) }
        case nil: break
        }
    }

    private func remove(for runner: GroupRunner) {
        guard let folder = groups.withLock({ $0[runner.group]?.folder }) else { return }
        startThread("snapshot-clean") { [self] in
            folder.removeAll()
            groups.withLock { $0[runner.group]?.arrival.removed() }
        }
    }

    // MARK: Fetching while the files are made

    private func prefetch(
        _ draft: SnapshotOffer,
        from source: NodeID,
        into folder: IncomingFolder,
        _ group: GroupID
    ) async throws {
        try Task.checkCancellation()
        _ = try folder.prepare(for: draft.manifest)
        let copy = pace?.beginFetching(group, total: draft.manifest.totalBytes, kept: 0)
        defer { copy?.end() }
        try await Self.forEach(draft.manifest.files.filter { $0.byteCount > 0 }) { [self] file in
            let target = try IncomingFile(path: "\(folder.path)/\(file.name)", size: file.byteCount)
            while true {
                let isMade = groups.withLock { $0[group]?.offer?.id == draft.id }
                try await download(file.name, draft.id, source, target.size, target.taking(pacedBy: copy))
                if isMade || target.size == file.byteCount { break }
                try await Task.sleep(for: Self.growthPause)
            }
            try target.finish()
            guard let received = target.received(file.name) else { return }
            folder.arrived(received)
            guard file.name == StateFile.name else { return }
            var manifest = draft.manifest
            manifest.files = [received]
            try await folder.checkRows(of: manifest, pacedBy: copy, by: check)
        }
    }

    /// Waits for the prefetch of the offered snapshot, or cancels that of another.
    private func takeOverPrefetch(for offer: SnapshotOffer, in folder: IncomingFolder, _ group: GroupID) async {
        guard let prefetch = groups.withLock({ $0[group]?.prefetch }) else { return }
        if prefetch.id != offer.id { prefetch.task.cancel() }
        await prefetch.task.value
        groups.withLock { $0[group]?.prefetch = nil }
        if prefetch.id == offer.id { folder.adopt(offer.manifest) }
    }

    // MARK: Fetching

    /// Processes a few files at a time, until all are done or one fails.
    private static func forEach(
        _ files: [SnapshotFile],
        _ work: @escaping @Sendable (SnapshotFile) async throws -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            for (place, file) in files.enumerated() {
                if place >= filesAtOnce { try await tasks.next() }
                tasks.addTask { try await work(file) }
            }
            while try await tasks.next() != nil {}
        }
    }

    private func fetch(from source: NodeID, for runner: GroupRunner) async {
        let group = runner.group
        let started = clock.now
        let found = groups.withLock { $0[group] }
        guard let offer = found?.offer, let folder = found?.folder else { return }
        do {
            let kept = try await fetch(offer, from: source, into: folder, group)
            logger.notice(
                "fetched a snapshot",
                metadata: [
                    "group": "\(group)", "bytes": "\(offer.manifest.totalBytes)", "bytes.kept": "\(kept)",
                    "milliseconds": "\(clock.now - started)",
                ]
            )
            let term = runner.view.withLock { $0.term }
            decide(for: runner) { $0.fetched(term: term) }
        } catch {
            logger.warning(
                "a snapshot could not be fetched; the leader will offer another",
                metadata: ["group": "\(group)", "node": "\(source)", "error": "\(error)"]
            )
            // The leader repeats its offer as soon as it is declined, and disk space does not come back that fast.
            if error is IncomingFolder.InsufficientSpace { try? await Task.sleep(for: .seconds(2)) }
            decide(for: runner) { $0.failed() }
        }
    }

    /// - Returns: how many bytes were already present.
    private func fetch(
        _ offer: SnapshotOffer,
        from source: NodeID,
        into folder: IncomingFolder,
        _ group: GroupID
    ) async throws -> UInt64 {
        await takeOverPrefetch(for: offer, in: folder, group)
        let kept = try folder.prepare(for: offer.manifest)
        let copy = pace?.beginFetching(group, total: offer.manifest.totalBytes, kept: kept)
        groups.withLock { $0[group]?.copy = copy }
        defer { copy?.end() }
        try await Self.forEach(offer.manifest.files.filter { !folder.has($0) }) { [self] file in
            try await fetchVerified(file, offer, from: source, folder, group)
        }
        return kept
    }

    private func fetchVerified(
        _ file: SnapshotFile,
        _ offer: SnapshotOffer,
        from source: NodeID,
        _ folder: IncomingFolder,
        _ group: GroupID
    ) async throws {
        let (wasKept, received) = try await fetch(file, of: offer.id, from: source, folder, group)
        do {
            try folder.verify(file, received: received)
        } catch {
            // The resumed part may be wrong, so fetch the whole file once more.
            guard wasKept else { throw error }
            let (_, received) = try await fetch(file, of: offer.id, from: source, folder, group)
            try folder.verify(file, received: received)
        }
        // Verify the state's rows while the history is still downloading.
        guard file.name == StateFile.name else { return }
        try await folder.checkRows(of: offer.manifest, pacedBy: groups.withLock { $0[group]?.copy }, by: check)
    }

    /// - Returns: whether the download was resumed, and otherwise the size and hash of the received bytes.
    private func fetch(
        _ file: SnapshotFile,
        of snapshot: String,
        from source: NodeID,
        _ folder: IncomingFolder,
        _ group: GroupID
    ) async throws -> (wasKept: Bool, received: SnapshotFile?) {
        let target = try IncomingFile(path: "\(folder.path)/\(file.name)", size: file.byteCount)
        let kept = target.size
        guard kept < file.byteCount || kept == 0 else { return (true, nil) }
        let copy = groups.withLock { $0[group]?.copy }
        for attempt in 1...SnapshotReceiver.attempts {
            do {
                try await download(file.name, snapshot, source, target.size, target.taking(pacedBy: copy))
                break
            } catch {
                // The next attempt resumes from the bytes received so far.
                let isOther = groups.withLock { $0[group]?.arrival.isSuperseded ?? true }
                if attempt == SnapshotReceiver.attempts || isOther { throw error }
                try await Task.sleep(for: .milliseconds(200 * attempt))
            }
        }
        try target.finish()
        return (kept > 0, target.received(file.name))
    }
}

extension IncomingFile {
    /// A download callback that appends each piece.
    fileprivate func taking(pacedBy copy: MoveThrottle.Copy?) -> @Sendable ([UInt8]) throws -> Void {
        { [self] piece in
            try append(piece)
            copy?.copied(piece.count)
        }
    }
}
