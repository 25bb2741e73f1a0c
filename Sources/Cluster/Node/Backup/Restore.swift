package import BackupCore
import Basics
import Foundation
import JSON

/// Lists, verifies and restores backups without a server. All calls block and return a report in JSON.
package enum Restore {
    /// Receives a description of the current step.
    package typealias Progress = @Sendable (String) -> Void

    /// The backups in a folder, and the times that each can restore.
    package static func list(_ path: String, keys: [BackupKey]) throws -> [UInt8] {
        let repository = try BackupRepository(path, keys: keys)
        let (backups, unreadable) = try repository.all()
        var faults = unreadable.map { "\($0.error)" }
        let items = backups.map { backup in
            var reach = backup.manifest.time
            do { reach = try backup.reach() } catch { faults.append("\(error)") }
            return JSONValue(members: [
                "name": .string(backup.name),
                "clusterId": .string(backup.manifest.clusterID),
                "version": .string(backup.manifest.version),
                "time": .time(backup.manifest.time),
                "until": .time(reach),
                "bytes": .int(backup.manifest.byteCount),
                "epoch": .int(backup.manifest.epoch),
                "keyId": backup.files.key.map { .string($0.id) } ?? .null,
            ])
        }
        return JSONValue(members: [
            "items": .array(items),
            "histories": repository.report(on: backups.compactMap { try? $0.span() }),
            "faults": .array(faults.map { .string($0) }),
            "renamed": .array(try repository.renamed().map { .string($0.name) }),
        ])
        .serialized()
    }

    /// A file of the backup that `run` would choose, if it has that, and the id of the backup's cluster.
    package static func file(
        _ name: String,
        limit: Int,
        from path: String,
        keys: [BackupKey],
        plain: PlainBackups,
        until: Int64?
    ) throws -> (clusterID: String, content: [UInt8]?) {
        let backup = try BackupRepository(path, keys: keys).choose(until: until.map { WallTime($0) }, plain: plain)
        return (backup.manifest.clusterID, try backup.files.read(name, limit: limit))
    }

    /// Restores into a temporary folder within `scratch`, and removes that again.
    package static func verify(
        _ path: String,
        keys: [BackupKey],
        plain: PlainBackups = .refused,
        scratch: String,
        with installation: Installation,
        progress: @escaping Progress
    ) throws -> [UInt8] {
        let data = "\(scratch)/thalweg-verify-\(String(UInt64.random(in: 0 ... .max), radix: 36))"
        defer { try? FileManager.default.removeItem(atPath: data) }
        let repository = try BackupRepository(path, keys: keys)
        let backup = try repository.choose(until: nil, plain: plain)
        let target = try RestoreTarget(path: data, installation)
        let restored = try RollForward(
            backup,
            until: nil,
            for: .verify,
            into: data,
            with: installation,
            progress: progress
        )
        var report = restored.report
        report.set("backup", .string(backup.path))
        report.set("passedOver", passedOver(in: repository, by: restored))
        progress("saving")
        try target.finish(restored.groups, as: nil, noting: &report)
        _ = try (backup.options(), backup.origin())
        for name in ["data", "clusterId", "nodeId"] { _ = report.remove(name) }
        return JSONValue.object(report).serialized()
    }

    /// Makes a new data folder from a backup.
    ///
    /// - Parameters:
    ///   - path: one backup, or a folder of backups.
    ///   - keys: with any, an unencrypted backup is accepted only as `plain` says.
    ///   - allowsLostObjects: whether an encrypted backup may have missing or changed objects, as a plain one may.
    ///   - isTrial: whether the server stays held until an operator lifts that.
    ///   - until: milliseconds since 1970; nil for everything that was archived.
    ///   - founder: the first node of the new cluster; nil for a single server.
    package static func run(
        from path: String,
        keys: [BackupKey] = [],
        plain: PlainBackups = .refused,
        allowsLostObjects: Bool = false,
        isTrial: Bool = false,
        until: Int64?,
        into data: String,
        as founder: ClusterSettings?,
        with installation: Installation,
        optionRoles: OptionRoles,
        progress: @escaping Progress
    ) throws -> [UInt8] {
        let until = until.map { WallTime($0) }
        let repository = try BackupRepository(path, keys: keys)
        let backup = try repository.choose(until: until, plain: plain)
        let isEncrypted = backup.files.key != nil
        if isEncrypted { try checkOptionalFiles(of: backup) }
        try check(founder, replaces: backup.manifest.clusterID)
        let target = try RestoreTarget(path: data, installation)
        defer { target.discard() }
        let hold = try RestoreHold(of: backup, in: repository, isTrial: isTrial)
        let (span, around) = (try backup.span(), repository.surroundings().filter { $0.span.name != backup.name })
        let related = around.filter { !$0.span.contradicts(span) && (!isEncrypted || $0.backup.files.key != nil) }
        let others = ([backup] + (repository.isOneBackup ? [] : related.map(\.backup))).sorted {
            $0.manifest.time < $1.manifest.time
        }
        let effects = LostEffects(backups: others, installation)
        if let until { effects.countAhead(after: until) }
        defer { effects.stop() }
        let restored = try RollForward(
            backup,
            until: until,
            for: .restore,
            into: data,
            with: installation,
            progress: progress
        )
        if isEncrypted, !allowsLostObjects, let first = restored.lostObjects.first(where: { !$0.isExpected })?.name {
            throw NodeFailure(
                "The content of some objects in '\(backup.path)' is missing, damaged or replaced "
                    + "(\(restored.lostObjects.count), the first is \(first)). Use another backup, or add "
                    + "--allow-lost-objects to restore everything else"
            )
        }
        var report = restored.report
        report.set("backup", .string(backup.path))
        report.set("passedOver", passedOver(in: repository, by: restored))
        report.set("histories", repository.report(on: [span] + around.map(\.span), restored: span))
        progress("reading the log of the lost period")
        let lost = LostPeriod(after: restored, effects)
        progress("saving")
        let trial = isTrial ? optionRoles : nil
        let (time, notes) = (restored.time, try BackupNotes(beside: backup, in: repository))
        try restored.announce(lostFrom: time, knownUntil: lost.knownUntil, trial: trial, notes: notes, in: data)
        report.set("hold", .string(try hold.save(in: data)))
        if !isTrial { try OriginalCluster.note(nodesOf: backup, in: data) }
        try target.finish(restored.groups, as: founder, noting: &report)
        report.set("lostPeriod", lost.report(savingIn: data))
        RecordedOptions.apply(
            backup.options,
            to: data,
            as: founder,
            roles: optionRoles,
            isTrial: isTrial,
            noting: &report
        )
        return JSONValue.object(report).serialized()
    }

    private static func checkOptionalFiles(of backup: BackupFolder) throws {
        do {
            _ = try backup.options()
        } catch let damage as BackupDamage {
            throw NodeFailure("\(damage). Delete it to restore without the server's options")
        }
        do {
            _ = try backup.origin()
        } catch let damage as BackupDamage {
            throw NodeFailure("\(damage). Delete it to restore this backup without comparing its history with others")
        }
    }

    private static func passedOver(in repository: BackupRepository, by restored: RollForward) -> JSONValue {
        .array(
            repository.passedOver(for: restored.backup).map {
                JSONValue(members: ["backup": .string($0.path), "reason": .string($0.reason)])
            }
        )
    }

    /// Requires a new cluster id, so that returning nodes of the old cluster cannot connect.
    static func check(_ founder: ClusterSettings?, replaces clusterID: String) throws {
        guard let founder, founder.clusterID == clusterID else { return }
        throw NodeFailure(
            "'\(founder.certificates)' belongs to the old cluster (\(clusterID)), whose nodes could come back and "
                + "corrupt the new one. Give a new folder and add --new-ca"
        )
    }
}
