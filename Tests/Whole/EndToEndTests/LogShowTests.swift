import Foundation
import ProcessKit
import Testing

/// What a server has written down, for people who look into it.
@Suite
struct LogShowTests {
    @Test
    func `a stopped server's log shows what was decided, and that of a running one is left alone`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await server.deploy(Locations.example("one-task"))
            let key = try await server.create("one-task")
            let command = [Locations.binary, "log", "show", "--data", server.data]

            let busy = try await run(command)
            try await server.stop()
            let text = try await run(command + ["--group", "1", "--all"])
            let documents = try await run(command + ["--all", "--json"])
            try await server.start()

            #expect(busy.ending == .exited(2) && busy.errors.contains("Another process uses"), "\(busy)")
            #expect(text.ending == .exited(0) && text.output.contains("InstanceCreated"), "\(text)")
            #expect(documents.ending == .exited(0) && documents.output.contains("\"\(key)\""), "\(documents)")
            #expect(documents.lines.allSatisfy { $0.hasPrefix(#"{"group":"#) })
            #expect(try await server.instanceState(key) == "ACTIVE")
        }
    }
}
