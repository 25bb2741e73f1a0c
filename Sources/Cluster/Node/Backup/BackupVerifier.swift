import Basics
import FileStores
import Foundation
import Gateway
import JSON
import ProcessKit
import Synchronization
import System

/// How a node proves that its backups can be restored.
package struct VerificationSettings: Sendable {
    var interval: Duration
    /// Where the trial restore goes; nil for the data folder.
    var scratch: String?
    /// `backup verify`, without the key, the backup and the scratch folder. It must end when its input does.
    var command: [String]

    package init(interval: Duration, scratch: String?, command: [String]) {
        (self.interval, self.scratch, self.command) = (interval, scratch, command)
    }
}

/// Restores the newest backup on a schedule, and the one before it, whose log covers a whole interval. That runs in a
/// process of its own, as a real restore would: it reads the key file anew, and neither its memory nor a crash on
/// damaged data can harm the node.
final class BackupVerifier: Sendable {
    private struct State {
        var success: BackupStatus.Verification?
        /// `newest` is the backup that was the newest then.
        var failure: (backup: String, newest: String, time: WallTime, reason: String)?
    }

    private static let fileName = "backup-verified"
    private static let retryMilliseconds: Int64 = 3_600_000

    private let settings: VerificationSettings
    private let base: NodeBase
    private let root: String
    private let keyFile: BackupKeyFile
    private let scratch: String
    private let signal = StopSignal()
    private let state = Mutex(State())

    var success: BackupStatus.Verification? { state.withLock { $0.success } }
    var failure: String? { state.withLock { $0.failure?.reason } }

    /// A success counts only for the same location and key.
    private var scope: String { "\(root) \(keyFile.keys.first?.id ?? "")" }

    init(
        _ settings: VerificationSettings,
        of repository: BackupRepository,
        keyFile: BackupKeyFile,
        work: String,
        base: NodeBase
    ) {
        (self.settings, self.base, root) = (settings, base, repository.storage.root)
        self.keyFile = keyFile
        scratch = "\(settings.scratch ?? work)/verifying-\(String(base.folder.identity.directoryID, radix: 16))"
    }

    func stop() { signal.stop() }

    /// - Parameters:
    ///   - hasLog: whether the log is archived between backups.
    ///   - backups: those that can be verified, oldest first.
    func run(hasLog: Bool, backups: @Sendable () -> [BackupStatus.Backup]) async {
        try? await offload { self.load() }
        await every(.milliseconds(200), sleepsFirst: true) {
            let all = backups()
            guard let newest = all.last, isDue(newest.name) else { return }
            var backup = newest
            do {
                var success = try await offload { try self.verify(newest) }
                if hasLog, let previous = all.dropLast().last, isOwed(previous, before: newest) {
                    backup = previous
                    let whole = try await offload { try self.verify(previous) }
                    // It shows how long a restore takes at worst, unless its log broke off.
                    if whole.until >= newest.time { success = whole }
                }
                try await offload { [success] in self.save(success) }
                state.withLock { [success] in $0 = State(success: success) }
            } catch {
                // It may have expired meanwhile.
                guard !signal.isStopping, backups().contains(backup) else { return }
                let failure = (backup.name, newest.name, base.clock.agreedDate, "\(error)")
                state.withLock { $0.failure = failure }
                base.logger.error("a backup could not be verified", metadata: ["error": "\(error)"])
            }
        }
    }

    /// Whether the end of a backup's log is unverified. A new backup ends the trials of one that has failed.
    private func isOwed(_ previous: BackupStatus.Backup, before newest: BackupStatus.Backup) -> Bool {
        let state = state.withLock { $0 }
        if let failure = state.failure, failure.backup == previous.name, failure.newest != newest.name { return false }
        guard let success = state.success else { return true }
        return success.until < newest.time
    }

    private func isDue(_ backup: String) -> Bool {
        let (state, now, interval) = (state.withLock { $0 }, base.clock.agreedDate, settings.interval.milliseconds)
        if let failure = state.failure {
            return failure.newest != backup || abs(now - failure.time) >= min(interval, Self.retryMilliseconds)
        }
        return state.success.map { abs(now - $0.time) >= interval } ?? true
    }

    private func verify(_ backup: BackupStatus.Backup) throws -> BackupStatus.Verification {
        try? FileManager.default.removeItem(atPath: scratch)
        try DataFolder.makeFolder(scratch)
        defer { try? FileManager.default.removeItem(atPath: scratch) }
        let advice = "Give --backup-verify-dir a folder with more space"
        if let space = DataFolder.space(at: scratch), space.available < backup.byteCount {
            throw NodeFailure("A trial restore needs \(backup.byteCount >> 20) MiB in '\(scratch)'. \(advice)")
        }
        let (output, errors, start) = ("\(scratch)/output", "\(scratch)/errors", ContinuousClock.now)
        let command = settings.command + keyFile.arguments + ["--json", "--scratch", scratch, root + backup.name]
        let variables = StoreCredentials.environment(for: .backup)
        let child = try ChildProcess(
            command,
            input: .pipe,
            output: .file(output),
            errors: errors,
            environment: variables
        )
        defer { child.kill() }
        while child.isRunning {
            guard signal.rest(seconds: 0.05) else { throw CancellationError() }
            guard (try? base.folder.checkReserve(writingTo: scratch)) != nil else {
                throw NodeFailure("The trial restore was stopped before it filled the data folder's disk. \(advice)")
            }
        }
        let isRestored = child.ending == .exited(0)
        let report = Files.contents(isRestored ? output : errors).flatMap { try? JSONParser.parse($0).objectValue }
        let format = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
        guard isRestored, let until = report?["until"]?.stringValue.flatMap({ try? format.parse($0) }) else {
            let ending = child.ending.map { "\($0)" } ?? "no result"
            throw NodeFailure(report?["error"]?.stringValue ?? "'thalweg backup verify' ended with \(ending)")
        }
        base.logger.notice("verified a backup", metadata: ["path": "\(root)\(backup.name)"])
        return BackupStatus.Verification(
            backup: backup.name,
            until: WallTime(Int64((until.timeIntervalSince1970 * 1_000).rounded())),
            time: base.clock.agreedDate,
            milliseconds: start.duration(to: .now).milliseconds
        )
    }

    // MARK: Across restarts

    /// If this fails, the next start verifies again.
    private func save(_ success: BackupStatus.Verification) {
        let text = "\(success.backup) \(success.until.rawValue) \(success.time.rawValue) \(success.milliseconds)"
        try? DataFolder.writeDurably("\(text) \(scope)\n", to: Self.fileName, in: base.folder.path)
    }

    private func load() {
        let words = DataFolder.readText("\(base.folder.path)/\(Self.fileName)")?.split(separator: " ", maxSplits: 4)
        let numbers = words?.dropFirst().prefix(3).compactMap { Int64($0) }.filter { (0..<1 << 56).contains($0) } ?? []
        guard let words, numbers.count == 3, words.last == scope[...] else { return }
        let success = BackupStatus.Verification(
            backup: String(words[0]),
            until: WallTime(numbers[0]),
            time: WallTime(numbers[1]),
            milliseconds: numbers[2]
        )
        state.withLock { $0.success = success }
    }
}
