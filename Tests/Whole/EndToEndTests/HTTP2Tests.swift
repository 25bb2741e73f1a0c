import Foundation
import JSON
import ProcessKit
import Testing

/// HTTP/2 with curl as the client, and what only an attacker sends.
@Suite(.timeLimit(.minutes(10))) struct HTTP2Tests {
    /// A server with TLS and the process `one-task`.
    private struct Site: Sendable {
        let server: TestServer
        let authority: String

        var url: String { "https://127.0.0.1:\(self.server.port)" }

        func command(_ path: String, _ options: [String], version: String = "--http2") -> [String] {
            ["/usr/bin/curl", "--noproxy", "*", "--silent", "--show-error", "--cacert", self.authority, version]
                + ["--write-out", " %{http_version} %{http_code}"] + options + [self.url + path]
        }

        /// The body, the version and the status.
        func curl(_ path: String, _ options: String..., version: String = "--http2") async throws -> String {
            let result = try await run(self.command(path, options, version: version))
            return result.output + result.errors
        }

        func untilWaiting(_ count: Int) async throws {
            _ = try await eventually("\(count) waiting workers") {
                let lines = try await self.curl("/metrics").split(separator: "\n")
                let waiting = lines.filter { $0.hasPrefix("thalweg_waiting_activations") }
                return waiting.compactMap { $0.split(separator: " ").last.flatMap { Int($0) } }.max() == count ? 1 : nil
            }
        }
    }

    private static func withSite(_ body: (Site) async throws -> Void) async throws {
        try await TestServer.with { server in
            let own = try await AccessTests.issue("server", in: server.folder)
            try await onOwnThread { try server.launch(AccessTests.tls(own)) }
            let site = Site(server: server, authority: "\(own)/ca.pem")
            _ = try await eventually("a deployment") {
                let answer = try await site.curl("/v2/deployments", "-F", "resources=@\(Locations.example("one-task"))")
                return answer.hasSuffix(" 2 200") ? true : nil
            }
            try await body(site)
        }
    }

    @Test func `requests and answers of any size pass in both versions`() async throws {
        try await Self.withSite { site in
            let (file, value) = ("\(site.server.folder)/body", (0..<200_000).map { String($0) }.joined(separator: ","))
            try #"{"processDefinitionId":"one-task","variables":{"a":"\#(value)"}}"#
                .write(toFile: file, atomically: true, encoding: .utf8)
            let large = "\(site.server.folder)/large"
            try String(repeating: " ", count: 5 << 20).write(toFile: large, atomically: true, encoding: .utf8)

            for (version, name) in [("--http2", "2"), ("--http1.1", "1.1")] {
                let created = try await site.curl("/v2/process-instances", "--json", "@\(file)", version: version)
                let jobs = try await site.curl(
                    "/v2/jobs/activation",
                    "--json",
                    Account.activation("work"),
                    version: version
                )

                #expect(created.hasSuffix(" \(name) 200"), "\(created)")
                let isWhole = jobs.hasSuffix(" \(name) 200") && jobs.contains(value)
                #expect(isWhole, "\(jobs.suffix(300))")
                #expect(
                    try await site.curl("/thalweg/v1/echo", "--json", "@\(large)", version: version).hasSuffix("413")
                )
                #expect(try await site.curl("/", "--head", version: version).hasSuffix(" \(name) 200"))
                #expect(
                    try await site.curl("/v2/status", "-H", "Host: evil.example", version: version).hasSuffix("403")
                )
            }
        }
    }

    @Test func `a long poll ends with its client, and a shutdown answers polls and ends streams`() async throws {
        try await Self.withSite { site in
            let poll = site.command("/v2/jobs/activation", ["--json", Account.activation("work", wait: 200_000)])
            let leaver = try ChildProcess(poll, errors: "\(site.server.folder)/leaver")
            try await site.untilWaiting(1)
            leaver.kill()
            try await site.untilWaiting(0)

            let file = "\(site.server.folder)/events"
            async let events = run(site.command("/thalweg/v1/alarms/stream", ["--no-buffer", "--output", file]))
            async let answer = run(poll)
            try await site.untilWaiting(1)
            _ = try await eventually("an event") { Files.text(file)?.contains("event: alarms") == true ? true : nil }

            #expect(try await site.server.stop() == .exited(0))
            let (polled, streamed) = (try await answer, try await events)
            #expect(polled.output == #"{"jobs":[]} 2 200"#, "\(polled)")
            #expect(streamed.ending == .exited(0) && streamed.output == " 2 200", "\(streamed)")
        }
    }

    @Test func `floods of resets, streams and frames end their connection, and a reset request leaves nothing`()
        async throws
    {
        try await Self.withSite { site in
            let script = "\(Locations.package)/Tests/Whole/EndToEndTests/Python/http2_test.py"

            let result = try await run(["python3", script, String(site.server.port), site.authority], seconds: 200)

            #expect(result.ending == .exited(0) && result.output.contains("all steps passed"), "\(result)")
            #expect(try await site.curl("/v2/process-instances/search", "--json", "{}").contains(#""totalItems":0"#))
            #expect(try await site.server.stop() == .exited(0))
        }
    }
}
