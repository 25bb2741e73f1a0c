import Foundation
import JSON
import ProcessKit
import Testing
import Tiers

/// What operators can and cannot do with sites. Their loss under load is rehearsed by *DisasterDrillTests*.
@Suite(.timeLimit(.minutes(10)), .serialized) struct SiteTests {
    private static func launch(_ cluster: TestCluster, _ node: Int, _ site: String, priority: Int = 50) async throws {
        try await onOwnThread { try cluster[node].launch(["--site", site, "--election-priority", "\(priority)"]) }
    }

    /// The options of `cluster join` and `cluster replace` for a spare node.
    private static func newcomer(_ cluster: TestCluster, _ node: Int) async throws -> [String] {
        try await cluster.issue(node)
        let address = "127.0.0.1:\(try ReservedPort.next())"
        return ["--data", cluster[node].data, "--certs", "\(cluster.folder)/certs\(node)", "--address", address]
    }

    private static func until(_ what: String, at server: TestServer, _ holds: ([JSONValue]) -> Bool) async throws {
        _ = try await eventually(what) {
            holds(try await server.call(.get("/thalweg/v1/cluster/members")).items) ? true : nil
        }
    }

    private static func deploy(at server: TestServer) async throws {
        try await server.insist(.deployment([("one-task.bpmn", try Files.read(Locations.example("one-task")))]))
    }

    @Test(.long)
    func `groups spread over sites, and a node that lacks one backs up all of them`() async throws {
        try await TestCluster.with(founders: 4, spares: 2) { cluster in
            let options = try cluster[1].backupOptions() + ["--site", "north"]
            try await onOwnThread { try cluster[1].launch(options) }
            for (node, site) in zip(2..., ["north", "south", "third"]) { try await Self.launch(cluster, node, site) }
            try await Self.deploy(at: cluster[1])
            try await cluster[1].insist(.post("/thalweg/v1/cluster/placement/groups", #"{"total":2}"#))
            try await Self.until("one replica of each group per site", at: cluster[1]) { members in
                members.map { $0["votesIn"].arrayValue?.count } == [1, 1, 2, 2]
            }
            try await cluster[1].insist(
                .post("/thalweg/v1/cluster/placement/drain", #"{"nodeId":1,"isDraining":true}"#)
            )
            try await Self.until("a drained node", at: cluster[1]) { $0[0]["votesIn"].arrayValue?.isEmpty == true }
            var keys = try await cluster[1].createTasks(10)

            _ = try await eventually("a backup") { try? await cluster[1].backUp() }
            keys.formUnion(try await cluster[1].createTasks(10))
            try await cluster[1].untilArchived()
            for node in 1...4 { try await cluster[node].burnDown() }

            let founder = [
                "--new-ca", "\(cluster.folder)/ca", "--certs", "\(cluster.folder)/new-certs", "--address",
                "127.0.0.1:\(try ReservedPort.next())",
            ]
            Files.removeTree("\(cluster.folder)/ca")
            for options in [[], founder] {
                try await cluster[5].restore(from: cluster[1].backups, options)
                #expect(try await cluster[5].instanceKeys() == keys)
                _ = try await cluster[5].createTasks(4)
                try await cluster[5].finishAll()
            }
            // The new node 1 is not drained as the old one was, and the groups grow onto a node that joins.
            try await cluster[5].report(["cluster", "join", "--voter"] + Self.newcomer(cluster, 6))
            try await Self.launch(cluster, 6, "east")
            try await Self.until("both groups on both nodes", at: cluster[5]) { members in
                members.map { $0["votesIn"].arrayValue?.count } == [2, 2]
            }
        }
    }

    @Test func `the third vote hands the lead back, and remembers the site of a lost node`() async throws {
        try await TestCluster.with(spares: 1) { cluster in
            for (node, site, priority) in [(1, "north", 100), (2, "south", 50), (3, "third", 0)] {
                try await Self.launch(cluster, node, site, priority: priority)
            }
            _ = try await eventually("saved labels") {
                Files.text("\(cluster[3].data)/sites")?.firstRange(of: "1 100 north")
            }
            try await cluster.untilHealthy(3)
            let replace = ["cluster", "replace", "3"] + (try await Self.newcomer(cluster, 4))
            try await cluster[3].expectRefusal(replace, "is still connected")
            let status = try await cluster[3].client(["cluster", "status"])
            #expect(status.output.contains("site north (node 1): the other sites are a majority"), "\(status)")
            try await cluster[1].kill()
            try await cluster[3].kill()
            try await Self.launch(cluster, 3, "third", priority: 0)

            try await cluster[3].insist(.post("/thalweg/v1/cluster/transfer-leadership", #"{"nodeId":3}"#))

            try await Self.until("node 2 to lead", at: cluster[3]) { members in
                members[1]["leads"].arrayValue?.count == 2 && members[0].text("site") == "north"
            }
        }
    }

    @Test func `a standby site takes over from its best survivor, and loses only what none has`() async throws {
        try await TestCluster.with(founders: 1, spares: 3) { cluster in
            try await Self.launch(cluster, 1, "main")
            try await Self.deploy(at: cluster[1])
            for node in 2...3 {
                try await cluster[1].report(["cluster", "join", "--standby"] + Self.newcomer(cluster, node))
                try await Self.launch(cluster, node, "standby")
                try await cluster.untilHealthy(node)
            }
            let id = try await cluster.status(1)["status"].text("clusterId")
            var recover = ["recover", "--from", cluster[2].data, "--data", cluster[4].data]
            try await cluster[2].expectRefusal(recover, "A server still uses")
            try await cluster[2].stop()
            try await cluster[2].expectRefusal(recover + ["--confirm", id], "Every group still has a majority")
            let kept = try await cluster[1].createTasks(10)
            #expect(try await cluster[3].instanceKeys() == kept)
            try await cluster[3].stop()
            let lost = try await cluster[1].createTasks(2)
            _ = try await eventually("the standby's lag") {
                try await cluster[1].send(.get("/metrics")).text.firstMatch(of: /site="standby"\} [1-9]/)
            }
            try await cluster[1].kill()
            try await Self.launch(cluster, 3, "standby")

            recover += ["--wait", "5", "--address", "127.0.0.1:\(try ReservedPort.next())", "--certs"]
            try await cluster[2].expectRefusal(recover + ["\(cluster.folder)/certs2"], "belongs to the old cluster")
            recover += ["\(cluster.folder)/new-certs", "--new-ca"]
            try await cluster[2].expectRefusal(recover + ["\(cluster.folder)/ca"], "give --new-ca a new folder")
            recover += ["\(cluster.folder)/new-ca"]
            let plan = try await cluster[2].client(recover)
            #expect(plan.ending == .exited(2) && plan.output.contains("No response from node 1."), "\(plan)")
            let report = try await cluster[2].report(recover + ["--confirm", id])
            try await cluster[4].start()

            let found = try await cluster[4].instanceKeys()
            #expect(found == kept && report["brokenTransfers"].int64Value == 0)
            #expect(try await cluster[4].createTasks(4).isDisjoint(with: lost))
            try await cluster[4].finishAll()
        }
    }
}
