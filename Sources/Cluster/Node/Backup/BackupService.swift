import BackupCore
import Foundation
import Gateway
import Identifiers
import Logging
import Synchronization

/// Where and how often a node takes backups.
package struct BackupSettings: Sendable {
    /// Must exist: a backup disk that is not mounted should not go unnoticed.
    package var directory: String
    /// Nil for backups on request only.
    package var interval: Duration?
    /// How often the log is archived between backups; nil for never.
    package var logInterval: Duration?
    /// How far back a restore must be able to go.
    package var retention: Duration
    package var bytesPerSecond: Int
    /// The arguments of `serve`, which each backup records without secrets.
    package var serveArguments: [String] = []
    /// The options of `serve` that name files or folders.
    package var pathOptions: @Sendable () -> Set<String> = { [] }

    package init(directory: String, retention: Duration, bytesPerSecond: Int) {
        self.directory = directory
        self.retention = retention
        self.bytesPerSecond = bytesPerSecond
    }
}

/// Takes a node's backups, archives the log between them and deletes those that have expired.
final class BackupService: Sendable {
    private struct State {
        var status: BackupStatus
        var schedule: BackupSchedule
        var tasks: [Task<Void, Never>] = []
    }

    private let settings: BackupSettings
    private let access: ReplicaAccess
    private let state: Mutex<State>

    private var now: WallTime { access.base.clock.now }
    private var logger: Logger { access.base.logger }
    /// Never touches a disk.
    var status: BackupStatus { state.withLock { $0.status } }

    init(_ settings: BackupSettings, access: ReplicaAccess) {
        self.settings = settings
        self.access = access
        let status = BackupStatus(directory: settings.directory, interval: settings.interval)
        let (interval, retention) = (settings.interval?.milliseconds, settings.retention.milliseconds)
        state = Mutex(State(status: status, schedule: BackupSchedule(interval: interval, retention: retention)))
    }

    func start() {
        let tasks = [Task { await takeBackups() }, Task { await archiveLog() }]
        state.withLock { $0.tasks = tasks }
    }

    /// Does not wait, since the backup disk may hang. The next backup removes what is left half written.
    func stop() { for task in state.withLock({ $0.tasks }) { task.cancel() } }

    /// Requests a backup that starts after this call. Concurrent requests share one backup.
    func request() { state.withLock { $0.status.requested = $0.status.started + 1 } }

    // MARK: Backups

    private func takeBackups() async {
        var nextSurvey = WallTime.min
        repeat {
            if now >= nextSurvey {
                // Backups that have vanished must not count as fresh.
                if (try? await offload { try self.survey() }) == nil { state.withLock { $0.status.backups = [] } }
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

    /// The temporary folder for the backup that this node is writing or deleting.
    private var partial: String {
        "\(settings.directory)/\(String(access.base.folder.identity.directoryID, radix: 16)).partial"
    }

    private func takeBackup() async throws -> String {
        try await offload { try self.prune() }
        let pace = BackupThrottle(bytesPerSecond: settings.bytesPerSecond, beside: access.base.folder) { bytes in
            self.state.withLock { $0.status.copiedBytes += bytes }
        }
        let writer = BackupWriter(
            access: access,
            folder: partial,
            pace: pace,
            isExtended: settings.logInterval != nil,
            options: RecordedOptions(
                arguments: settings.serveArguments,
                folder: FileManager.default.currentDirectoryPath,
                pathOptions: settings.pathOptions()
            )
        )
        do {
            try await withTaskCancellationHandler {
                try await writer.write()
            } onCancel: {
                pace.cancel()
            }
        } catch {
            try? await offload { try self.removePartial() }
            throw error
        }
        return try await offload { [self] in
            let time = try BackupFolder(path: partial).manifest.time
            let path = "\(settings.directory)/\(BackupFolder.name(at: time, node: access.base.node))"
            try move(partial, to: path)
            try prune()
            return path
        }
    }

    /// Lists this node's backups and records them in the status. Blocks.
    @discardableResult
    private func survey() throws -> [BackupFolder] {
        let own = try BackupFolder.all(at: settings.directory).sound.filter {
            $0.manifest.directoryID == access.base.folder.identity.directoryID
        }
        let items = own.map {
            BackupStatus.Backup(name: $0.name, time: $0.manifest.time, byteCount: $0.manifest.byteCount)
        }
        state.withLock { $0.status.backups = items }
        return own
    }

    private func prune() throws {
        try removePartial()
        let backups = try survey()
        let count = state.withLock { $0.schedule.expiredCount(backups: backups.map(\.manifest.time), now: now) }
        for backup in backups.prefix(count) {
            // Rename first, so that a half-deleted backup is never mistaken for a complete one.
            try move(backup.path, to: partial)
            try removePartial()
        }
        if count > 0 { try survey() }
    }

    private func removePartial() throws {
        if FileManager.default.fileExists(atPath: partial) { try FileManager.default.removeItem(atPath: partial) }
    }

    private func move(_ path: String, to target: String) throws {
        guard rename(path, target) == 0, DataFolder.syncFolder(settings.directory) else {
            throw NodeFailure("Cannot rename '\(path)' to '\(target)': \(DataFolder.lastError())")
        }
    }

    // MARK: The log between backups

    private func archiveLog() async {
        guard let interval = settings.logInterval else { return }
        var archive: LogArchive?
        var due = ContinuousClock.now
        var followed: String?
        var groupCount = access.base.groups.placement.visibleCount
        while (try? await Task.sleep(for: .milliseconds(200))) != nil {
            let count = access.base.groups.placement.visibleCount
            // A new group's log is retained for the archive only once a round has asked for it.
            if count != groupCount { (groupCount, due) = (count, min(due, .now + .seconds(1))) }
            let newest = status.backups.last?.name
            guard newest != followed || ContinuousClock.now >= due else { continue }
            due = .now + interval
            if newest != followed {
                // One last round, so that the older backup covers every moment up to the newer one.
                _ = try? await archive?.catchUp(marksTime: true)
                (archive, followed) = (nil, newest)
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
            let backup = try BackupFolder(path: "\(settings.directory)/\(name)")
            var archive = LogArchive(
                access,
                folder: backup.path,
                next: try backup.chunk(backup.lastChunkNumber()).successor
            )
            let pace = BackupThrottle(bytesPerSecond: settings.bytesPerSecond, beside: access.base.folder)
            archive.snapshotCount = backup.manifest.snapshots.count
            archive.content = ContentBackup(access, folder: backup.path, pace: pace)
            return archive
        } catch {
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
        ].map { NodeMetrics.gauge("thalweg_backup_\($0.0)", help: $0.1, [("", $0.2)]) }.joined()
    }
}
