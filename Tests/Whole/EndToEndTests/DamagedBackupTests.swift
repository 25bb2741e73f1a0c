import BackupCore
import Basics
import Foundation
import InstalledFeatures
import JSON
import ProcessKit
import StateMachine
import StateStore
import Testing

@testable import Node

/// Backups that are not as they should be.
@Suite(.timeLimit(.minutes(10))) struct DamagedBackupTests {
    /// Changes a backup and puts its checksums right.
    private static func rewrite(
        _ path: String,
        manifest change: (inout BackupManifest) throws -> Void = { _ in },
        chunks changeChunk: (inout LogChunk) throws -> Void = { _ in }
    ) throws {
        let backup = try BackupFolder(path: path)
        for number in 1...(try backup.lastChunkNumber()) {
            var chunk = try backup.chunk(number)
            try changeChunk(&chunk)
            try Files.write(chunk.encoded(), to: "\(path)/log/\(BackupFolder.chunkName(number))")
        }
        var manifest = backup.manifest
        try change(&manifest)
        try Files.write(manifest.encoded(), to: "\(path)/manifest")
    }

    /// Runs `body` with a stopped server of two groups and a backup whose log has six more waiting instances.
    private static func withBackup(_ body: (TestServer, _ backup: String) async throws -> Void) async throws {
        try await TestServer.with { server in
            try await server.start(server.backupOptions() + ["--groups", "2"])
            try await server.deploy(Locations.example("message"))
            let backup = try await server.backUp()
            try await server.createWaiters(0..<5)
            // Searches for variables wait for a save. Its digest is archived with the next entries, not before.
            _ = try await server.search("variables", "{}")
            try await server.createWaiters(5..<6)
            try await server.untilArchived()
            try await server.stop()
            try await body(server, backup)
        }
    }

    @Test func `a flipped, truncated or missing file is named, and nothing starts from it`() async throws {
        try await Self.withBackup { server, backup in
            let restore = ["restore", "--from", server.backups, "--data", server.data]
            try await server.expectRefusal(restore, "Nothing is ever overwritten")
            try await server.burnDown()
            let history = try #require(Files.names(in: "\(backup)/2").first)

            for name in ["manifest", "0/state.db", "2/\(history)", "log/00000001"] {
                let path = "\(backup)/\(name)"
                let sound = try Files.read(path)
                var flipped = sound
                flipped[sound.count / 2] ^= 4
                for damaged in [flipped, Array(sound.prefix(sound.count / 2)), nil] {
                    unlink(path)
                    if let damaged { try Files.write(damaged, to: path) }
                    try await server.expectRefusal(restore, path)
                }
                try Files.write(sound, to: path)
            }

            let start = try await run(server.command([]))
            #expect(start.errors.contains("did not finish"), "\(start)")
            let last = try BackupFolder(path: backup).lastChunkNumber()
            try Files.write([1, 2, 3], to: "\(backup)/log/\(BackupFolder.chunkName(last + 1))")
            let advice = try await server.client(restore).errors.split(whereSeparator: \.isWhitespace).suffix(2)
            try await server.report(restore + advice.map { String($0) })
            try await server.start()
        }
    }

    @Test func `a wrong digest, a missing group, a newer version and a second cluster are refused`() async throws {
        try await Self.withBackup { server, backup in
            let copy = "\(server.backups)/20200101T000000.000Z-node9"
            func expect(_ text: String, at path: String? = nil, _ change: () throws -> Void) async throws {
                try FileManager.default.copyItem(atPath: backup, toPath: copy)
                try change()
                try await server.expectRefusal(["backup", "verify", path ?? copy, "--scratch", server.folder], text)
                Files.removeTree(copy)
            }

            try await expect("but the server had") {
                try Self.rewrite(copy, chunks: { $0.runs[1].sample?.digest.low ^= 1 })
            }
            try await expect("a state with digest") {
                try Self.rewrite(copy) { (manifest: inout BackupManifest) in
                    var snapshot = try SnapshotManifest(encoded: manifest.snapshots[1])
                    snapshot.digest.low ^= 1
                    manifest.snapshots[1] = try snapshot.encoded()
                }
            }
            try await expect("Group 2 is missing") {
                try Self.rewrite(copy, manifest: { $0.snapshots.removeLast() }, chunks: { $0.runs.removeLast() })
            }
            try await expect("restore it with Thalweg 9.0.0") {
                try Self.rewrite(copy) { (manifest: inout BackupManifest) in
                    var snapshot = try SnapshotManifest(encoded: manifest.snapshots[0])
                    snapshot.schemaLevel += 1
                    (manifest.snapshots[0], manifest.version) = (try snapshot.encoded(), "9.0.0")
                }
            }
            try await expect("backups of several clusters", at: server.backups) {
                try Self.rewrite(copy, manifest: { $0.clusterID = "0123456789abcdef" })
            }
        }
    }

    @Test(arguments: [1, 2])
    func `when one group's log ends early, the others go back with it`(group: Int) async throws {
        try await Self.withBackup { server, backup in
            let own = try BackupFolder(path: backup).manifest.chunkCount
            try Self.rewrite(backup, chunks: { if $0.number > own { $0.runs[group].entries = [] } })

            try await server.restore(from: backup)

            // Were the link between the groups out of step, these would wait for ever.
            try await server.createWaiters(6..<10)
            try await server.publish(0..<10)
            try await server.finishAll()
        }
    }

    @Test(arguments: [1, 2])
    func `survivors whose groups are out of step exchange messages again`(group: Int) async throws {
        try await TestServer.with { server in
            try await server.start(server.backupOptions(log: "never") + ["--groups", "2"])
            try await server.deploy(Locations.example("message"))
            let old = try BackupFolder(path: await server.backUp())
            try await server.createWaiters(0..<6)
            try await server.publish(0..<6)
            try await server.finishAll()
            _ = try await server.search("variables", "{}")
            let new = try await server.backUp()
            try await server.burnDown()
            Files.removeTree("\(new)/\(group)")
            try FileManager.default.moveItem(atPath: "\(old.path)/\(group)", toPath: "\(new)/\(group)")
            let runs = try (1...old.lastChunkNumber()).map { try old.chunk($0).runs[group] }
            let log = LogRun(group: runs[0].group, after: runs[0].after, entries: runs.flatMap(\.entries))
            try Self.rewrite(
                new,
                manifest: { $0.snapshots[group] = old.manifest.snapshots[group] },
                chunks: { $0.runs[group] = log }
            )
            try await server.expectRefusal(
                ["restore", "--from", new, "--data", server.data],
                "disagree on what they have exchanged"
            )

            let gaps = try await onOwnThread {
                let target = try RestoreTarget(path: server.data, .installed)
                let salvage = try BackupFolder(path: new)
                let restored = try RollForward(salvage, until: nil, for: .salvage, into: server.data, with: .installed)
                { _ in }
                var report = restored.report
                try target.finish(restored.groups, as: nil, noting: &report)
                return restored.gaps
            }

            #expect(gaps.contains { $0.missing == .sent })
            // A process that another test is starting may hold a copy of the folder's lock for a moment.
            _ = try await eventually("a server") { try? await server.start() }
            try await server.createWaiters(6..<10)
            try await server.publish(6..<10)
            try await server.finishAll()
        }
    }
}
