import Glibc
import JSON
import ProcessKit
import Testing

@testable import Drills

/// A server alone whose every write is held up.
@Suite(.timeLimit(.minutes(10)), .enabled(if: SystemText.tool("cc") != nil, "needs a C compiler"))
struct SlowDiskTests {
    @Test func `a server that has nothing to write notices that its disk stalls`() async throws {
        try await TestServer.with { server in
            let control = try ProcessShim.build(in: server.folder).control(named: "1")
            try await onOwnThread { try server.launch(environment: control.environment) }
            try await server.insist(.get("/thalweg/v1/ready"))
            // The start's own writes are over once the probe has opened its file.
            let files = "/proc/\(try #require(server.process).identifier)/fd"
            _ = try await eventually("a first probe") {
                try await run(["ls", "-l", files]).output.firstRange(of: "/log/probe")
            }

            control.setDelay(seconds: 3)
            defer { control.setDelay(seconds: 0) }

            _ = try await eventually("an alarm") {
                try await server.call(.get("/thalweg/v1/alarms")).items.first { $0.text("kind") == "disk-stalled" }
            }
        }
    }

    @Test(arguments: [true, false])
    func `a server that is told to stop while it starts ends with 0`(startGoesOn: Bool) async throws {
        try await TestServer.with { server in
            let control = try ProcessShim.build(in: server.folder).control(named: "1")
            control.setDelay(seconds: startGoesOn ? 0.5 : 600)
            let process = try ChildProcess(
                server.command([]),
                output: .file("\(server.folder)/output"),
                errors: "\(server.folder)/log",
                environment: control.environment
            )
            defer { process.kill() }
            _ = try await eventually("a first write") { control.delayedCalls > 0 ? true : nil }

            process.signal(SIGHUP)
            process.signal(SIGTERM)
            control.setDelay(seconds: 0)

            #expect(try await onOwnThread { try process.requireEnd(seconds: 60) } == .exited(0))
            try await server.start()
        }
    }
}
