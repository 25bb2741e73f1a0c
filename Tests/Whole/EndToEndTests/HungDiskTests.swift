import Foundation
import JSON
import ProcessKit
import Testing

@testable import Drills

/// A leader whose disk hangs: what it is asked is answered in time, and others lead.
@Suite(.serialized, .timeLimit(.minutes(10)), .enabled(if: SystemText.tool("cc") != nil, "needs a C compiler"))
struct HungDiskTests {
    @Test func `a caller is answered in time while the leader's disk hangs, and others lead`() async throws {
        try await TestCluster.with { cluster in
            let shim = try ProcessShim.build(in: cluster.folder)
            let control = try shim.control(named: "1")
            try await onOwnThread { try cluster[1].launch(environment: control.environment) }
            try await cluster.start(2, 3)
            try await cluster.untilHealthy(1)
            try await cluster[1].deploy(Locations.example("timer"))
            _ = try await eventually("node 1 to lead") {
                _ = try await cluster.client(["cluster", "transfer-leader", "--to", "1"], node: 1)
                return try await self.leaders(cluster, 1) == [1, 1] ? true : nil
            }
            let body =
                #"{"processDefinitionId":"timer","variables":{"delay":"PT1H"},"awaitCompletion":true,"#
                + #""requestTimeout":1000}"#
            // Connections and caches are warm.
            #expect(try await cluster[1].send(.post("/v2/process-instances", body)).status == 504)

            control.setLogSyncDelay(seconds: 10)
            defer { control.setLogSyncDelay(seconds: 0) }
            let began = ContinuousClock.now
            let reply = try await cluster[1].send(.post("/v2/process-instances", body))
            let took = ContinuousClock.now - began

            #expect(reply.status == 503 || reply.status == 504, "\(reply)")
            // A second after which it gives up, and what a busy machine adds; the disk takes ten.
            #expect(took < .seconds(9), "\(took)")
            #expect(control.heldLogSyncs > 0)
            _ = try await eventually("another leader of the group that writes") {
                let leader = try await self.leaders(cluster, 2).last
                return leader == 2 || leader == 3 ? true : nil
            }
            _ = try await cluster[2].create("timer", variables: #"{"delay":"PT1H"}"#)
            // Group 0 changes its leader later: when it has an alarm to write, or the watchdog takes the lead away.
            _ = try await eventually("node 2 to be ready while the disk still hangs") {
                try await cluster[2].send(.get("/thalweg/v1/ready")).status == 200 ? true : nil
            }
            _ = try await eventually("an alarm about the disk") {
                let history = try await cluster[2].call(.get("/thalweg/v1/alarms/history")).items
                return history.first { $0.text("subject") == "disk-stalled:node-1" }
            }

            control.setLogSyncDelay(seconds: 0)
            try await cluster.untilHealthy(1)
        }
    }

    /// Who leads each group, as a node sees it; 0 for nobody.
    private func leaders(_ cluster: TestCluster, _ node: Int) async throws -> [Int64] {
        (try await cluster.status(node)["status"]["groups"].arrayValue ?? []).map { $0["leader"].int64Value ?? 0 }
    }
}
