import Foundation
import JSON
import ProcessKit
import Testing

/// Bundles on a real server.
@Suite(.timeLimit(.minutes(10))) struct BundleServerTests {
    private func write(_ text: String, as name: String, beside server: TestServer) throws -> String {
        let path = "\(server.folder)/\(name).bundle.yaml"
        try text.write(toFile: path, atomically: true, encoding: .utf8)
        return path
    }

    @Test func `a run outlives its server and a change of its bundle, and each version can be fetched`() async throws {
        try await TestServer.with { server in
            try await server.start()
            let first = "name: nightly\nsteps:\n  - job: export  # <first>\n  - job: old\n"
            let file = try self.write(first, as: "nightly", beside: server)
            _ = try await server.deploy(file)
            let key = try await server.create("nightly")

            _ = try self.write(first.replacing("old", with: "new"), as: "nightly", beside: server)
            for _ in 1...2 { _ = try await server.deploy(file) }
            try await server.kill()
            try await server.start()
            for type in ["export", "old"] { _ = try await server.complete(try await server.activateOne(type)) }

            #expect(try await server.instanceState(key) == "COMPLETED")
            let versions = try await server.search("process-definitions", #"{"resourceName":"nightly.bundle.yaml"}"#)
            #expect(versions.count == 2)
            #expect(try await server.client(["bundle", "show", "nightly", "--version", "1"]).output == first)
            let model = try await server.client(["bundle", "show", "nightly", "--bpmn"]).output
            #expect(model.contains("<bpmndi:BPMNShape"))
            #expect(try await run([Locations.binary, "bundle", "show", file]).output == model)
        }
    }

    @Test func `a deployment with faulty bundles tells the faults of all, and deploys nothing`() async throws {
        try await TestServer.with { server in
            try await server.start()
            let texts = ["name: a\nsteps: [job: x]", "name: b\nsteps:\n  - jop: x", "name: c\nsteps: ["]
            let files = try zip(texts, ["a", "b", "c"]).map { try self.write($0, as: $1, beside: server) }

            let result = try await run([Locations.binary, "deploy", "--url", server.url] + files)

            #expect(result.ending == .exited(1), "\(result)")
            for part in ["b.bundle.yaml:3:5", "Did you mean 'job'?", "c.bundle.yaml:"] {
                #expect(result.errors.contains(part), "\(result)")
            }
            #expect(try await server.search("process-definitions", "{}").isEmpty)
        }
    }

    @Test func `run converts inputs by their types, and tells how a run has ended`() async throws {
        try await TestServer.with { server in
            try await server.start()
            let text = """
                name: sums
                inputs: {count: integer, code: string}
                steps: [{if: count < 0, call: refusal}]
                outputs: {next: =count + 1, code: =code}
                """
            let files = [
                try self.write(text, as: "sums", beside: server),
                try self.write(
                    "{name: refusal, steps: [fail: {code: NEGATIVE, message: too few}]}",
                    as: "r",
                    beside: server
                ),
            ]
            func sums(_ input: String) async throws -> CommandResult {
                let options = ["--input", input, "--input", "code=7", "--json", "--url", server.url]
                return try await run([Locations.binary, "bundle", "run"] + files + options)
            }

            let (good, bad, mistyped) = (
                try await sums("count=4"), try await sums("count=-1"), try await sums("cont=1")
            )

            #expect(good.isSuccess && good.output.contains(#""outputs":{"next":5,"code":"7"}"#), "\(good)")
            #expect(bad.ending == .exited(1) && bad.errors.contains("too few"), "\(bad)")
            #expect(bad.errors.contains("thalweg cancel"), "\(bad)")
            #expect(mistyped.ending == .exited(2) && mistyped.errors.contains("Did you mean 'count'"), "\(mistyped)")
        }
    }

    @Test func `the published schema takes every example and refuses faulty bundles, without a login`() async throws {
        try await TestServer.with { server in
            try await server.start(["--auth"])
            let script = "\(Locations.package)/Tests/Whole/EndToEndTests/Python/bundle_schema_test.py"

            let result = try await run(
                [Locations.python, script, server.url, "\(Locations.package)/docs"],
                seconds: 120
            )

            #expect(result.isSuccess && result.output.contains("all steps passed"), "\(result)")
        }
    }
}
