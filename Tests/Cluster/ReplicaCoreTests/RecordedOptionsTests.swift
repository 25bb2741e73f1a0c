import BackupCore
import Testing

struct RecordedOptionsTests {
    private static var roles: OptionRoles {
        var roles = OptionRoles()
        (roles.paths, roles.ports) = (["tls-key", "oidc-keys", "lake"], ["port", "grpc-port", "ftps-port"])
        (roles.unrecorded, roles.restoredInClusterOnly) = (["data", "groups"], ["require-cluster", "site"])
        return roles
    }

    private static let founder = RestoredOptions.Founder(host: "10.0.0.9", certificates: "/certs")

    private static func options(_ arguments: [String], environment: [String: String] = [:], isCluster: Bool = true)
        throws
        -> RestoredOptions
    {
        let bytes = RecordedOptions(arguments: arguments, folder: "/srv", roles: roles, environment: environment)
            .encoded()
        #expect(!String(decoding: bytes, as: UTF8.self).contains("hunter2"))
        let recorded = try RecordedOptions(decoding: bytes)
        return RestoredOptions(recorded, data: "/new", founder: isCluster ? founder : nil, roles: roles)
    }

    private static func restored(_ arguments: [String], isCluster: Bool = true) throws -> (
        lines: [String], toSupply: [String]
    ) {
        let options = try options(arguments, isCluster: isCluster)
        return (options.environmentFile.split(separator: "\n").dropFirst().map(String.init), options.toSupply)
    }

    @Test func `a new cluster serves at its own address, with its own certificate`() throws {
        let options = try Self.options([
            "--host", "10.0.0.1", "--auth", "--tls-cert", "/old/node.pem", "--tls-key", "/old/node.key",
        ])

        #expect(
            options.command == [
                "thalweg serve --data /new", "--host 10.0.0.9", "--auth", "--tls-cert /certs/node.pem",
                "--tls-key /certs/node.key",
            ]
        )
        #expect(options.url == "https://10.0.0.9:8080")
        #expect(options.toSupply.isEmpty)
        #expect(try Self.options(["--auth"]).url == nil)
    }

    @Test func `the command has the variables of S3, and only names the secrets`() throws {
        let environment = [
            "AWS_SECRET_ACCESS_KEY": "hunter2", "THALWEG_LAKE_ENDPOINT_URL": "https://s3.example.com",
            "THALWEG_LAKE_CA_BUNDLE": "ca.pem", "THALWEG_TOKEN": "hunter2",
        ]
        let options = try Self.options(["--lake", "s3://b/it's $(here)"], environment: environment)

        #expect(
            options.command == [
                "THALWEG_LAKE_ENDPOINT_URL=https://s3.example.com", "THALWEG_LAKE_CA_BUNDLE=/srv/ca.pem",
                "thalweg serve --data /new", #"--lake 's3://b/it'\''s $(here)'"#,
            ]
        )
        #expect(options.toSupply.last == "AWS_SECRET_ACCESS_KEY: a secret; export it before the start")
        #expect(options.environmentFile.contains("\n#AWS_SECRET_ACCESS_KEY=\nTHALWEG_LAKE_ENDPOINT_URL=https://s3."))
        #expect(try Self.options([], environment: environment).command == ["thalweg serve --data /new"])
    }

    @Test func `a bucket among the cluster's settings gives variables, and no option`() throws {
        let options = try Self.options([RecordedOptions.bucketSetting, "--auth"], environment: ["AWS_REGION": "north"])

        #expect(options.command == ["AWS_REGION=north", "thalweg serve --data /new", "--auth"])
    }

    @Test func `a trial gets free ports that its original does not use`() throws {
        var options = try Self.options(["--grpc-port", "8081", "--ftps-port", "0"])
        options.leavePorts { $0 != 8_082 }

        #expect(options.command.dropFirst() == ["--grpc-port 8084", "--ftps-port 0", "--port 8083"])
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
        #expect(try Self.options(["--oidc-keys", url]).command.last == #"--oidc-keys "${OIDC_KEYS:?}""#)
        #expect(try Self.restored(["--oidc-keys", url]).toSupply.first?.hasPrefix("--oidc-keys: not recorded") == true)
    }

    @Test func `a single server gets no options of a cluster, and a value that needs quoting is listed`() throws {
        let arguments = ["--require-cluster", "--site", "north", "--console-name", "a b", "--auth"]
        let (lines, toSupply) = try Self.restored(arguments, isCluster: false)

        #expect(lines.last == "THALWEG_OPTIONS=--auth")
        #expect(toSupply == ["--console-name a b: not in thalweg.env, because it needs quoting"])
    }
}
