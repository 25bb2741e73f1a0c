import Glibc
import ProcessKit
import System
import Testing

@Suite struct FileCallsTests {
    @Test func `a read stops soon after its limit, and a buffer is filled up to the end of the file`() throws {
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        let content = (0..<200_000).map { UInt8($0 % 251) }
        try Files.write(content, to: "\(folder)/file")
        let descriptor = open("\(folder)/file", O_RDONLY | O_CLOEXEC)
        defer { close(descriptor) }

        let start = try FileCalls.read(descriptor, stoppingAbove: 65_536)
        var rest = [UInt8](repeating: 0, count: content.count)
        let count = try rest.withUnsafeMutableBytes { try FileCalls.fill($0, from: descriptor) }

        #expect((65_537..<content.count).contains(start.count))
        #expect(start + Array(rest[..<count]) == content)
        #expect(try FileCalls.list(folder).names == ["file"])
    }

    @Test func `a failure has the number that the system gave`() {
        let listing = #expect(throws: FileCalls.Failure.self) { try FileCalls.list("/no/such/folder") }
        let writing = #expect(throws: FileCalls.Failure.self) { try FileCalls.write([1], to: -1) }

        #expect(listing?.number == ENOENT)
        #expect(writing?.description == "Bad file descriptor")
    }
}
