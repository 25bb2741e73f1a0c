import Foundation
import JSON
import ProcessKit
import Testing

/// What an operator types every day, against a real server.
@Suite(.timeLimit(.minutes(10))) struct DailyWorkTests {
    @Test func `a watched list prints what is new, and outlives its server`() async throws {
        try await TestServer.with { server in
            try await server.start()
            try await server.deploy(Locations.example("one-task"))
            let first = try await server.create("one-task")
            let (output, errors) = ("\(server.folder)/watched", "\(server.folder)/watch-errors")
            let command = [Locations.binary, "instances", "--watch", "--json", "--url", server.url]
            let watch = try ChildProcess(command, output: .file(output), errors: errors)
            defer { watch.kill() }
            func awaitText(_ text: String, in file: String) async throws {
                _ = try await eventually(text) {
                    Files.text(file)?.contains(text) == true ? true : nil
                }
            }
            try await awaitText(first, in: output)

            try await awaitText(try await server.create("one-task"), in: output)
            try await server.kill()
            try await awaitText("cannot reach", in: errors)

            #expect(Files.text(output)?.split(separator: "\n").count == 2)
            #expect(watch.isRunning)
        }
    }

    @Test func `lists fit 80 columns, and refusals name the next command`() async throws {
        try await TestServer.with { server in
            try await server.start(["--log-format", "json", "--log-level", "info"])
            try await server.deploy(Locations.example("one-task"))
            func narrow(_ arguments: String...) async throws -> CommandResult {
                try await run([Locations.binary] + arguments + ["--url", server.url], environment: ["COLUMNS": "80"])
            }
            // The key is known only if the start is committed within this time.
            let started = try await narrow("start", "one-task", "--await", "--timeout", "5s")
            let key = String(started.output.dropLast())
            _ = try await narrow(
                "work",
                "work",
                "--exec",
                "echo the carrier is on strike >&2; exit 1",
                "--max-jobs",
                "3"
            )
            let incident = try #require(try await server.search("incidents", "{}").first).text("incidentKey")

            #expect(started.ending == .exited(4) && started.errors.contains("thalweg instance \(key) "), "\(started)")
            for page in [try await narrow("incidents"), try await narrow("jobs"), try await narrow("instance", key)] {
                #expect(page.output.split(separator: "\n").allSatisfy { $0.count <= 80 }, "\(page)")
                #expect(page.output.contains("the carrier is on strike") && !page.output.contains("…"), "\(page)")
            }
            #expect(try await narrow("incidents", "--wide").output.split(separator: "\n").count == 2)
            #expect(try await narrow("resolve", incident).errors.contains("resolve \(incident) --retries 3"))
            #expect(try await narrow("instances", "--since", "1h", "--stale").isSuccess)
            #expect(try await narrow("instances", "--since", "1h").output.contains(key))
            #expect(try await narrow("instances", "--until", "1h").output.isEmpty)
            let secure = try await run([Locations.binary, "status", "--url", "https://127.0.0.1:\(server.port)"])
            #expect(secure.errors.contains("try http://"), "\(secure)")
            let entries = try server.log.split(separator: "\n").map { try JSONParser.parse(Array($0.utf8)) }
            #expect(entries.contains { $0.text("message") == "leads its group" && $0["fields"].text("group") == "1" })
        }
    }

    @Test func `a port that is taken leaves no data folder behind`() async throws {
        try await TestServer.with { server in
            try await server.start()
            let data = "\(server.folder)/second"

            let second = try await run([Locations.binary, "serve", "--data", data, "--port", "\(server.port)"])

            #expect(second.errors.contains("another process is already listening") && !Files.exists(data), "\(second)")
        }
    }

    @Test func `a user claims a task, and gives it back`() async throws {
        try await TestServer.withLogin { root in
            try await root.client("deploy", Locations.example("order-process"))
            try await root.client("start", "order-process", "--variables", #"{"orderId":"A","total":1500}"#)
            try await root.client("work", "check-stock", "--exec", #"echo '{"inStock":true}'"#, "--max-jobs", "1")
            try await root.client("work", "request-payment", "--exec", "true", "--max-jobs", "1")
            try await root.client("publish", "payment-received", "--correlation-key", "A", "--ttl", "1h")
            let key = try await eventually("a task") { try await root.search("user-tasks").first?.text("userTaskKey") }

            try await root.client("tasks", "claim", key)
            let claimed = try await root.search("user-tasks")
            try await root.client("tasks", "unassign", key)

            #expect(claimed.first?.text("assignee") == "root")
            #expect(try await root.search("user-tasks").first?["assignee"] == .null)
        }
    }
}
