import Foundation
import SimulatedDisk
import System
import Testing

/// Folders of the system and of a simulated disk do the same.
struct StorageFolderTests {
    enum Kind: CaseIterable, Sendable {
        case system, simulated
    }

    /// A folder that is gone afterwards.
    private final class Place {
        let path: String
        let folder: any StorageFolder

        init(_ kind: Kind) throws {
            self.path =
                FileManager.default.temporaryDirectory.appendingPathComponent("folder-\(UUID().uuidString)").path
            try FileManager.default.createDirectory(atPath: self.path, withIntermediateDirectories: true)
            self.folder =
                kind == .system ? SystemFolder(self.path) : SimulatedFolder(self.path, on: SimulatedDisk())
        }

        deinit { try? FileManager.default.removeItem(atPath: self.path) }
    }

    @Test(arguments: Kind.allCases)
    func `files are made, written, read, named and removed`(kind: Kind) throws {
        let place = try Place(kind)
        let folder = place.folder
        #expect(try folder.open("a") as AnyObject? === nil)
        var file = try folder.create("a")
        try file.reserve(100)
        try file.write([1, 2, 3], at: 50)
        try file.synchronize()
        try folder.rename("a", to: "b")
        try folder.synchronize()
        _ = try folder.create("c")

        #expect(try folder.names() == ["b", "c"])
        #expect(!file.isInPlace())
        file = try #require(try folder.open("b"))
        #expect(file.isInPlace())
        #expect(try file.byteCount() == 100)
        #expect(try file.read(5, at: 49) == [0, 1, 2, 3, 0])
        #expect(try file.read(50, at: 98) == [0, 0])
        try file.truncate(to: 51)
        #expect(try file.read(5, at: 49) == [0, 1])
        try folder.remove("b")
        try folder.remove("b")
        #expect(try folder.names() == ["c"])
    }

    @Test(arguments: Kind.allCases)
    func `a name is held by one at a time`(kind: Kind) throws {
        let place = try Place(kind)
        var first: AnyObject? = try place.folder.hold("lock")
        let error = #expect(throws: StorageError.self) { _ = try place.folder.hold("lock") }
        #expect(error?.kind == .held)
        #expect(first != nil)
        first = nil
        _ = try place.folder.hold("lock")
    }

    @Test func `a renamed file has one of its names after a power cut, until the folder is synced`() throws {
        let disk = SimulatedDisk()
        let folder = SimulatedFolder("", on: disk)
        let file = try folder.create("a")
        try file.write([1], at: 0)
        try file.synchronize()
        try folder.rename("a", to: "b")

        #expect(disk.afterPowerCut(.losesAll).paths == ["/a"])
        #expect(disk.afterPowerCut(.losesNothing).paths == ["/b"])
        try folder.synchronize()
        #expect(disk.afterPowerCut(.losesAll).paths == ["/b"])
    }

    @Test func `a disk without room refuses to reserve any`() throws {
        let disk = SimulatedDisk()
        let file = try SimulatedFolder("", on: disk).create("a")
        disk.limit(toBytes: 100)

        let error = #expect(throws: StorageError.self) { try file.reserve(101) }

        #expect(error?.kind == .full)
        try file.reserve(100)
    }
}
