import BackupCore
import Basics
import FileStores
import Foundation
import Gateway
import Synchronization
import System

/// What is at the location: this node's backups, those of other histories, or nothing although there should be.
extension BackupService {
    /// Lists the backups, compares new ones with the log, and records the result in the status.
    ///
    /// - Returns: those that this node has written, of any history, oldest first, and whether all are compared.
    /// - Throws: if they are gone.
    @discardableResult
    func survey() async throws -> (written: [BackupFolder], isSettled: Bool) {
        let (all, written) = try await offload { try self.list() }
        if !written.isEmpty { await access.base.hold.awaitLook() }
        record(written)
        // A copy that is held must not take its original's backups for evidence of a revert.
        guard !access.base.hold.isHeld else { return (written, true) }
        defer { record(written) }
        return (written, await census.review(all))
    }

    /// Blocks.
    private func list() throws -> (all: [BackupFolder], written: [BackupFolder]) {
        let folder = access.base.folder
        let marker = BackupMarker(settings, folder)
        let listing = Result { try repository.all() }
        // Backups that have vanished must not count as fresh. Those of a bucket that is away have not.
        if case .failure(let error as StoreFailure) = listing { throw error }
        let found: BackupRepository.Listing = (try? listing.get()) ?? ([], [])
        access.base.lookForTakeover(in: found.sound)
        let written = found.sound.filter { $0.manifest.directoryID == folder.identity.directoryID }
        let hasAny = !written.isEmpty || found.faults.contains { $0.name.hasSuffix("-node\(access.base.node)") }
        let areGone = !hasAny && marker.isSet(in: folder.path)
        let wereGone = state.withLock { state in
            if written.isEmpty { state.status.backups = [] }
            return exchange(&state.status.areGone, with: areGone)
        }
        if areGone, !wereGone { logger.error("the backups are gone", metadata: ["path": "\(settings.directory)"]) }
        if !written.isEmpty { try? marker.set(in: folder.path) }
        _ = try listing.get()
        guard !areGone else { throw NodeFailure(status.goneText) }
        return (found.sound, written)
    }

    private func record(_ written: [BackupFolder]) {
        func item(_ backup: BackupFolder) -> BackupStatus.Backup {
            BackupStatus.Backup(name: backup.name, time: backup.manifest.time, byteCount: backup.manifest.byteCount)
        }
        let foreign = census.foreign
        let own = written.filter { foreign[$0.manifest.id] == nil }
        let (all, key) = (own.map(item), settings.keys.first?.id)
        let current = own.filter { $0.files.key?.id == key }.map(item)
        // Only a backup from after the revert shows a restore that there are two histories.
        let needsOwn = !written.isEmpty && (own.isEmpty || census.hasUnrecorded)
        state.withLock { state in
            // The server was restarted with another key, or has got its first.
            if state.current == nil, current.last != all.last { state.schedule.archiveBroke() }
            if needsOwn { state.schedule.archiveBroke() }
            if state.status.backups.isEmpty, !all.isEmpty { state.lastArchived = .now }
            (state.status.backups, state.current) = (all, current)
            state.status.oldestTime = written.first?.manifest.time
        }
    }

    /// Deletes what has expired. Backups of another history stay until an operator has given that up.
    ///
    /// - Returns: the backups of this history that are left.
    @discardableResult
    func prune(sparesShared: Bool) async throws -> [BackupFolder] {
        let written = try await survey().written
        let (foreign, now) = (census.foreign, access.base.clock.expiryTime)
        let own = written.filter { foreign[$0.manifest.id] == nil }
        let (count, followed) = state.withLock {
            ($0.schedule.expiredCount(backups: own.map(\.manifest.time), now: now), $0.followed)
        }
        // While later backups cannot be restored, the last one that could stays.
        let proven = verifier?.failure == nil ? nil : verifier?.success?.backup
        let abandoned = written.compactMap { foreign[$0.manifest.id] }.filter {
            $0.isAbandoned && !own.isEmpty && now - $0.reach >= settings.retention.milliseconds
        }
        let old = own.prefix(count).filter { census.own.contains($0.manifest.id) }
        let expired = (old.map(\.name) + abandoned.map(\.name)).filter { $0 != followed && $0 != proven }
        let kept = written.filter { !expired.contains($0.name) }
        record(kept)
        try await offload { [self] in
            try? FileManager.default.removeItem(atPath: "\(work)/staging")
            for name in expired { try repository.storage.remove(name) }
            try repository.storage.removeLeftovers(keeping: kept.map(\.name), sparesShared: sparesShared)
        }
        return kept.filter { foreign[$0.manifest.id] == nil }
    }

    /// Marks the backups of other histories, so that they expire, and no restore asks about them.
    ///
    /// - Returns: their paths.
    func abandonOtherHistories() async throws -> [String] {
        let names = census.foreign.values.filter { !$0.isAbandoned }.map(\.name)
        guard !names.isEmpty else { return [] }
        try await offload { [self] in for name in names { try repository.open(name).abandon() } }
        try await survey()
        return names.map { repository.storage.root + $0 }
    }
}
