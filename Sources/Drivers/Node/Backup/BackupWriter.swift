import BackupCore
import Identifiers
import StateStore

/// Takes one backup of a running cluster (decision 75).
///
/// The groups are copied one after the other, and their logs are archived until after the last copy. What was
/// committed at that moment is a consistent cut which every snapshot can be rolled forward to.
struct BackupWriter: Sendable {
    let access: ReplicaAccess
    /// A new folder.
    let folder: String
    let pace: CopyPace
    /// See `LogArchive.survivors`.
    var survivors: [GroupID: NodeID]?

    func write() async throws {
        let base = access.base
        var manifest = BackupManifest()
        manifest.id = .random(in: 0 ... .max)
        manifest.clusterID = base.folder.identity.clusterID
        manifest.directoryID = base.folder.identity.directoryID
        manifest.version = base.configuration.version

        let sources = try await findSources(reader: manifest.id)
        try await offload { try DataFolder.makeFolder("\(folder)/log") }
        let first = LogChunk(backup: manifest.id, number: 1, time: 0, runs: sources.map(\.run))
        let follower = Task { await follow(LogArchive(access, folder: folder, next: first, survivors: survivors)) }
        var failure: (any Error)?
        do {
            for (node, run) in sources {
                let path = "\(folder)/\(run.group)"
                let copy = try await access.snapshot(
                    of: run.group,
                    atLeast: run.after,
                    from: node,
                    into: path,
                    pace: pace
                )
                manifest.snapshots.append(try copy.encoded())
                manifest.byteCount += Int64(copy.totalBytes)
            }
        } catch {
            failure = error
        }
        follower.cancel()
        var archive = await follower.value
        if let failure { throw failure }

        // A change of leader at the last moment should not waste the copies.
        var rounds = 0
        while let group = try await archive.catchUp(marksTime: true), survivors == nil {
            rounds += 1
            guard rounds < 5 else { throw Self.noQuorum(group) }
            try await Task.sleep(for: .seconds(1))
        }
        manifest.time = archive.next.time
        manifest.chunkCount = archive.next.number - 1
        try await offload { [manifest] in
            try FolderSettling.settle(folder)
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

    /// Archives until it is cancelled, so that a long copy does not make the nodes' logs grow.
    private func follow(_ archive: LogArchive) async -> LogArchive {
        var archive = archive
        while (try? await Task.sleep(for: .seconds(5))) != nil {
            // A failure that lasts shows in the final round.
            _ = try? await archive.catchUp(marksTime: false)
        }
        return archive
    }

    static func noQuorum(_ group: GroupID) -> NodeFailure {
        NodeFailure(
            "Expected a quorum of group \(group) to confirm that this node is up to date, but got no confirmation; "
                + "see 'thalweg cluster status'"
        )
    }
}
