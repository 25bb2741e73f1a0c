import BackupCore
import Testing

struct RecordedOptionsTests {
    private static let paths: Set = ["--tls-key", "--oidc-keys", "--lake"]

    private static func restored(_ arguments: [String], isCluster: Bool = true) throws -> (
        lines: [String], toSupply: [String]
    ) {
        let bytes = RecordedOptions(arguments: arguments, folder: "/srv", pathOptions: paths).encoded()
        let options = try RecordedOptions(decoding: bytes)
        let (text, toSupply) = options.configuration(data: "/new", isCluster: isCluster, pathOptions: paths)
        return (text.split(separator: "\n").dropFirst().map(String.init), toSupply)
    }

    @Test func `options come back with the new data folder and absolute paths`() throws {
        let (lines, toSupply) = try Self.restored([
            "--data", "old", "--groups", "2", "--port=9090", "--auth", "--tls-key", "key.pem", "--host", "::",
        ])

        #expect(
            lines == [
                "THALWEG_DATA=/new", "THALWEG_HOST=::", "THALWEG_PORT=9090",
                "THALWEG_OPTIONS=--auth --tls-key /srv/key.pem",
            ]
        )
        #expect(toSupply == ["--tls-key /srv/key.pem: not part of the backup"])
    }

    @Test func `a bucket is no relative path`() throws {
        #expect(
            try Self.restored(["--lake", "s3://bucket/lake"]).lines.last == "THALWEG_OPTIONS=--lake s3://bucket/lake"
        )
    }

    @Test(arguments: ["https://ada:hunter2@example.org/keys", "https://example.org/keys?token=hunter2"])
    func `a URL that may hold a secret is not recorded`(url: String) throws {
        let bytes = RecordedOptions(arguments: ["--oidc-keys", url], folder: "/srv", pathOptions: Self.paths).encoded()

        #expect(!String(decoding: bytes, as: UTF8.self).contains("hunter2"))
        #expect(try Self.restored(["--oidc-keys", url]).toSupply.first?.hasPrefix("--oidc-keys: not recorded") == true)
    }

    @Test func `a single server gets no options of a cluster, and a value that needs quoting is listed`() throws {
        let arguments = ["--require-cluster", "--site", "north", "--console-name", "a b", "--auth"]
        let (lines, toSupply) = try Self.restored(arguments, isCluster: false)

        #expect(lines.last == "THALWEG_OPTIONS=--auth")
        #expect(toSupply == ["--console-name a b: left out, because it needs quoting"])
    }
}
