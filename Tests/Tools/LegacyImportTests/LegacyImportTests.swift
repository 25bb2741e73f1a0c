import Basics
import Foundation
import LegacyImport
import SQLite
import StateMachine
import StateStore
import TestCatalogue
import Testing

/// The nodes of a cluster import on their own and must get the same state. Tests/Upgrades checks what servers answer.
@Suite struct LegacyImportTests {
    /// Unpacks a fixture of format 1 into a temporary folder.
    static func withFixture(_ name: String, _ body: (String) async throws -> Void) async throws {
        let archive = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
            .appending(path: "../../Upgrades/fixtures/5354b82/\(name).tar.xz")
        let root = FileManager.default.temporaryDirectory.appending(path: "thalweg-import-\(UUID())")
        try FileManager.default.createDirectory(at: root, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: root) }
        let arguments = ["tar", "--extract", "--file", archive.path, "--directory", root.path]
        let tar = try Process.run(URL(fileURLWithPath: "/usr/bin/env"), arguments: arguments)
        tar.waitUntilExit()
        try #require(tar.terminationStatus == 0)
        try await body(root.path)
    }

    /// Imports a folder, and returns the digest of each group's rows.
    static func digests(afterImporting data: String) throws -> [StateDigest] {
        try LegacyFolder.importIfNeeded(data, schema: .installed, retention: .seconds(30 * 86_400)) { _ in }
        return try [0, 1].map { group in
            let file = StateFile(path: "\(data)/state/\(group)/1/state.db", schema: .installed)
            let digest = try SQLiteState.recomputeDigest(try file.openReader(), schema: .installed)
            #expect(try file.summary().digest == digest)
            return digest
        }
    }

    @Test(arguments: ["cluster-stopped", "cluster-killed"])
    func `all nodes get the same state`(fixture: String) async throws {
        try await Self.withFixture(fixture) { root in
            let digests = try (1...3).map { try Self.digests(afterImporting: "\(root)/node\($0)") }
            #expect(digests[0] == digests[1] && digests[1] == digests[2])
        }
    }

    @Test func `the state does not depend on how much of the log was saved`() async throws {
        try await Self.withFixture("single-killed") { root in
            let (saved, behind) = ("\(root)/node1", "\(root)/behind")
            try FileManager.default.copyItem(atPath: saved, toPath: behind)
            for file in ["0/0/state.db-wal", "0/0/state.db-shm", "1/0/state.db-wal", "1/0/state.db-shm"] {
                try FileManager.default.removeItem(atPath: "\(behind)/state/\(file)")
            }
            let entries = try [saved, behind].map { try LegacyFolder($0)?.plan().entriesToReplay ?? 0 }
            #expect(entries[0] < entries[1])
            #expect(try Self.digests(afterImporting: saved) == Self.digests(afterImporting: behind))
        }
    }
}
