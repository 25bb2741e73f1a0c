import BackupCore
import FileStores
import Foundation
import Gateway
import Identifiers
import Logs
import Synchronization

/// Where and how often a node takes backups.
package struct BackupSettings: Sendable {
    /// `s3://BUCKET/PREFIX`, or a folder. That must exist: a backup disk that is not mounted should not go unnoticed.
    package var directory: String
    /// Nil for backups on request only.
    package var interval: Duration?
    /// How often the log is archived between backups; nil for never.
    package var logInterval: Duration?
    /// How far back a restore must be able to go.
    package var retention: Duration
    package var bytesPerSecond: Int
    /// The first encrypts new backups.
    package var keys: [BackupKey] = []
    /// Nil for never.
    package var verification: VerificationSettings?
    /// The arguments of `serve`, which each backup records without secrets.
    package var serveArguments: [String] = []
    /// The options of `serve` that name files or folders.
    package var pathOptions: @Sendable () -> Set<String> = { [] }

    package init(directory: String, retention: Duration, bytesPerSecond: Int) {
        self.directory = directory
        self.retention = retention
        self.bytesPerSecond = bytesPerSecond
    }

    /// Throws if the location is malformed, or lacks credentials. Does not touch it.
    package func check() throws { _ = try BackupRepository(directory, keys: keys) }
}

/// Takes a node's backups, archives the log between them and deletes those that have expired.
final class BackupService: Sendable {
    private struct State {
        var status: BackupStatus
        var schedule: BackupSchedule
        var tasks: [Task<Void, Never>] = []
        /// The backups that have the current key, or none as it should be. Nil until they are listed.
        var current: [BackupStatus.Backup]?
        /// The backup whose log is being archived.
        var followed: String?
    }

    private let settings: BackupSettings
    private let access: ReplicaAccess
    private let repository: BackupRepository
    private let verifier: BackupVerifier?
    /// For temporary files that are not encrypted, and so must stay with the node's own.
    private let work: String
    private let state: Mutex<State>

    private var now: WallTime { access.base.clock.now }
    private var logger: Logger { access.base.logger }

    /// Never touches a disk.
    var status: BackupStatus {
        var status = state.withLock { $0.status }
        (status.verification, status.verificationFailure) = (verifier?.success, verifier?.failure)
        return status
    }

    init(_ settings: BackupSettings, access: ReplicaAccess) throws {
        let repository = try BackupRepository(settings.directory, keys: settings.keys, writingFor: access.base.folder)
        let work = "\(access.base.folder.path)/backup-work"
        (self.settings, self.access, self.repository, self.work) = (settings, access, repository, work)
        verifier = settings.verification.map { BackupVerifier($0, of: repository, work: work, base: access.base) }
        var status = BackupStatus(directory: settings.directory, interval: settings.interval)
        status.keyID = settings.keys.first?.id
        let (interval, retention) = (settings.interval?.milliseconds, settings.retention.milliseconds)
        state = Mutex(State(status: status, schedule: BackupSchedule(interval: interval, retention: retention)))
    }

    func start() {
        let tasks = [Task { await takeBackups() }, Task { await archiveLog() }, Task { await verifyBackups() }]
        state.withLock { $0.tasks = tasks }
    }

    /// Does not wait, since the backup disk may hang. The next backup removes what is left half written.
    func stop() {
        verifier?.stop()
        for task in state.withLock({ $0.tasks }) { task.cancel() }
    }

    private func verifyBackups() async { await verifier?.run { self.state.withLock { $0.current ?? [] } } }

    /// Requests a backup that starts after this call. Concurrent requests share one backup.
    func request() { state.withLock { $0.status.requested = $0.status.started + 1 } }

    // MARK: Backups

    private func takeBackups() async {
        try? await offload { try FileManager.default.removeItem(atPath: self.work) }
        var nextSurvey = WallTime.min
        repeat {
            if now >= nextSurvey {
                do {
                    _ = try await offload { try self.survey() }
                } catch {
                    // Backups that have vanished must not count as fresh. Those of a bucket that is away have not.
                    if !(error is StoreFailure) { state.withLock { $0.status.backups = [] } }
                }
                nextSurvey = now + 60_000
            }
            let isDue = state.withLock {
                $0.status.requested > $0.status.started
                    || $0.schedule.isDue(backups: $0.status.backups.map(\.time), now: now)
            }
            if isDue { await attempt() }
        } while (try? await Task.sleep(for: .milliseconds(200))) != nil
    }

    private func attempt() async {
        state.withLock {
            $0.status.started += 1
            $0.status.copiedBytes = 0
        }
        var failure: String?
        do {
            let path = try await takeBackup()
            logger.notice("took a backup", metadata: ["path": "\(path)"])
        } catch {
            guard !Task.isCancelled else { return }
            failure = "\(error)"
            logger.error("a backup failed", metadata: ["error": "\(error)"])
        }
        state.withLock {
            $0.status.finished = $0.status.started
            $0.status.failure = failure
            $0.schedule.finished(isSuccess: failure == nil, now: now)
        }
    }

    private func takeBackup() async throws -> String {
        let storage = repository.storage
        let isInPieces = !storage.isLocal || !settings.keys.isEmpty
        let staging = "\(work)/staging"
        let (earlier, folder) = try await offload { [self] in
            let earlier = try prune(sparesShared: true).last
            if verifier?.failure != nil { storage.distrustSharedFiles() }
            // A folder's draft needs no name yet.
            return (earlier, isInPieces ? staging : storage.root + (try storage.begin("")))
        }
        let pace = BackupThrottle(bytesPerSecond: settings.bytesPerSecond, beside: access.base.folder) { bytes in
            self.state.withLock { $0.status.copiedBytes += bytes }
        }
        let writer = BackupWriter(
            access: access,
            folder: folder,
            pace: pace,
            isExtended: settings.logInterval != nil,
            options: RecordedOptions(
                arguments: settings.serveArguments,
                folder: FileManager.default.currentDirectoryPath,
                pathOptions: settings.pathOptions()
            ),
            destination: isInPieces ? repository : nil,
            earlier: earlier
        )
        do {
            let (draft, name) = try await withTaskCancellationHandler {
                try await writer.write()
            } onCancel: {
                pace.cancel()
            }
            try await offload {
                try storage.publish(draft, as: name)
                try self.prune(sparesShared: false)
            }
            return storage.root + name
        } catch {
            // A bucket keeps what has arrived, so that the next attempt need not send it again.
            try? await offload {
                try? FileManager.default.removeItem(atPath: staging)
                if storage.isLocal { try storage.removeLeftovers(keeping: [], sparesShared: false) }
            }
            throw error
        }
    }

    /// Lists this node's backups and records them in the status. Blocks.
    private func survey() throws -> [BackupFolder] {
        let own = try repository.all().sound.filter {
            $0.manifest.directoryID == access.base.folder.identity.directoryID
        }
        record(own)
        return own
    }

    private func record(_ backups: [BackupFolder]) {
        func item(_ backup: BackupFolder) -> BackupStatus.Backup {
            BackupStatus.Backup(name: backup.name, time: backup.manifest.time, byteCount: backup.manifest.byteCount)
        }
        let (all, key) = (backups.map(item), settings.keys.first?.id)
        let current = backups.filter { $0.files.key?.id == key }.map(item)
        state.withLock { state in
            // The server was restarted with another key.
            if state.current == nil, current.last != all.last { state.schedule.archiveBroke() }
            (state.status.backups, state.current) = (all, current)
        }
    }

    /// Deletes what has expired. Blocks.
    ///
    /// - Returns: the backups that are left.
    @discardableResult
    private func prune(sparesShared: Bool) throws -> [BackupFolder] {
        try? FileManager.default.removeItem(atPath: "\(work)/staging")
        let backups = try survey()
        let (count, followed) = state.withLock {
            ($0.schedule.expiredCount(backups: backups.map(\.manifest.time), now: now), $0.followed)
        }
        // While later backups cannot be restored, the last one that could stays.
        let proven = verifier?.failure == nil ? nil : verifier?.success?.backup
        let expired = backups.prefix(count).map(\.name).filter { $0 != followed && $0 != proven }
        let kept = backups.filter { !expired.contains($0.name) }
        record(kept)
        for name in expired { try repository.storage.remove(name) }
        try repository.storage.removeLeftovers(keeping: kept.map(\.name), sparesShared: sparesShared)
        return kept
    }

    // MARK: The log between backups

    private func archiveLog() async {
        guard let interval = settings.logInterval else { return }
        var archive: LogArchive?
        var due = ContinuousClock.now
        var groupCount = access.base.groups.placement.visibleCount
        while (try? await Task.sleep(for: .milliseconds(200))) != nil {
            let count = access.base.groups.placement.visibleCount
            // A new group's log is retained for the archive only once a round has asked for it.
            if count != groupCount { (groupCount, due) = (count, min(due, .now + .seconds(1))) }
            let (newest, followed) = state.withLock { ($0.status.backups.last?.name, $0.followed) }
            guard newest != followed || ContinuousClock.now >= due else { continue }
            due = .now + interval
            if newest != followed {
                // One last round, so that the older backup covers every moment up to the newer one.
                _ = try? await archive?.catchUp(marksTime: true)
                archive = nil
                state.withLock { $0.followed = newest }
            }
            guard let newest else { continue }
            do {
                if archive == nil { archive = try await offload { try self.resume(newest) } }
                if let group = try await archive?.catchUp(marksTime: false) { throw BackupWriter.noQuorum(group) }
                let time = archive?.next.time
                let hasAddedGroups = archive?.hasAddedGroups ?? false
                state.withLock { state in
                    (state.status.archivedUntil, state.status.archiveFailure) = (time, nil)
                    // Earlier releases cannot restore those, and their digests cannot be compared.
                    if hasAddedGroups, state.status.backups.last?.name == newest { state.schedule.archiveBroke() }
                }
            } catch {
                if !Task.isCancelled { noteArchiveFailure(error, of: newest) }
            }
        }
    }

    private func resume(_ name: String) throws -> LogArchive {
        do {
            let backup = try repository.open(name)
            guard backup.files.key != nil || settings.keys.isEmpty else {
                throw NodeFailure("The log waits for the first encrypted backup")
            }
            var archive = LogArchive(
                access,
                files: backup.files,
                next: try backup.chunk(backup.lastChunkNumber()).successor
            )
            let pace = BackupThrottle(bytesPerSecond: settings.bytesPerSecond, beside: access.base.folder)
            archive.snapshotCount = backup.manifest.snapshots.count
            archive.content = ContentBackup(access, files: backup.files, pace: pace)
            return archive
        } catch  where !(error is StoreFailure) {
            throw LogArchive.Broken(description: "\(error)")
        }
    }

    private func noteArchiveFailure(_ error: any Error, of backup: String) {
        let isNew = state.withLock { state in
            if error is LogArchive.Broken, state.status.backups.last?.name == backup { state.schedule.archiveBroke() }
            defer { state.status.archiveFailure = "\(error)" }
            return state.status.archiveFailure == nil
        }
        if isNew { logger.error("the log cannot be archived", metadata: ["error": "\(error)"]) }
    }

    // MARK: Metrics

    var metricsText: String {
        let status = status
        let newest = status.backups.last
        // Infinite without a backup, so that a rule on the age also fires when there has never been one.
        func age(_ time: WallTime?) -> String { time.map { "\(max(0, now - $0) / 1_000)" } ?? "+Inf" }
        let reach = newest.map { max($0.time, status.archivedUntil ?? .min) }
        let isFailing = status.failure != nil || status.archiveFailure != nil
        return [
            ("age_seconds", "Age of this node's newest backup.", age(newest?.time)),
            ("log_age_seconds", "How much recent work a restore would lose.", age(reach)),
            ("size_bytes", "Size of the newest backup without its log.", "\(newest?.byteCount ?? 0)"),
            ("failing", "1 if the last backup or archiving of the log failed.", isFailing ? "1" : "0"),
            (
                "verified_age_seconds", "Age of the last point that a trial restore reached.",
                age(status.verification?.until)
            ),
            (
                "restore_seconds", "How long that restore took.",
                "\(Double(status.verification?.milliseconds ?? 0) / 1_000)"
            ),
            ("unrestorable", "1 if the last trial restore failed.", status.verificationFailure == nil ? "0" : "1"),
        ].map { NodeMetrics.gauge("thalweg_backup_\($0.0)", help: $0.1, [("", $0.2)]) }.joined()
    }
}
