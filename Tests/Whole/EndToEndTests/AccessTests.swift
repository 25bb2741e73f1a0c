import Foundation
import ProcessKit
import Testing

/// Who gets to talk to a server: TLS, client certificates, host names; and clients that know several nodes.
@Suite(.timeLimit(.minutes(10))) struct AccessTests {
    /// Makes an authority and one certificate for 127.0.0.1, and returns the certificate's folder.
    static func issue(_ name: String, in folder: String) async throws -> String {
        let (authority, issued) = ("\(folder)/\(name)-ca", "\(folder)/\(name)")
        let node = ["create-node", "--ca", authority, "--node", "1", "--host", "127.0.0.1", "--out", issued]
        for arguments in [["create-ca", "--out", authority], node] {
            let result = try await run([Locations.binary, "certs"] + arguments)
            try #require(result.ending == .exited(0), "\(result)")
        }
        return issued
    }

    static func tls(_ folder: String) -> [String] {
        ["--tls-cert", "\(folder)/node.pem", "--tls-key", "\(folder)/node.key"]
    }

    /// The status that curl gets; 0 without an answer.
    private static func status(_ url: String, _ options: [String] = []) async throws -> Int? {
        let curl = ["/usr/bin/curl", "--noproxy", "*", "--output", "/dev/null", "--write-out", "%{http_code}"]
        return Int(try await run(curl + options + ["\(url)/thalweg/v1/live"]).output)
    }

    @Test func `only clients with a certificate from the named authority are served`() async throws {
        try await TestServer.with { server in
            let own = try await Self.issue("server", in: server.folder)
            let client = try await Self.issue("client", in: server.folder)

            try await onOwnThread { try server.launch(Self.tls(own) + ["--tls-client-ca", "\(client)/ca.pem"]) }

            let url = "https://127.0.0.1:\(server.port)"
            let trust = ["--cacert", "\(own)/ca.pem"]
            func showing(_ folder: String) -> [String] {
                trust + ["--cert", "\(folder)/node.pem", "--key", "\(folder)/node.key"]
            }
            let old = showing(client) + ["--tls-max", "1.2"]
            #expect(try await Self.status(url, showing(client)) == 200)
            #expect(try await Self.status(url, old) == 200)
            #expect(try await Self.status(url, old + ["--ciphers", "ECDHE-ECDSA-AES128-SHA"]) == 0)
            #expect(try await Self.status(url, trust) == 0)
            #expect(try await Self.status(url, showing(own)) == 0)
            #expect(try await Self.status(server.url) == 0, "plain text")
            let deployed = try await run(
                [
                    Locations.binary, "deploy", Locations.example("one-task"), "--url", url, "--ca-file",
                    "\(own)/ca.pem",
                ],
                environment: ["THALWEG_CERT_FILE": "\(client)/node.pem", "THALWEG_KEY_FILE": "\(client)/node.key"]
            )
            #expect(deployed.ending == .exited(0), "\(deployed)")
        }
    }

    @Test func `a client that never begins its handshake does not hold up a shutdown`() async throws {
        try await TestServer.with { server in
            let own = try await Self.issue("server", in: server.folder)
            try await onOwnThread { try server.launch(Self.tls(own)) }
            let script = "exec 3<>/dev/tcp/127.0.0.1/\(server.port) && echo open && exec cat <&3"
            let output = "\(server.folder)/silent"
            let silent = try ChildProcess(["/bin/bash", "-c", script], output: .file(output), errors: output)
            defer { silent.kill() }
            _ = try await eventually("a connection") { Files.text(output)?.contains("open") == true ? true : nil }
            // Connections are accepted in order.
            #expect(try await Self.status("https://127.0.0.1:\(server.port)", ["--cacert", "\(own)/ca.pem"]) == 200)

            #expect(try await server.stop() == .exited(0))
        }
    }

    @Test func `a client has 20 seconds for its handshake, less than an idle one gets`() async throws {
        try await TestServer.with { server in
            let own = try await Self.issue("server", in: server.folder)
            try await onOwnThread { try server.launch(Self.tls(own)) }
            let began = ContinuousClock.now

            let silent = try await run(["/bin/bash", "-c", "cat </dev/tcp/127.0.0.1/\(server.port)"], seconds: 70)

            #expect(silent.ending == .exited(0) && .now - began >= .seconds(20), "\(silent)")
        }
    }

    @Test func `a new certificate is taken on SIGHUP, but not without its key`() async throws {
        try await TestServer.with { server in
            let old = try await Self.issue("old", in: server.folder)
            let new = try await Self.issue("new", in: server.folder)
            try await onOwnThread { try server.launch(Self.tls(old)) }
            let url = "https://127.0.0.1:\(server.port)"
            #expect(try await Self.status(url, ["--cacert", "\(new)/ca.pem"]) == 0)
            func replace(_ name: String, until line: String) async throws {
                try #require(rename("\(new)/\(name)", "\(old)/\(name)") == 0)
                server.process?.signal(SIGHUP)
                _ = try await eventually(line) { server.log.contains(line) ? true : nil }
            }

            try await replace("node.pem", until: "the old one stays in use")
            #expect(try await Self.status(url, ["--cacert", "\(old)/ca.pem"]) == 200)

            try await replace("node.key", until: "reloaded the certificate for clients")
            #expect(try await Self.status(url, ["--cacert", "\(new)/ca.pem"]) == 200)
        }
    }

    @Test(arguments: [
        (["--tls-cert", "a"], "requires both"), (["--tls-client-ca", "a"], "requires both"),
        (["--tls-cert", "/dev/null", "--tls-key", "/dev/null"], "Cannot read PEM certificates"),
        (["--allow-host", "example.com:8080"], "a name like"), (["--max-connections", "1"], "at least 4"),
        (["--max-connections", "1000000"], "at most"), (["--address-rate-limit", "0"], "at least 1"),
    ])
    func `a server with wrong options for access does not start`(options: [String], reason: String) async throws {
        try await TestServer.with { server in
            let refused = try await run(server.command(options))

            #expect(refused.ending == .exited(2) && refused.errors.contains(reason), "\(refused)")
            #expect(!FileManager.default.fileExists(atPath: server.data))
        }
    }

    @Test func `a request under a foreign host name is refused, also on loopback`() async throws {
        try await TestServer.with { server in
            try await server.start(["--allow-host", "Flow.example.com"])

            for host in ["localhost:1", "10.1.2.3", "[::1]:8080", "flow.EXAMPLE.com:443"] {
                #expect(try await Self.status(server.url, ["--header", "Host: \(host)"]) == 200, "\(host)")
            }
            for host in ["evil.example", "127.0.0.1.evil.example:8080", "localhost.evil.example", "example.com"] {
                #expect(try await Self.status(server.url, ["--header", "Host: \(host)"]) == 403, "\(host)")
            }
        }
    }

    @Test func `a client with several addresses passes over a node that is down`() async throws {
        try await TestServer.with { server in
            try await server.start()
            let down = "http://127.0.0.2:\(server.port)"

            let deployed = try await server.client([
                "deploy", Locations.example("one-task"), "--url", "\(down),\(server.url)",
            ])
            let failed = try await server.client(["instances", "--url", "\(down),http://127.0.0.3:\(server.port)"])

            #expect(deployed.ending == .exited(0), "\(deployed)")
            #expect(failed.ending == .exited(3), "\(failed)")
        }
    }
}
