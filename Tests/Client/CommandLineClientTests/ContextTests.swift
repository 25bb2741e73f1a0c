import Glibc
import ProcessKit
import Testing

@testable import CommandLineClient

@Suite struct ContextTests {
    private static let file = ContextFile(
        current: "prod",
        contexts: [
            "prod": ClientContext(url: "https://a:1,https://b:1", tenant: "shop", user: "ada", password: "secret"),
            "test": ClientContext(url: "http://t:1", token: "token"),
        ]
    )

    private func settings(
        _ name: String? = nil,
        url: String? = nil,
        _ variables: [String: String] = [:]
    ) throws -> ConnectionSettings {
        let environment = ClientContext { variables[$0] }
        return try Self.file.choose(named: name, options: ClientContext(url: url), environment: environment).settings()
    }

    @Test func `the current context serves its own nodes`() throws {
        #expect(try self.settings().otherAddresses.map(\.base) == ["https://b:1"])
        #expect(try self.settings(url: "https://b:1/v2").credentials == .basic(user: "ada", password: "secret"))
        #expect(try self.settings(nil, ["THALWEG_TENANT": "other"]).tenant == "other")
    }

    @Test(arguments: ["https://evil:1", "http://a:1", "https://a:1,https://evil:1"])
    func `its secrets never go to another server`(url: String) throws {
        #expect(try self.settings(url: url).credentials == Credentials.none)
        #expect(try self.settings(nil, ["THALWEG_URL": url]).credentials == Credentials.none)
    }

    @Test func `a context that is named comes before the environment, and logins are not mixed`() throws {
        let variables = ["THALWEG_URL": "http://x:1", "THALWEG_TOKEN": "other"]

        #expect(try self.settings("test", variables).address.base == "http://t:1")
        #expect(try self.settings("test", variables).credentials == .bearer("token"))
        #expect(try self.settings("prod", variables).credentials == .basic(user: "ada", password: "secret"))
        #expect(try self.settings(nil, ["THALWEG_USER": "grace"]).credentials == .basic(user: "grace", password: ""))
        #expect(throws: ClientFailure.usage("there is no context 'prd'. Did you mean 'prod'?")) {
            try self.settings("prd")
        }
    }

    @Test func `the file is the user's alone, and is refused when it is not`() throws {
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        let path = "\(folder)/new/contexts.json"
        #expect(try ContextFile.load(path) == ContextFile())

        try Self.file.save(path)

        #expect(try ContextFile.load(path) == Self.file)
        chmod(path, 0o640)
        #expect(throws: ClientFailure.self) { try ContextFile.load(path) }
        chmod(path, 0o600)
        try Files.write(#"{"contexts":{"a":{"pasword":"x"}}}"#.utf8, to: path)
        #expect(throws: ClientFailure.self) { try ContextFile.load(path) }
    }
}
