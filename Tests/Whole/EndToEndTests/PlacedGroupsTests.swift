import Foundation
import JSON
import ProcessKit
import Testing
import Tiers

/// Clusters in which a node has only some of the groups, and clusters that get more groups.
@Suite(.serialized, .timeLimit(.minutes(10))) struct PlacedGroupsTests {
    private static let patience = Duration.seconds(90)
    private static let search = HTTPRequest.post("/v2/process-instances/search", "{}")

    /// Sends a request that may be repeated until it succeeds: on a busy machine leaders change.
    @discardableResult
    private func insist(_ request: HTTPRequest, at server: TestServer) async throws -> JSONValue {
        try await eventually("success of \(request.path)", within: Self.patience) {
            let reply = try await server.send(request)
            try #require(reply.isSuccess || [503, 504].contains(reply.status), "\(reply)")
            return reply.isSuccess ? reply.json : nil
        }
    }

    private func deploy(at server: TestServer) async throws {
        let file = try Locations.contents(Locations.example("one-task"))
        try await insist(.deployment([("one-task.bpmn", file)]), at: server)
    }

    /// One instance for each number, which is its idempotency key.
    private func create(_ numbers: Range<Int>, at server: TestServer) async throws -> [String] {
        let body = JSONValue(members: ["processDefinitionId": .string("one-task")])
        var keys: [String] = []
        for number in numbers {
            let request = HTTPRequest.post("/v2/process-instances", body, idempotencyKey: "order-\(number)")
            keys.append(try await insist(request, at: server).text("processInstanceKey"))
        }
        return keys
    }

    private func instances(at server: TestServer) async throws -> [String] {
        try await insist(Self.search, at: server).items.map { $0.text("processInstanceKey") }.sorted()
    }

    /// Runs `thalweg cluster …` until it succeeds, and returns the voters of each group.
    @discardableResult
    private func operate(_ command: String, _ cluster: TestCluster, node: Int) async throws -> [[Int]] {
        try await eventually("success of cluster \(command)", within: Self.patience) {
            let result = try await cluster.client("cluster \(command) --json".components(separatedBy: " "), node: node)
            guard result.isSuccess else { return nil }
            return try JSONParser.parse(Array(result.output.utf8))["groups"].arrayValue?.map { group in
                (group["voters"].arrayValue ?? []).map { Int($0.int64Value ?? 0) }
            }
        }
    }

    private func restart(_ nodes: [Int], _ cluster: TestCluster) async throws {
        for node in nodes { try await cluster[node].kill() }
        for node in nodes { try await onOwnThread { try cluster[node].launch() } }
    }

    /// Two operators change the placement at the same time, each through another node. Neither change may be lost.
    private func changePlacementTwiceAtOnce(_ cluster: TestCluster) async throws {
        let path = "/thalweg/v1/cluster/placement"
        async let pause = insist(.post(path + "/pause", #"{"isPaused":true}"#), at: cluster[1])
        try await insist(.post(path + "/balance", #"{"replaceAfterMilliseconds":600000}"#), at: cluster[2])
        _ = try await pause
        _ = try await eventually("both changes", within: Self.patience) {
            let placement = try await insist(.get(path), at: cluster[3])
            let delay = placement["replaceAfterMilliseconds"].int64Value
            return placement["isPaused"].boolValue == true && delay == 600_000 ? true : nil
        }
    }

    /// Runs an instance to its end once the server knows that group 0 has no leader.
    private func finishInstanceWithoutGroupZero(at server: TestServer) async throws {
        _ = try await eventually("no leader of group 0", within: Self.patience) {
            let obstacles = try await server.call(.get("/thalweg/v1/cluster/placement"))["obstacles"].arrayValue
            return obstacles?.first?.stringValue == "group 0 has no leader: no move begins" ? true : nil
        }
        let job = try await eventually("a job", within: Self.patience) { try? await server.activate("work").first }
        #expect(try await server.complete(job.text("jobKey")).isSuccess)
        let row = try await insist(.get("/v2/process-instances/\(job.text("processInstanceKey"))"), at: server)
        #expect(row.text("state") == "COMPLETED")
    }

    @Test func `a node serves a group that it has given up, and gets it back though nodes are killed`() async throws {
        try await TestCluster.with(groups: 2, founders: 4) { cluster in
            try await restart([1, 2, 3, 4], cluster)
            let voters = try await operate("plan --wait 30s", cluster, node: 1)[0]
            let outsider = try #require((1...4).first { !voters.contains($0) })
            try await deploy(at: cluster[outsider])
            let keys = try await create(0..<8, at: cluster[outsider])
            try await cluster.untilLogged(outsider, "released a replica")
            #expect(Files.names(in: "\(cluster[outsider].data)/state/1").isEmpty)

            try await restart([outsider], cluster)
            #expect(try await instances(at: cluster[outsider]) == keys.sorted())
            let row = try await insist(.get("/v2/process-instances/\(keys.min() ?? "")"), at: cluster[outsider])
            try await insist(
                .get("/v2/process-definitions/\(row.text("processDefinitionKey"))/xml"),
                at: cluster[outsider]
            )
            let topology = try await cluster[outsider].call(.get("/v2/topology"))
            #expect(topology["replicationFactor"].int64Value == 3)
            #expect(topology["brokers"].arrayValue?.flatMap { $0["partitions"].arrayValue ?? [] }.count == 6)

            for node in voters { try await cluster[node].kill() }
            let refused = try await cluster[outsider].send(.get("/v2/process-instances/\(keys.min() ?? "")"))
            #expect(refused.status == 503 && refused.text.contains("group 1 cannot be read"), "\(refused)")
            let stale = try await cluster[outsider].send(.post(Self.search.path + "?consistency=stale", "{}"))
            #expect(stale.status == 200 && stale.header("Thalweg-Missing-Groups") == "1", "\(stale)")
            let partial = stale.json
            let inSecondGroup = keys.count { (Int64($0) ?? 0) >> 51 == 2 }
            #expect(partial.items.count == inSecondGroup && partial["page"]["hasMoreTotalItems"].boolValue == true)
            try await restart(voters, cluster)

            let move = "groups move 1 --from \(voters[0]) --to \(outsider)"
            try await operate(move + " --no-wait", cluster, node: voters[1])
            try await restart([voters[0], outsider], cluster)
            let after = try await operate(move + " --timeout 30s", cluster, node: voters[1])[0]
            // The last step: the old node still has its files.
            try await restart([voters[0], outsider], cluster)

            #expect(after == (voters.dropFirst() + [outsider]).sorted())
            #expect(try await create(0..<8, at: cluster[voters[0]]) == keys)
            for node in 1...4 { #expect(try await instances(at: cluster[node]) == keys.sorted(), "node \(node)") }
            #expect(try await cluster.status(1)["placement"]["groups"].arrayValue?.count == 2)
            try await changePlacementTwiceAtOnce(cluster)
        }
    }

    @Test func `groups go on while another one has no quorum, be it group 0`() async throws {
        try await TestCluster.with(groups: 2, founders: 5) { cluster in
            try await restart([1, 2, 3, 4, 5], cluster)
            // Unlike the plan, this does not wait for leaders.
            let voters = try await operate("groups balance --timeout 30s", cluster, node: 1)
            let shared = try #require(voters[0].first { voters[1].contains($0) })
            let (server, victims) = (cluster[shared], voters[1].filter { $0 != shared })
            try await deploy(at: server)
            let file = try Locations.contents(Locations.example("one-task"))

            for node in victims { try await cluster[node].kill() }
            async let search = server.send(Self.search)
            try await insist(.deployment([("second.bpmn", file)]), at: server)
            let inSecondGroup: Int64 = (2 << 51) + 1
            async let command = server.send(.post("/v2/process-instances/\(inSecondGroup)/cancellation", "{}"))
            try await insist(.get("/thalweg/v1/ready"), at: server)
            for _ in 1...4 { #expect(try await Int64(server.create("one-task")).map { $0 >> 51 } == 1) }
            try await server.call(.post(Self.search.path + "?consistency=stale", "{}"))
            let refused = try await search
            #expect(refused.status == 503 && refused.text.contains("group 2 cannot be read"), "\(refused)")
            let cancellation = try await command
            #expect(cancellation.status == 503, "\(cancellation)")

            for node in victims { try await onOwnThread { try cluster[node].launch() } }
            let keys = try await create(0..<8, at: server)
            #expect(keys.contains { (Int64($0) ?? 0) >> 51 == 2 })
            let rows = try await insist(Self.search, at: server).items
            #expect(rows.count == 12 && rows.allSatisfy { $0["processDefinitionVersion"].int64Value == 2 })

            for node in victims + voters[0].filter({ $0 != shared }).prefix(1) { try await cluster[node].kill() }
            try await insist(.post("/v2/process-instances", #"{"processDefinitionId":"one-task"}"#), at: server)
            try await finishInstanceWithoutGroupZero(at: server)
            try await insist(.get("/thalweg/v1/ready"), at: server)
        }
    }

    @Test func `repeated requests and messages find their way after groups were added and drained`() async throws {
        try await TestCluster.with { cluster in
            try await cluster.start(1, 2, 3)
            try await deploy(at: cluster[1])
            let before = try await create(0..<10, at: cluster[1])
            try await cluster[1].deploy(Locations.example("message"))
            try await cluster[1].createWaiters(0..<6)
            try await cluster[1].publish(6..<12)

            try await operate("groups add --total 3 --timeout 30s", cluster, node: 2)
            var after: [String] = []
            _ = try await eventually("instances in all groups", within: Self.patience) {
                after += try await create(10 + after.count..<11 + after.count, at: cluster[3])
                return Set(after.map { (Int64($0) ?? 0) >> 51 }) == [1, 2, 3] ? true : nil
            }
            try await operate("groups drain 3 --no-wait", cluster, node: 1)
            try await cluster[2].publish(0..<6)
            try await cluster[3].createWaiters(6..<12)
            try await restart([1, 2, 3], cluster)
            try await operate("groups balance --timeout 30s", cluster, node: 2)

            #expect(try await create(0..<10 + after.count, at: cluster[2]) == before + after)
            let total = try await insist(Self.search, at: cluster[1])["page"]["totalItems"].int64Value
            #expect(total == Int64(22 + after.count))
            try await cluster[1].finishAll()
            try await operate("groups drain 3 --timeout 30s", cluster, node: 1)
            let placement = try await insist(.get("/thalweg/v1/cluster/placement"), at: cluster[1])
            let groups = placement["groups"].arrayValue ?? []
            #expect(groups.map { $0["slots"].int64Value } == [8_192, 8_192, 0])
            #expect(groups.last?.text("state") == "retired" && placement["slotsToMove"].int64Value == 0)
            let metrics = try await cluster[1].send(.get("/metrics")).text
            for sample in [
                #"group_slots{group="2"} 8192"#, #"group_slots{group="3"} 0"#, #"slot_move_phase{group="1"} 0"#,
                "placement_slots_to_move 0", "placement_replicas_to_move 0",
            ] {
                #expect(metrics.contains("\nthalweg_\(sample)\n"), "\(sample)")
            }
        }
    }

    @Test func `a server starts with more than eight groups`() async throws {
        try await TestServer.with { server in
            try await server.start(["--groups", "9"])

            #expect(try await server.call(.get("/thalweg/v1/cluster/placement"))["groups"].arrayValue?.count == 9)
        }
    }

    @Test(.long, arguments: ["add-groups-under-load", "grow-3-to-5", "lose-node-of-5", "drain-node", "shrink-5-to-3"])
    func `a drill in which replicas or slots move passes in its short form`(name: String) async throws {
        let (result, _) = try await ShortDrill.perform(named: name)

        #expect(result.ending == .exited(0), "\(result)")
    }
}
