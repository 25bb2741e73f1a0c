import BackupCore
import Identifiers
import RaftCore

/// Copies the logs of all groups into a backup's folder, one round at a time.
struct LogArchive: Sendable {
    /// The archive can never be continued.
    struct Broken: Error, CustomStringConvertible {
        let description: String
    }

    let access: ReplicaAccess
    let folder: String
    /// The next chunk to write; has no entries.
    private(set) var next: LogChunk
    /// For a recovery, the node to read each group from. Its log counts to the end, committed or not.
    let survivors: [GroupID: NodeID]?

    /// Nil where whoever archives copies the features' files.
    var content: ContentBackup?

    init(_ access: ReplicaAccess, folder: String, next: LogChunk, survivors: [GroupID: NodeID]? = nil) {
        self.access = access
        self.folder = folder
        self.next = next
        self.survivors = survivors
    }

    /// Archives what is new. After a failure the next round goes on from the last chunk that was written.
    ///
    /// - Parameter marksTime: whether to write a chunk even without entries, to record how far the archive reaches.
    /// - Returns: a group for which no quorum confirmed that nothing is missing; then `next.time` stays as it was.
    mutating func catchUp(marksTime: Bool) async throws -> GroupID? {
        let start = access.base.clock.now
        var unconfirmed: GroupID?
        var sources: [(node: NodeID, excerpt: ReplicaExcerpt)] = []
        for run in next.runs {
            // One time-out a round is enough.
            let request = ExcerptRequest(reader: next.backup, after: run.end, confirms: unconfirmed == nil)
            let nodes = survivors?[run.group].map { [$0] } ?? access.nodes
            let source = try await access.excerpt(of: run.group, request, from: nodes)
            if !source.excerpt.isConfirmed { unconfirmed = unconfirmed ?? run.group }
            if survivors == nil, source.excerpt.isConfirmed, source.excerpt.applied < run.end {
                throw Broken(description: "group \(run.group) is behind its archive: an old data folder was put back")
            }
            sources.append(source)
        }
        // Asked last, so that the entries read below name no group that the archive lacks.
        guard try await access.groups(isCurrent: sources.first?.excerpt.isConfirmed ?? false) == next.runs.map(\.group)
        else {
            throw Broken(description: "the cluster's groups have changed since the backup began")
        }

        // Before the entries that name them. A failure must not hold up the log, so it is told afterwards.
        var failure: (any Error)?
        do { if unconfirmed == nil { try await content?.catchUp() } } catch { failure = error }

        var (chunk, bytes) = (next, 0)
        for (place, (node, excerpt)) in sources.enumerated() {
            let end = survivors == nil ? excerpt.applied : excerpt.lastIndex
            while chunk.runs[place].end < end {
                if bytes >= LogChunk.targetBytes {
                    try await write(chunk)
                    (chunk, bytes) = (next, 0)
                }
                let entries = try await entries(after: chunk.runs[place], through: end, from: node)
                chunk.runs[place].entries += entries
                bytes += entries.reduce(0) { $0 + $1.byteCount }
            }
            chunk.runs[place].sample = excerpt.saved
        }
        if unconfirmed == nil { chunk.time = max(chunk.time, start) }
        if bytes > 0 || marksTime { try await write(chunk) }
        next.time = chunk.time
        if let failure { throw failure }
        return unconfirmed
    }

    private func entries(after run: LogRun, through end: LogIndex, from node: NodeID) async throws -> [LogEntry] {
        let request = ExcerptRequest(reader: next.backup, after: run.end, through: end)
        let entries = try await access.excerpt(of: run.group, request, from: [node]).excerpt.run.entries
        guard entries.first?.index == run.end.next else {
            throw Broken(description: "node \(node) no longer has entry \(run.end.next) of group \(run.group)")
        }
        return entries
    }

    private mutating func write(_ chunk: LogChunk) async throws {
        try await offload { [folder, data = access.base.folder] in
            try data.checkReserve(writingTo: folder)
            try DataFolder.writeDurably(chunk.encoded(), to: BackupFolder.chunkName(chunk.number), in: "\(folder)/log")
        }
        next = chunk.successor
    }
}
