import ProcessKit
import Testing

@Suite struct FilesTests {
    @Test func `a folder is made, listed, measured and removed with everything in it`() throws {
        let folder = try Files.makeTemporaryFolder()
        try Files.makeFolder("\(folder)/a/b")
        try Files.write(Array(repeating: 7, count: 10_000), to: "\(folder)/a/b/file")
        try Files.write("text".utf8, to: "\(folder)/a/other")

        #expect(Files.names(in: "\(folder)/a") == ["b", "other"])
        #expect(Files.size("\(folder)/a/b/file") == 10_000)
        #expect(Files.text("\(folder)/a/other") == "text")
        #expect(Files.contents("\(folder)/none") == nil)
        var visited: [String] = []
        Files.walk(folder) { path, _ in visited.append(String(path.dropFirst(folder.utf8.count))) }
        #expect(visited == ["/a/b/file", "/a/b", "/a/other", "/a"])

        Files.removeTree(folder)

        #expect(!Files.exists(folder))
    }

    @Test func `what cannot be read is an error with its path`() {
        let error = #expect(throws: SystemFailure.self) { try Files.read("/no/such/file") }

        #expect(error?.description.contains("/no/such/file") == true)
    }
}
