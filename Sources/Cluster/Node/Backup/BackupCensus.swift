import BackupCore
import Basics
import Gateway
import RaftCore
import Synchronization
import System

/// Compares the backups at a node's location with the cluster's log, and knows those of other histories.
final class BackupCensus: Sendable {
    private struct State {
        /// By the backups' ids.
        var own: Set<UInt64> = []
        var foreign: [UInt64: BackupSpan] = [:]
        /// Those that an own backup names as foreign.
        var rivals: Set<UInt64> = []
        /// For the alarm: the furthest backup of each history that no operator has given up.
        var undecided: [BackupSpan] = []

        mutating func update() {
            undecided = BackupSpan.histories(of: foreign.values.filter { !$0.isAbandoned }).map { $0[0] }
        }
    }

    private let access: ReplicaAccess
    private let state = Mutex(State())

    init(_ access: ReplicaAccess) { self.access = access }

    var own: Set<UInt64> { state.withLock { $0.own } }
    var foreign: [UInt64: BackupSpan] { state.withLock { $0.foreign } }

    /// Whether some backup of another history is named by no backup of this one.
    var hasUnrecorded: Bool { state.withLock { !$0.rivals.isSuperset(of: $0.foreign.keys) } }

    var undecided: [BackupStatus.OtherHistory] {
        state.withLock { $0.undecided }.map { BackupStatus.OtherHistory(backup: $0.name, until: $0.reach) }
    }

    /// Judges those that are new, also of other nodes: the node that wrote the evidence may be gone.
    ///
    /// - Parameter backups: all at the location, oldest first.
    /// - Returns: false if some cannot be judged yet, as without a quorum.
    func review(_ backups: [BackupFolder]) async -> Bool {
        let base = access.base
        let ours = backups.filter {
            $0.manifest.clusterID == base.folder.identity.clusterID && $0.manifest.epoch == base.link?.epoch ?? 0
        }
        let ids = Set(ours.map(\.manifest.id))
        state.withLock { state in
            (state.own, state.foreign) = (state.own.intersection(ids), state.foreign.filter { ids.contains($0.key) })
            state.update()
        }
        var isComplete = true
        for backup in ours.reversed() {
            let id = backup.manifest.id
            if let known = foreign[id] {
                guard !known.isAbandoned, (try? await offload({ try backup.isAbandoned() })) == true else { continue }
                state.withLock { state in
                    state.foreign[id]?.isAbandoned = true
                    state.update()
                }
            } else if !own.contains(id), (try? await isOwn(backup)) == nil {
                isComplete = false
            }
        }
        return isComplete
    }

    /// Reads the backup's end afresh, and compares it with the log.
    func isOwn(_ backup: BackupFolder) async throws -> Bool {
        let (span, id) = (try await offload { try backup.span() }, backup.manifest.id)
        var isOwn = !state.withLock { $0.rivals.contains(id) }
        let groups = try await access.groups(isCurrent: false)
        // Group 0 tells of a group that this history lacks.
        for group in groups where isOwn {
            guard let end = span.ends[group] else { continue }
            isOwn = try await has(end, hash: span.endHashes[group], in: group)
        }
        state.withLock { [isOwn] state in
            if isOwn {
                state.own.insert(id)
                state.rivals.formUnion(span.origin.rivals)
            } else {
                state.own.remove(id)
                state.foreign[id] = span
                state.update()
            }
        }
        guard !isOwn, !span.isAbandoned else { return isOwn }
        access.base.logger.error(
            "a backup has work that this server lacks, as after a revert; it is kept",
            metadata: ["path": "\(backup.path)", "until": "\(span.reach.text)"]
        )
        access.services[HistoryService.self]?.noteRevert(losing: GroupTime(by: span.reach))
        return false
    }

    /// Only a quorum can say no, since this replica may be behind, or be the old copy itself.
    private func has(_ entry: EntryID, hash: Int?, in group: GroupID) async throws -> Bool {
        for confirms in [false, true] {
            var request = ExcerptRequest(reader: 0, confirms: confirms)
            request.isProbe = true
            let (node, replica) = try await access.excerpt(of: group, request, from: access.nodes)
            guard replica.isConfirmed || !confirms else { throw BackupWriter.noQuorum(group) }
            guard entry.index <= replica.applied, entry.term <= replica.lastTerm, !replica.timeline.contradicts(entry)
            else { continue }
            guard entry.index > replica.compacted else { return true }
            (request.after, request.through, request.confirms) = (entry.index.previous, entry.index, false)
            let found = try await access.excerpt(of: group, request, from: [node]).excerpt.run.entries.first
            if found.map({ $0.id == entry && $0.hashValue == hash ?? $0.hashValue }) ?? true { return true }
        }
        return false
    }
}
