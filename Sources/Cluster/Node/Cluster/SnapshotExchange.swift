import Basics
import ClusterTransport
import Foundation
import RaftCore
import RaftLog
import Records
import ReplicaCore
import StateMachine
import StateStore
import Synchronization
import System

/// Makes and serves snapshots for followers, and fetches and installs those offered to this node. Making and fetching
/// run on their own threads and tasks. Each group's `SnapshotDeparture` decides when to make a snapshot and which one
/// to offer.
final class SnapshotExchange: SnapshotInstalling {
    /// The folders that a group's snapshots are made from.
    struct Source: Sendable {
        var folder: StateFolder
        var generation: UInt64
        var history: HistoryFolder?

        var incomingPath: String { "\(folder.path)/incoming" }
    }

    /// The files of a snapshot that was made, or is being made.
    private struct Made {
        var id: String
        var manifest: SnapshotManifest
        var folder: String
    }

    /// A snapshot whose files are served while they grow (`docs/internals/raft.md`).
    private struct Draft {
        let files: Made
        /// The encoded request that announces it to a follower.
        let announcement: SnapshotAnnouncement
        var told: Set<NodeID> = []
    }

    private struct Group {
        var departure = SnapshotDeparture()
        /// By the number of the snapshot.
        var made: [UInt64: Made] = [:]
        /// When each snapshot was begun that `discard` has not dealt with.
        var begun: [UInt64: ContinuousClock.Instant] = [:]
        /// The throttle of the current or latest snapshot.
        var making: MoveThrottle.Copy?
        var draft: Draft?
        /// A generation that is in place but not yet in use: a full disk may keep the log from recording it.
        var prepared: (id: String, snapshot: InstalledSnapshot)?
    }

    private let state = Mutex<[GroupID: Group]>([:])
    private let folder: DataFolder
    private let clock: NodeClock
    private let link: ClusterLink
    private let logger: Logger
    private let receiver: SnapshotReceiver
    private let groups: NodeGroups
    private let files: GroupFiles
    private let damages: DamageMonitor
    let pace: MoveThrottle

    init(
        folder: DataFolder,
        clock: NodeClock,
        link: ClusterLink,
        groups: NodeGroups,
        files: GroupFiles,
        damages: DamageMonitor,
        pace: MoveThrottle,
        logger: Logger
    ) {
        self.folder = folder
        self.clock = clock
        self.link = link
        receiver = SnapshotReceiver(
            schema: link.schema,
            clock: clock,
            logger: logger,
            pace: pace,
            download: { file, snapshot, node, offset, onPiece in
                guard let transport = link.files else { throw NodeFailure("the node is starting") }
                _ = try await transport.fetch(file: file, of: snapshot, from: node, offset: offset) {
                    try onPiece($0.bytes)
                }
            },
            decline: { group, leader in
                _ = try? await link.ask(SnapshotFailureNotice(group: group), of: leader, timeout: .seconds(5))
            }
        )
        self.logger = logger
        self.groups = groups
        self.files = files
        self.damages = damages
        self.pace = pace
        files.snapshots = self
    }

    /// The receivers of the group's snapshot need the entries after this index.
    func heldIndex(_ group: GroupID) -> LogIndex {
        state.withLock { $0[group]?.departure.heldIndex(now: clock.now) ?? .max }
    }

    func lastUse(group: GroupID) -> WallTime? { state.withLock { $0[group]?.departure.lastUse } }

    func turned(group: GroupID) {
        if let runner = groups[group] { receiver.turned(runner) }
    }

    /// Drops the bookkeeping of a group whose replica this node has released.
    func forget(_ group: GroupID) {
        receiver.forget(group)
        state.withLock { state in
            state[group]?.departure.replaced()
            state[group]?.made = [:]
            state[group]?.draft = nil
            state[group]?.prepared = nil
        }
    }

    /// Deletes the snapshots that were begun before a deletion took effect. The last one would stay until a restart.
    ///
    /// - Returns: false while a follower may still need one.
    func discard(_ group: GroupID, begunBefore time: ContinuousClock.Instant) throws -> Bool {
        let numbers = state.withLock { state -> [UInt64]? in
            guard let known = state[group] else { return [] }
            let old = known.begun.filter { $0.value <= time }.map(\.key)
            let isSuperseded = known.made.keys.contains { !old.contains($0) }
            guard !old.isEmpty, !isSuperseded else { return old }
            guard known.departure.heldIndex(now: clock.now) == .max else { return nil }
            state[group]?.departure.replaced()
            state[group]?.made = [:]
            return old
        }
        for number in numbers ?? [] {
            try files[group]?.folder.removeOutgoing(number)
            state.withLock { $0[group]?.begun[number] = nil }
        }
        return numbers != nil
    }

    // MARK: Making and serving

    /// A snapshot to offer to a follower; nil while it is being made.
    func snapshot(of group: GroupID, atLeast index: LogIndex) -> Snapshot? {
        guard let known = groups[group]?.view.withLock({ $0 }) else { return nil }
        let (action, source) = state.withLock { state -> (SnapshotDeparture.Action?, Source?) in
            guard let source = files[group] else { return (nil, nil) }
            let action = state[group, default: Group()].departure.asked(
                atLeast: index,
                durable: known.durableAppliedIndex,
                isDamaged: known.damage != nil,
                now: clock.now
            )
            if case .make(let number)? = action { state[group]?.begun[number] = .now }
            return (action, source)
        }
        if case .offer(let snapshot)? = action { return snapshot }
        if case .make(let number)? = action, let source {
            let copy = pace.beginMaking(group)
            state.withLock { $0[group]?.making = copy }
            startThread("snapshot-\(group)") { [self] in make(group, source, number, copy) }
        }
        return nil
    }

    /// Announces the draft, once each, to the followers that lack an entry. A lost announcement only delays the fetch.
    func announce(_ group: GroupID, toThoseWithout index: LogIndex) {
        let peers = groups[group]?.view.withLock { $0.peers } ?? []
        for peer in peers where peer.id != link.node && peer.isRecentlyActive && peer.next <= index {
            let announcement = state.withLock { state in
                state[group]?.draft?.told.insert(peer.id).inserted == true ? state[group]?.draft?.announcement : nil
            }
            guard let announcement else { continue }
            Task { [link] in _ = try? await link.ask(announcement, of: peer.id, timeout: .seconds(5)) }
        }
    }

    /// Stops throttling the group's snapshot in progress, because a repair needs it.
    func hurry(_ group: GroupID) { state.withLock { $0[group]?.making }?.hurry() }

    /// The snapshot's metadata for the log.
    ///
    /// - Throws: `DecodingFailure` if the membership cannot be decoded.
    static func metadata(of manifest: SnapshotManifest) throws -> SnapshotMetadata {
        SnapshotMetadata(
            index: manifest.position.appliedIndex,
            term: manifest.position.appliedTerm,
            configuration: try Membership(decoding: manifest.membership).configuration
        )
    }

    /// Blocks, so it needs its own thread.
    private func make(_ group: GroupID, _ source: Source, _ number: UInt64, _ copy: MoveThrottle.Copy) {
        let (started, id) = (clock.now, "\(group)-\(String(number, radix: 36))")
        defer {
            copy.end()
            state.withLock { if $0[group]?.draft?.files.id == id { $0[group]?.draft = nil } }
        }
        do {
            let made = try makeFiles(group, source, number, as: id, copy)
            guard try keep(made, group, source, number) else { return }
            logger.notice(
                "created a snapshot for a follower",
                metadata: [
                    "group": "\(group)", "raft.index": "\(made.manifest.position.appliedIndex)",
                    "bytes": "\(made.manifest.totalBytes)",
                    "milliseconds": "\(clock.now - started)",
                ]
            )
        } catch {
            let isOfPresentState = state.withLock { $0[group]?.departure.failed(number: number) ?? false }
            try? source.folder.removeOutgoing(number)
            guard isOfPresentState else { return }
            logger.error("cannot create a snapshot now", metadata: ["group": "\(group)", "error": "\(error)"])
            damages.note(error, group: group)
        }
    }

    private func makeFiles(
        _ group: GroupID,
        _ source: Source,
        _ number: UInt64,
        as id: String,
        _ copy: MoveThrottle.Copy
    ) throws -> Made {
        let path = try source.folder.makeOutgoing(number)
        let manifest = try SnapshotMaker.make(
            group: group,
            from: source.folder.file(of: source.generation),
            history: source.history,
            in: path,
            pace: { copy.copied($0) },
            rest: { copy.worked(for: $0) },
            onDraft: { try begin(Made(id: id, manifest: $0, folder: path), of: group) },
            waitForHistory: { try waitForHistory(group, number) }
        )
        return Made(id: id, manifest: manifest, folder: path)
    }

    private func begin(_ draft: Made, of group: GroupID) throws {
        let offer = try SnapshotOffer(id: draft.id, manifest: draft.manifest).encoded()
        let announcement = SnapshotAnnouncement(group: group, draft: offer)
        state.withLock { $0[group]?.draft = Draft(files: draft, announcement: announcement) }
    }

    /// Waits briefly for the history to catch up with the state. Blocks.
    private func waitForHistory(_ group: GroupID, _ number: UInt64) throws {
        let mayWait = state.withLock { $0[group]?.departure.historyLags(number: number, now: clock.now) ?? false }
        guard mayWait else {
            throw NodeFailure("The history is still behind the state")
        }
        Thread.sleep(forTimeInterval: 0.02)
    }

    /// Starts offering a snapshot, and deletes an obsolete one.
    ///
    /// - Returns: false if the new snapshot is itself obsolete.
    private func keep(_ made: Made, _ group: GroupID, _ source: Source, _ number: UInt64) throws -> Bool {
        let snapshot = Snapshot(
            metadata: try SnapshotExchange.metadata(of: made.manifest),
            data: try SnapshotOffer(id: made.id, manifest: made.manifest).encoded()
        )
        let action = state.withLock { state -> SnapshotDeparture.Action? in
            state[group, default: Group()].made[number] = made
            let action = state[group]?.departure.made(snapshot, number: number, now: clock.now)
            if case .remove(let useless)? = action { state[group]?.made[useless] = nil }
            return action
        }
        guard case .remove(let useless)? = action else { return true }
        // Leftovers are deleted at the next start.
        try? source.folder.removeOutgoing(useless)
        return useless != number
    }

    /// The snapshot with this id, which counts as in use; nil if there is none.
    private func use(_ id: String) -> Made? {
        state.withLock { state -> Made? in
            for (group, known) in state {
                for (number, made) in known.made where made.id == id {
                    let isHere = state[group]?.departure.read(number: number, now: clock.now) ?? false
                    return isHere ? made : nil
                }
                guard var draft = known.draft?.files, draft.id == id else { continue }
                draft.manifest.files.removeAll { $0.byteCount == 0 }
                return draft
            }
            return nil
        }
    }

    /// On a thin link, one file takes longer than the log is kept for a snapshot that nobody asks for.
    func served(partOf request: BulkRequest) { _ = use(request.snapshot) }

    func serve(_ request: BulkRequest) -> BulkAnswer {
        guard let made = use(request.snapshot) else {
            return .refused("there is no snapshot '\(request.snapshot.prefix(64))' here")
        }
        guard made.manifest.files.contains(where: { $0.name == request.file }) else {
            return .refused("the snapshot has no such file")
        }
        return .file(path: "\(made.folder)/\(request.file)")
    }

    // MARK: Fetching

    /// Handles the leader's announcement that it is making a snapshot for this node.
    func announced(_ draft: [UInt8], of group: GroupID, by leader: NodeID) {
        guard let runner = groups[group], let source = files[group] else { return }
        receiver.announced(draft, by: leader, to: runner, in: source.incomingPath)
    }

    /// Handles the leader's offer of a snapshot. The replica gets the message only after the files are fetched.
    func offered(_ message: RaftMessage) {
        let group = message.group
        guard let runner = groups[group], let source = files[group] else { return }
        receiver.offered(message, to: runner, in: source.incomingPath)
    }

    // MARK: SnapshotInstalling

    func prepare(_ snapshot: Snapshot, group: GroupID) throws -> InstalledSnapshot {
        let offer = try SnapshotOffer(decoding: snapshot.data)
        if let prepared = state.withLock({ $0[group]?.prepared }), prepared.id == offer.id { return prepared.snapshot }
        guard let files = receiver.take(offer.id, group: group) else {
            throw NodeFailure("The files of snapshot \(offer.id) are missing")
        }
        let isChecked = files.areRowsChecked(of: offer.manifest)
        let installed = try place(offer.manifest, from: files.path, areRowsChecked: isChecked, group: group)
        state.withLock { $0[group, default: Group()].prepared = (offer.id, installed) }
        return installed
    }

    func prepare(_ repair: StateFetch.Result, group: GroupID) throws -> InstalledSnapshot {
        try place(repair.manifest, from: repair.folder, areRowsChecked: false, group: group)
    }

    /// Installs downloaded files as the group's next generation.
    private func place(
        _ manifest: SnapshotManifest,
        from path: String,
        areRowsChecked: Bool,
        group: GroupID
    ) throws -> InstalledSnapshot {
        guard let source = files[group] else {
            throw NodeFailure("This node has no group \(group)")
        }
        let generation = source.generation + 1
        try SnapshotInstaller.install(
            manifest,
            from: path,
            as: generation,
            current: source.generation,
            in: source.folder,
            areRowsChecked: areRowsChecked,
            options: GroupStarter.stateOptions
        )
        return InstalledSnapshot(generation: generation)
    }

    /// The folder that receives the replacement for a damaged state.
    func repairFolder(of group: GroupID) -> String? {
        files[group].map { "\($0.folder.path)/repair" }
    }

    func open(_ installed: InstalledSnapshot, group: GroupID) throws -> SQLiteState {
        guard let source = files[group] else {
            throw NodeFailure("This node has no group \(group)")
        }
        let options = GroupStarter.stateOptions(groups: groups.placement.visibleCount)
        return try source.folder.open(installed.generation, mayCreate: false, options: options)
    }

    func finish(_ installed: InstalledSnapshot, group: GroupID) throws {
        guard var source = files[group] else { return }
        source.generation = installed.generation
        let step = try source.folder.historyStep(of: installed.generation)
        source.history = try source.folder.openHistory(installed.generation, step: step)
        files.change(to: source, group: group)
        state.withLock { $0[group]?.prepared = nil }
        receiver.installed(group: group)
        files.installed(source, group: group)
        try source.folder.removeAll(except: installed.generation)
        // Reset last, so that no snapshot is offered whose files were just deleted.
        state.withLock { state in
            state[group]?.departure.replaced()
            state[group]?.made = [:]
            state[group]?.draft = nil
        }
    }
}
