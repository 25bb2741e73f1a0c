import Foundation
import JSON
import ProcessKit
import Testing

/// Real nodes watch each other. On a busy machine a node may really fall silent for a while, so these tests look only
/// at the alarms that they cause; exact counts and times are checked in simulated time by *HealthTests*.
@Suite(.serialized, .timeLimit(.minutes(10)))
struct ClusterAlarmTests {
    private func start(_ cluster: TestCluster, _ nodes: [Int], _ options: [String]) async throws {
        for node in nodes { try await onOwnThread { try cluster[node].launch(options) } }
        for node in 1...3 { try await cluster.untilHealthy(node) }
        for node in 1...3 { try await until(cluster[node], sees: "up up up") }
        _ = try await eventually("no alarm about a node") {
            let alarms = try await cluster[1].call(.get("/thalweg/v1/alarms")).items
            return alarms.contains { ["node-down", "quorum-lost"].contains($0.text("kind")) } ? nil : true
        }
    }

    private func until(_ server: TestServer, sees states: String) async throws {
        _ = try await eventually("nodes that are \(states)") {
            let nodes = try await server.call(.get("/thalweg/v1/nodes")).items
            return nodes.map { $0.text("state") }.joined(separator: " ") == states ? true : nil
        }
    }

    @Test func `a killed leader is reported by a signed webhook, and so is its return`() async throws {
        try await TestCluster.with { cluster in
            let receivers = try await AlarmReceivers(in: cluster.folder)
            let options = try receivers.settings([receivers.webhook("hook", #""match":["node-down:node-3"]"#)])
            try await start(cluster, [1, 2, 3], options)
            _ = try await cluster.client(["cluster", "transfer-leader", "--to", "3"], node: 1)

            try await cluster[3].kill()

            let event = try await receivers.wait(at: "/hook", saying: "[test] CRITICAL node-down:node-3")
            #expect(event.text("specversion") == "1.0" && event.text("type") == "thalweg.alarm.raised")
            #expect(event["data"].text("text").contains("docs/runbook.md#node-down"))
            try await until(cluster[1], sees: "up up crashed")
            #expect(try await cluster[1].client(["top"]).output.contains("crashed"))
            #expect(try await cluster[1].client(["cluster", "status", "--strict"]).ending == .exited(1))
            #expect(try await cluster[1].client(["status", "--strict"]).ending == .exited(1))
            #expect(try await cluster[1].send(.get("/metrics")).text.contains(#"thalweg_peer_up{peer="3"} 0"#))

            try await start(cluster, [3], options)

            try await receivers.wait(at: "/hook", saying: "[test] CLEARED node-down:node-3")
            _ = try await eventually("the history on the node that was away") {
                try await cluster[3].client(["alarms", "history"]).output.contains("node-down:node-3") ? true : nil
            }
        }
    }

    @Test func `backups that keep failing and a lost site raise their alarms`() async throws {
        try await TestCluster.with { cluster in
            let file = "\(cluster.folder)/alarms.json"
            try Files.write(#"{"backupAgeSeconds":1}"#.utf8, to: file)
            let backups = ["--backup-dir", "\(cluster.folder)/not-mounted", "--backup-every", "1h"]
            for node in 1...3 {
                let options = ["--alarms", file, "--site"] + (node == 1 ? ["east"] + backups : ["west"])
                try await onOwnThread { try cluster[node].launch(options) }
            }
            _ = try await eventually("the sites") {
                let nodes = try await cluster[1].call(.get("/thalweg/v1/nodes")).items
                let running = nodes.filter { $0.text("state") == "up" }
                return running.map { $0.text("site") } == ["east", "west", "west"] ? true : nil
            }

            for node in [2, 3] { try await cluster[node].kill() }

            for id in ["backup-old:cluster", "site-lost:site-west"] {
                _ = try await eventually(id) {
                    try await cluster[1].call(.get("/thalweg/v1/alarms")).items.first { $0.text("id") == id }
                }
            }
        }
    }

    @Test func `stops and silence are told apart, and the last node alarms without a quorum`() async throws {
        try await TestCluster.with { cluster in
            let receivers = try await AlarmReceivers(in: cluster.folder)
            let options = try receivers.settings([receivers.webhook("hook", #""match":["quorum-lost"]"#)])
            try await start(cluster, [1, 2, 3], options)

            try await cluster[3].stop()
            try await cluster[2].process?.freeze()

            try await until(cluster[1], sees: "up silent stopped")
            try await receivers.wait(at: "/hook", saying: "CRITICAL quorum-lost:cluster (no quorum, from node 1)")
            #expect(try await cluster[1].client(["alarms"]).output.contains("No quorum"))

            cluster[2].process?.signal(SIGCONT)

            try await receivers.wait(at: "/hook", saying: "CLEARED quorum-lost:cluster")
        }
    }
}
