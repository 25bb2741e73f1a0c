import Foundation
import JSON
import ProcessKit
import Testing

/// A fault that ends the process in the middle of an execution must not end it again and again.
@Suite(.serialized)
struct PoisonTests {
    private static let trap = ["--trap-element", "Task_Trap"]

    @Test
    func `an instance whose job completion ended the server twice is quarantined until an operator lets it go on`()
        async throws
    {
        try await TestServer.with { server in
            try await server.start(Self.trap)
            try await server.deploy(Locations.model("trap-after-job"))
            try await server.deploy(Locations.example("one-task"))
            let poisoned = try await server.create("trap-after-job")
            let job = try await server.activateOne("before")

            for _ in 1...2 {
                await #expect(throws: (any Error).self) { try await server.complete(job) }
                let ending = try await server.waitForEnd()
                #expect(ending != .exited(0))
                try await server.start(Self.trap)
            }

            // Quarantined, and nothing else is the worse for it.
            let incident = try await self.quarantineIncident(of: poisoned, server)
            let refusal = try await server.complete(job)
            #expect(refusal.status == 409, "\(refusal)")
            try await self.expectService(server)

            // Without the fault, the operator lets it go on.
            try await server.stop()
            try await server.start()
            try await server.call(.post("/v2/incidents/\(incident)/resolution"))
            #expect(try await server.complete(job).status == 204)
            #expect(try await server.instanceState(poisoned) == "COMPLETED")
        }
    }

    @Test
    func `an instance whose timer ended the server twice is quarantined`() async throws {
        try await TestServer.with { server in
            try await server.start(Self.trap)
            try await server.deploy(Locations.model("trap-after-timer"))
            try await server.deploy(Locations.example("one-task"))
            let poisoned = try await server.create("trap-after-timer", variables: #"{"delay":"PT0.3S"}"#)

            // Nobody but the timer does anything; the process may end before it is asked whether it is ready.
            #expect(try await server.waitForEnd() != .exited(0))
            try? await onOwnThread { try server.launch(Self.trap) }
            #expect(try await server.waitForEnd() != .exited(0))
            try await server.start(Self.trap)

            let incident = try await self.quarantineIncident(of: poisoned, server)
            try await self.expectService(server)

            try await server.stop()
            try await server.start()
            try await server.call(.post("/v2/incidents/\(incident)/resolution"))
            _ = try await eventually("the instance to go on") {
                try await server.instanceState(poisoned) == "COMPLETED" ? true : nil
            }
        }
    }

    @Test
    func `a request that ended the server twice is refused and others are served`() async throws {
        try await TestServer.with { server in
            try await server.start(Self.trap)
            try await server.deploy(Locations.model("trap-at-start"))
            try await server.deploy(Locations.example("one-task"))

            for _ in 1...2 {
                await #expect(throws: (any Error).self) { try await server.create("trap-at-start") }
                #expect(try await server.waitForEnd() != .exited(0))
                try await server.start(Self.trap)
            }

            let refusal = try await server.send(
                .post("/v2/process-instances", #"{"processDefinitionId":"trap-at-start","variables":{}}"#)
            )
            #expect(refusal.status == 409, "\(refusal)")
            #expect(refusal.json.text("detail").contains("quarantined"))
            try await self.expectService(server)
        }
    }

    @Test
    func `a new version of the model lifts the quarantine of the request that ended the server`() async throws {
        try await TestServer.with { server in
            try await server.start(Self.trap)
            try await server.deploy(Locations.model("trap-at-start"))
            for _ in 1...2 {
                await #expect(throws: (any Error).self) { try await server.create("trap-at-start") }
                #expect(try await server.waitForEnd() != .exited(0))
                try await server.start(Self.trap)
            }
            let request = HTTPRequest.post(
                "/v2/process-instances",
                #"{"processDefinitionId":"trap-at-start","variables":{}}"#
            )
            let refusal = try await server.send(request)
            #expect(refusal.status == 409, "\(refusal)")
            #expect(
                refusal.json.text("detail").contains("new version") || refusal.json.text("detail").contains("corrected")
            )
            let listed = try await server.client(["quarantine", "list"])
            #expect(listed.output.contains("command:"), "\(listed)")

            let model = String(decoding: try Locations.contents(Locations.model("trap-at-start")), as: UTF8.self)
            try await Self.deploy(model.replacing("Task_Trap", with: "Task_Corrected"), server)

            #expect(try await server.send(request).status == 200)
            #expect(try await server.client(["quarantine", "list"]).output.contains("nothing is quarantined"))
        }
    }

    @Test
    func `a deployment that ended the server twice is refused until an operator lifts it`() async throws {
        let trap = ["--trap-element", "deploy:trap-at-start"]
        try await TestServer.with { server in
            try await server.start(trap)
            try await server.deploy(Locations.example("one-task"))
            for _ in 1...2 {
                await #expect(throws: (any Error).self) { try await server.deploy(Locations.model("trap-at-start")) }
                #expect(try await server.waitForEnd() != .exited(0))
                try await server.start(trap)
            }

            let refusal = try await server.client(["deploy", Locations.model("trap-at-start")])
            #expect(refusal.ending == .exited(1))
            #expect(refusal.errors.contains("--group 0"), "\(refusal)")
            try await self.expectService(server)

            try await server.stop()
            try await server.start()
            let items = try await server.call(.get("/thalweg/v1/quarantine"))["items"].arrayValue ?? []
            #expect(items.count == 1)
            let subject = items.first?.text("subject") ?? ""
            let lifted = try await server.client(["quarantine", "lift", subject, "--group", "0"])
            #expect(lifted.ending == .exited(0), "\(lifted)")
            try await server.deploy(Locations.model("trap-at-start"))
            _ = try await server.create("trap-at-start")
        }
    }

    @Test
    func `what one group cannot take over from another does not end the server again and again`() async throws {
        let trap = ["--trap-element", "receive:trap-at-start"]
        try await TestServer.with { server in
            try await server.start(trap)
            try await server.deploy(Locations.example("one-task"))
            await #expect(throws: (any Error).self) { try await server.deploy(Locations.model("trap-at-start")) }
            #expect(try await server.waitForEnd() != .exited(0))
            // It is sent again at once; the process may end before it is asked whether it is ready.
            try? await onOwnThread { try server.launch(trap) }
            #expect(try await server.waitForEnd() != .exited(0))

            try await server.start(trap)

            try await self.expectService(server)
            let items = try await eventually("the transfer to be quarantined") {
                let items = try await server.call(.get("/thalweg/v1/quarantine"))["items"].arrayValue ?? []
                return items.isEmpty ? nil : items
            }
            #expect(items.first?.text("subject") == "transfer:0:2")
            // The definition is there, only what starts by itself is not.
            _ = try await server.create("trap-at-start")
        }
    }

    private static func deploy(_ model: String, _ server: TestServer) async throws {
        let folder = try Locations.temporaryFolder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let path = "\(folder)/model.bpmn"
        try Data(model.utf8).write(to: URL(fileURLWithPath: path))
        try await server.deploy(path)
    }

    /// The key of the one incident of a quarantined instance.
    private func quarantineIncident(of instance: String, _ server: TestServer) async throws -> String {
        let incidents = try await eventually("an incident of the quarantined instance") {
            let found = try await server.search("incidents", "{\"processInstanceKey\":\"\(instance)\"}")
            return found.isEmpty ? nil : found
        }
        #expect(incidents.count == 1)
        #expect(incidents.first?.text("errorType") == "UNKNOWN")
        #expect(incidents.first?.text("state") == "ACTIVE")
        let message = incidents.first?.text("errorMessage") ?? ""
        #expect(message.contains("quarantine") || message.contains("ended the"), "\(message)")
        let shown = try await server.call(.get("/v2/process-instances/\(instance)"))
        #expect(shown["hasIncident"].boolValue == true)
        #expect(shown.text("state") == "ACTIVE")
        return incidents.first?.text("incidentKey") ?? ""
    }

    /// Another instance runs from its start to its end.
    private func expectService(_ server: TestServer) async throws {
        let key = try await server.create("one-task")
        let job = try await server.activateOne("work")
        #expect(try await server.complete(job).status == 204)
        #expect(try await server.instanceState(key) == "COMPLETED")
    }
}
