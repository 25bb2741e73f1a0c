import Basics
import Foundation
import StateStore
import Synchronization
import System
import TestCatalogue
import Testing

@testable import Node

@Suite struct GroupFilesTests {
    private let files: GroupFiles
    private let folder = "\(FileManager.default.temporaryDirectory.path)/thalweg-test-\(UUID().uuidString)"
    private let source: SnapshotExchange.Source

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        source = SnapshotExchange.Source(
            folder: try StateFolder(path: folder, historyPath: nil, group: 1),
            generation: 3,
            history: nil
        )
        let logger = Logger.silent
        files = GroupFiles([1: source], damages: DamageMonitor(logger: logger) { _, _ in })
    }

    /// Whom the files tell, and what of.
    private final class Readers: Sendable {
        private let told = Mutex<[UInt64]>([])
        var generations: [UInt64] { told.withLock { $0 } }
        func hear(_ source: SnapshotExchange.Source) { told.withLock { $0.append(source.generation) } }
    }

    /// The group brings a snapshot into use.
    private func install(_ generation: UInt64) {
        var next = source
        next.generation = generation
        files.change(to: next, group: 1)
        files.installed(next, group: 1)
    }

    @Test func `readers are told of each snapshot that comes into use`() throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let readers = Readers()
        files.attach(group: 1, opened: 3) { readers.hear($0) }
        #expect(readers.generations.isEmpty)

        install(4)

        #expect(readers.generations == [4])
        #expect(files[1]?.generation == 4)
    }

    @Test func `readers are told of a snapshot that came into use while they were opened`() throws {
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let readers = Readers()
        install(4)

        files.attach(group: 1, opened: 3) { readers.hear($0) }

        #expect(readers.generations == [4])
    }
}
