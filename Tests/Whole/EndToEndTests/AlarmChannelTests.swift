import Foundation
import JSON
import ProcessKit
import Testing

/// One server, and real receivers.
@Suite(.serialized, .timeLimit(.minutes(10)))
struct AlarmChannelTests {
    @Test func `every kind of channel delivers`() async throws {
        try await TestServer.with { server in
            let (receivers, folder) = (try await AlarmReceivers(in: server.folder), server.folder)
            let options = try receivers.settings([
                receivers.webhook("hook"), receivers.mail("mail"),
                #"{"name":"manager","type":"alertmanager","url":"\#(receivers.url)/"}"#,
                #"{"name":"ping","type":"dead-man","url":"\#(receivers.url)/ping"}"#,
                #"{"name":"syslog","type":"syslog","socket":"\#(folder)/syslog"}"#,
                #"{"name":"command","type":"command","command":["/bin/sh","-c","cat >> \#(folder)/input"]}"#,
            ])
            try await server.start(options)

            for channel in ["hook", "mail", "manager", "syslog", "command"] {
                let result = try await server.client(["alarms", "test", channel])
                #expect(result.isSuccess, "\(result)")
            }

            try await receivers.wait(at: "/hook", saying: "This is a test")
            try await receivers.wait(at: "/ping")
            let mail = try #require(
                receivers.received(at: "mail@test").first { $0.text("subject").contains("INFO test:") }
            )
            #expect(mail["secure"] == .bool(true) && mail.text("text").contains("Next step:"))
            let alerts = receivers.received(at: "/api/v2/alerts").flatMap { $0["body"].arrayValue ?? [] }
            #expect(
                alerts.contains { $0["labels"].text("alertname") == "test" && $0.text("endsAt") > $0.text("startsAt") }
            )
            #expect(try await receivers.wait(at: "syslog")[0].text("text").contains(">thalweg: [test] "))
            #expect(Files.text("\(folder)/input")?.contains(#""subject":"test:node-1""#) == true)
        }
    }

    @Test func `a receiver that fails, hangs, redirects or is not to be trusted is named as such`() async throws {
        try await TestServer.with { server in
            let receivers = try await AlarmReceivers(in: server.folder)
            let options = try receivers.settings([
                receivers.webhook("fails-once"), receivers.webhook("redirect"),
                receivers.webhook("never", #""timeoutSeconds":1"#), receivers.mail("plain", server: "plainMail"),
                receivers.mail("stranger", isTrusted: false),
                #"{"name":"false","type":"command","command":["/bin/false"]}"#,
                #"{"name":"sleep","type":"command","command":["/bin/sleep","600"],"timeoutSeconds":1}"#,
            ])
            try await server.start(options)

            for (channel, reason) in [
                ("fails-once", "answered 500"), ("redirect", "redirects"), ("never", "time"), ("plain", "STARTTLS"),
                ("stranger", "certificate"), ("false", "exit code 1"), ("sleep", "within 1 s"), ("none", "not found"),
            ] {
                let result = try await server.client(["alarms", "test", channel])
                #expect(result.ending == .exited(1) && result.errors.contains(reason), "\(result)")
            }
            #expect(["/elsewhere", "plain@test", "stranger@test"].allSatisfy { receivers.received(at: $0).isEmpty })

            try receivers.settings([receivers.webhook("hook")], allowing: "10.0.0.0/8")
            server.process?.signal(SIGHUP)
            _ = try await eventually("the new settings") {
                try await server.client(["alarms", "test", "hook"]).errors.contains("not a public address") ? true : nil
            }
            #expect(receivers.received(at: "/hook").isEmpty)
        }
    }

    @Test func `an incident is told until it arrives, and what operators do about it outlasts a crash`() async throws {
        try await TestServer.with { server in
            let receivers = try await AlarmReceivers(in: server.folder)
            let options = try receivers.settings([receivers.webhook("fails-once"), receivers.mail("drops-once")])
            try await server.start(options)
            let streamed = "\(server.folder)/stream"
            let stream = try ChildProcess(
                ["curl", "-sN", "--noproxy", "*", "\(server.url)/thalweg/v1/alarms/stream"],
                errors: streamed
            )
            let watched = "\(server.folder)/watch"
            let watch = try ChildProcess(
                [Locations.binary, "alarms", "--watch", "--server", server.url],
                errors: watched
            )
            defer { watch.kill() }
            try await server.deploy(Locations.example("timer"))
            try await server.deploy(Locations.example("one-task"))
            _ = try await server.create("one-task")

            _ = try await server.create("timer", variables: #"{"delay":"no duration"}"#)

            try await receivers.wait(at: "/fails-once", saying: "incidents:engine")
            for place in ["/fails-once", "drops-once@test"] {
                _ = try await eventually("a second attempt with the same id") {
                    let ids = receivers.received(at: place).map { $0.text("id") }
                    return Set(ids).count < ids.count ? true : nil
                }
            }
            _ = try await eventually("a line of --watch") {
                Files.text(watched)?.firstRange(of: "incidents:engine")
            }
            try await checkMetrics(server)
            #expect(try await server.client(["alarms", "--strict"]).ending == .exited(1))
            #expect(try await server.client(["alarms", "ack", "incidents:engine"]).isSuccess)
            _ = try await eventually("an event") {
                Files.text(streamed)?.contains(#""state":"acknowledged""#) == true ? true : nil
            }
            #expect(try await server.client(["alarms", "silence", "engine", "--for", "1h"]).isSuccess)
            #expect(try await server.stop() == .exited(0), "an open stream does not hold up a stop")
            #expect(try stream.requireEnd(seconds: 30) == .exited(0))

            try await server.start(options)
            #expect(try await server.client(["alarms"]).output.contains("incidents:engine  silenced"))
            #expect(try await server.client(["alarms", "unsilence", "engine"]).isSuccess)
            try await server.kill()
            try await server.start(options)
            #expect(try await server.client(["alarms"]).output.contains("incidents:engine  acknowledged"))
        }
    }

    /// Also that rules and dashboard use no metric that the server lacks.
    private func checkMetrics(_ server: TestServer) async throws {
        let wait = #"{"processDefinitionId":"one-task","awaitCompletion":true,"requestTimeout":1}"#
        #expect(try await server.send(.post("/v2/process-instances", wait)).status == 504)
        #expect(try await server.send(.post("/v2/jobs/1/completion", "{}")).status == 404)
        _ = try await server.activate("nobody", limit: 1, timeoutMilliseconds: 1_000, waitMilliseconds: 1)
        let metrics = try await server.send(.get("/metrics")).text
        #expect(metrics.contains(#"status="504""#) && !metrics.contains(#"status="5xx""#), "none of these is an error")
        #expect(metrics.contains("\nthalweg_incidents_open 1\n") && metrics.contains("\nthalweg_jobs_waiting{type="))
        let folder = "\(Locations.package)/cluster/monitoring"
        for file in ["rules.yml", "dashboard.json"] {
            let words = try #require(Files.text("\(folder)/\(file)")).split { !$0.isLetter && $0 != "_" }
            for name in Set(words) where name.hasPrefix("thalweg_") || name.hasPrefix("process_") {
                #expect(metrics.contains("# HELP \(name.replacing("_bucket", with: "")) "), "\(file): \(name)")
            }
        }
        let unpacked = "\(Locations.package)/.build/tools/promtool"
        guard let promtool = Files.exists(unpacked) ? unpacked : SystemText.tool("promtool") else {
            return print("SKIPPED the check of metrics and rules: promtool is not installed")
        }
        let lint = try await run([promtool, "check", "metrics"], input: metrics)
        let rules = try await run([promtool, "test", "rules", "\(folder)/rules.test.yml"])
        #expect(lint.isSuccess && rules.isSuccess, "\(lint) \(rules)")
    }

    @Test(.enabled(if: SmallDisk.isAvailable, "needs the right to mount"))
    func `a server whose disk is full still notifies`() async throws {
        let disk = try SmallDisk(megabytes: 128)
        defer { disk.remove() }
        try await TestServer.with(data: "\(disk.path)/data") { server in
            let receivers = try await AlarmReceivers(in: server.folder)
            try await server.start(try receivers.settings([receivers.webhook("hook")]))

            try disk.fill()
            try await receivers.wait(at: "/hook", saying: "CRITICAL disk-space:node-1")

            disk.free()
            try await receivers.wait(at: "/hook", saying: "CLEARED disk-space:node-1")
        }
    }
}
