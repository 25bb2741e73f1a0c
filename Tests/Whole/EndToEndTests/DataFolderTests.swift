import Foundation
import JSON
import ProcessKit
import Testing

/// What keeps a server from starting is said in words, and harms nobody.
@Suite
struct DataFolderTests {
    @Test
    func `a data folder that another process uses is refused and that process goes on`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await server.deploy(Locations.example("one-task"))

            let second = try await run(server.command([]))

            #expect(second.ending != .exited(0))
            #expect(second.output.isEmpty)
            #expect(second.errors.contains("Another process uses"), "\(second)")
            #expect(second.errors.contains("--data"))
            #expect(try await server.create("one-task").isEmpty == false)
        }
    }

    @Test
    func `a data folder of a newer version is refused and left as it is`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await server.stop()
            let format = URL(fileURLWithPath: "\(server.data)/format")
            try Data("999\n".utf8).write(to: format)

            let refused = try await run(server.command([]))

            #expect(refused.ending != .exited(0))
            #expect(refused.errors.contains("newer version"), "\(refused)")
            #expect(refused.errors.contains("999"))
            #expect(try String(contentsOf: format, encoding: .utf8) == "999\n")
        }
    }

    @Test(arguments: ["moved", "removed", "replaced"])
    func `a server whose folder goes away acknowledges nothing more and ends with a clear line`(kind: String)
        async throws
    {
        try await TestServer.with { server in
            try await server.start()
            try await server.deploy(Locations.example("one-task"))

            try FileManager.default.moveItem(atPath: server.data, toPath: "\(server.data)-away")
            if kind == "removed" { try FileManager.default.removeItem(atPath: "\(server.data)-away") }
            if kind == "replaced" {
                try FileManager.default.createDirectory(atPath: server.data, withIntermediateDirectories: true)
            }
            // Whatever is acknowledged now would be lost.
            let body = #"{"processDefinitionId":"one-task"}"#
            let reply = try? await server.send(.post("/v2/process-instances", body), timeoutSeconds: 10)
            let ending = try await server.waitForEnd()

            #expect(reply?.isSuccess != true, "\(String(describing: reply))")
            #expect(ending == .exited(70))
            #expect(server.log.contains("critical") && server.log.contains("Put it back before the next start"))
        }
    }

    @Test
    func `an idle server notices that its folder is gone`() async throws {
        try await TestServer.with { server in
            try await server.start()

            // Moved first: the server may still make files in it, and then it could not be removed.
            try FileManager.default.moveItem(atPath: server.data, toPath: "\(server.data)-away")
            Files.removeTree("\(server.data)-away")
            let start = ContinuousClock.now
            let ending = try await server.waitForEnd()

            #expect(ending == .exited(70))
            #expect(ContinuousClock.now - start < .seconds(5))
        }
    }

    @Test
    func `a server whose log is lost does not start anew`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await server.stop()
            for name in ["log", "state", "history"] {
                try FileManager.default.removeItem(atPath: "\(server.data)/\(name)")
            }

            let refused = try await run(server.command([]))

            #expect(refused.ending != .exited(0))
            #expect(refused.errors.contains("what this server acknowledged"), "\(refused)")
            #expect(!FileManager.default.fileExists(atPath: "\(server.data)/log"))
        }
    }

    @Test
    func `a server that has run with a clock ahead says that time stands still, and can be let go on`() async throws {
        try await TestServer.with { server in
            try await server.start(["--clock-ahead", "1h"])
            try await server.deploy(Locations.example("timer"))
            try await server.stop()

            try await onOwnThread { try server.launch() }
            let reason = try await eventually("the reason") { () -> String? in
                let reply = try await server.send(.get("/thalweg/v1/ready"))
                // Until its groups have a leader, it gives that as the reason.
                let detail = reply.json["detail"].stringValue ?? ""
                return reply.status == 503 && detail.contains("time stands still") ? detail : nil
            }
            let metrics = try await server.send(.get("/metrics")).text
            try await server.stop()
            try await server.start(["--clock-ahead", "3600s"])
            let key = try await server.create("timer", variables: #"{"delay":"PT1S"}"#)

            #expect(reason.contains("--clock-ahead 3"), "\(reason)")
            #expect(server.log.contains("time stands still"))
            let ahead = metrics.split(separator: "\n").first {
                $0.hasPrefix("thalweg_group_time_ahead_seconds{group=\"1\"}")
            }
            #expect(ahead.flatMap { $0.split(separator: " ").last }.flatMap { Int($0) } ?? 0 > 3_000, "\(ahead ?? "")")
            _ = try await eventually("the timer to fire") {
                try await server.instanceState(key) == "COMPLETED" ? true : nil
            }
        }
    }

    @Test
    func `a port that is taken is named in the error`() async throws {
        try await TestServer.with { server in
            try await server.start()
            let folder = try Locations.temporaryFolder()
            defer { try? FileManager.default.removeItem(atPath: folder) }

            let second = try await run([
                Locations.binary, "serve", "--data", "\(folder)/data", "--port", String(server.port),
            ])

            #expect(second.ending != .exited(0))
            #expect(second.errors.contains(String(server.port)), "\(second)")
            #expect(second.errors.lowercased().contains("another process is already listening"), "\(second)")
            #expect(try await server.send(.get("/v2/topology")).status == 200)
        }
    }

    @Test
    func `an address that others can reach needs --insecure`() async throws {
        let folder = try Locations.temporaryFolder()
        defer { try? FileManager.default.removeItem(atPath: folder) }

        let refused = try await run([
            Locations.binary, "serve", "--data", "\(folder)/data", "--host", "0.0.0.0", "--port", "0",
        ])

        #expect(refused.ending == .exited(2))
        #expect(refused.errors.contains("--insecure"), "\(refused)")
    }

    @Test(arguments: [
        ["--port", "70000"], ["--history-retention", "soon"], ["--log-level", "loud"], ["--unknown"],
    ])
    func `a wrong option is a usage error`(options: [String]) async throws {
        let folder = try Locations.temporaryFolder()
        defer { try? FileManager.default.removeItem(atPath: folder) }

        let refused = try await run([Locations.binary, "serve", "--data", "\(folder)/data"] + options)

        #expect(refused.ending == .exited(2), "\(refused)")
        #expect(!refused.errors.isEmpty)
    }

    @Test
    func `a file in the place of the data folder is named in the error`() async throws {
        let folder = try Locations.temporaryFolder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try Data("not a folder".utf8).write(to: URL(fileURLWithPath: "\(folder)/data"))

        let refused = try await run([Locations.binary, "serve", "--data", "\(folder)/data", "--port", "0"])

        #expect(refused.ending != .exited(0))
        #expect(refused.errors.contains("\(folder)/data"), "\(refused)")
    }
}
