import BackupCore
import Identifiers
import StateStore
import Synchronization

/// Takes one backup of a running cluster (`docs/internals/backups.md`).
///
/// All groups are pinned, and their logs are archived until just after that. What was committed at that moment is a
/// consistent cut which every snapshot can be rolled forward to. Only then are they copied, however long that takes.
struct BackupWriter: Sendable {
    let access: ReplicaAccess
    /// A new folder.
    let folder: String
    let pace: BackupThrottle
    /// Whether the log is archived beyond the cut, so that later moments can be restored as well.
    var isExtended = false
    /// See `LogArchive.survivors`.
    var survivors: [GroupID: NodeID]?
    var options: RecordedOptions?

    func write() async throws {
        let base = access.base
        var manifest = BackupManifest()
        manifest.id = .random(in: 0 ... .max)
        manifest.clusterID = base.folder.identity.clusterID
        manifest.directoryID = base.folder.identity.directoryID
        manifest.version = base.configuration.version

        // Keep deleted content from being garbage-collected before it is copied.
        let held = ContentBackup(access, folder: folder, pace: pace)
        held.hold(true)
        defer { held.hold(false) }
        let sources = try await findSources(reader: manifest.id)
        try await offload { try DataFolder.makeFolder("\(folder)/log") }
        let first = LogChunk(backup: manifest.id, number: 1, time: 0, runs: sources.map(\.run))
        var archive = LogArchive(access, folder: folder, next: first, survivors: survivors)
        var copies: [GroupID: SnapshotManifest] = [:]
        var pins: [(group: GroupID, snapshot: PinnedSnapshot)] = []
        try await following(&archive) {
            // Remote groups first: they cannot be pinned, and local pins should be as short as possible.
            for (node, run) in sources where node != base.node {
                let path = path(of: run.group)
                copies[run.group] = try await access.fetch(run.group, atLeast: run.after, from: node, into: path)
            }
            for (node, run) in sources where node == base.node {
                pins.append((run.group, try await access.pin(run.group, for: path(of: run.group), pace: pace)))
            }
        }
        try await closeCut(&archive)
        manifest.time = archive.next.time
        manifest.chunkCount = archive.next.number - 1
        archive.snapshotCount = sources.count

        // A recovery takes the features' files straight from the survivors.
        var content = survivors == nil ? held : nil
        try await content?.list()

        func copyPinned() async throws {
            for (group, snapshot) in pins {
                copies[group] = try await offload {
                    try snapshot.copy(pace: { try pace.copied($0, into: path(of: group)) })
                }
            }
            try await content?.copy()
        }
        if isExtended { try await following(&archive, copyPinned) } else { try await copyPinned() }
        if isExtended { try await content?.catchUp() }
        manifest.byteCount = content?.byteCount ?? 0
        for copy in sources.compactMap({ copies[$0.run.group] }) {
            manifest.snapshots.append(try copy.encoded())
            manifest.byteCount += Int64(copy.totalBytes)
        }
        try await offload { [manifest] in
            if let options { try DataFolder.writeDurably(options.encoded(), to: RecordedOptions.fileName, in: folder) }
            try FolderSync.settle(folder)
            try DataFolder.writeDurably(manifest.encoded(), to: BackupFolder.manifestName, in: folder)
        }
    }

    /// For every group, the node to copy it from and the start of its archived log.
    private func findSources(reader: UInt64) async throws -> [(node: NodeID, run: LogRun)] {
        var sources: [(node: NodeID, run: LogRun)] = []
        let request = ExcerptRequest(reader: reader, confirms: survivors == nil)
        for group in try await access.groups(isCurrent: survivors == nil) {
            let nodes = survivors?[group].map { [$0] } ?? access.nodes
            let (node, excerpt) = try await access.excerpt(of: group, request, from: nodes)
            guard excerpt.isConfirmed || survivors != nil else { throw Self.noQuorum(group) }
            sources.append((node, LogRun(group: group, after: excerpt.saved.index)))
        }
        return sources
    }

    private func path(of group: GroupID) -> String { "\(folder)/\(group)" }

    /// Archives everything committed so far, which covers every snapshot.
    private func closeCut(_ archive: inout LogArchive) async throws {
        // A change of leader at this moment should not fail the backup.
        var rounds = 0
        while let group = try await archive.catchUp(marksTime: true), survivors == nil {
            rounds += 1
            guard rounds < 5 else { throw Self.noQuorum(group) }
            try await Task.sleep(for: .seconds(1))
        }
    }

    /// Keeps archiving while `work` runs, so that a long copy does not make the nodes' logs grow.
    private func following(_ archive: inout LogArchive, _ work: () async throws -> Void) async throws {
        let follower = Task { [archive] in
            var archive = archive
            while (try? await Task.sleep(for: .seconds(5))) != nil {
                // A persistent failure surfaces in the caller's next round.
                _ = try? await archive.catchUp(marksTime: false)
            }
            return archive
        }
        var failure: (any Error)?
        do { try await work() } catch { failure = error }
        follower.cancel()
        archive = await follower.value
        if let failure { throw failure }
    }

    static func noQuorum(_ group: GroupID) -> NodeFailure {
        NodeFailure(
            "No quorum of group \(group) has confirmed that this node is up to date. See 'thalweg cluster status'"
        )
    }
}
