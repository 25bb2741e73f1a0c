import Foundation
import Glibc
import Node

/// The data folder of a server in test mode. Each node has a folder below `nodes`, and none outlives the server.
package final class TestFolder: Sendable {
    package struct Refusal: Error, CustomStringConvertible {
        package let description: String
    }

    private static let markName = "test-mode"

    private let path: String
    private let lock: Int32

    /// Throws if the folder holds anything that test mode has not made. Changes nothing.
    package static func checkIsForTests(_ path: String) throws {
        guard access(path, F_OK) == 0, !isMarked(path),
            try DataFolder.names(in: path).contains(where: { $0 != "lost+found" })
        else { return }
        throw Refusal(
            description: "The data folder '\(path)' was made without --test-mode, and a test would delete its data. "
                + "Give a new folder with --data"
        )
    }

    package static func checkIsOrdinary(_ path: String) throws {
        guard isMarked(path) else { return }
        throw Refusal(
            description: "The data folder '\(path)' was made with --test-mode. Add that option, or give another folder "
                + "with --data"
        )
    }

    private static func isMarked(_ path: String) -> Bool { access("\(path)/\(markName)", F_OK) == 0 }

    /// Makes or locks the folder, and deletes what a killed server has left.
    package init(path: String) throws {
        try Self.checkIsForTests(path)
        try DataFolder.makeFolder(path)
        if !Self.isMarked(path) { try DataFolder.writeDurably("", to: Self.markName, in: path) }
        self.path = path
        lock = try DataFolder.lockFolder(path)
        DataFolder.noteHolder(lock)
        if access("\(path)/nodes", F_OK) == 0 { try FileManager.default.removeItem(atPath: "\(path)/nodes") }
    }

    deinit { close(lock) }

    func path(ofNode number: Int) -> String { "\(path)/nodes/\(number)" }
}
