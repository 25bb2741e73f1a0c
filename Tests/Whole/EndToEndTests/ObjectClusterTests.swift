import Foundation
import JSON
import ProcessKit
import Testing
import Tiers

/// The chunks of objects among several nodes.
@Suite(.timeLimit(.minutes(10))) struct ObjectClusterTests {
    private static let first = blobContent(bytes: 4 << 20 + 1, seed: 1)
    private static let second = blobContent(bytes: 100_000, seed: 2)

    private static func start(_ cluster: TestCluster, _ nodes: Int..., options: [String] = []) async throws {
        for node in nodes { try await onOwnThread { try cluster[node].launch(options) } }
    }

    @Test func `a majority has what was acknowledged, and what a node lacks or has damaged is replaced`() async throws {
        try await TestCluster.with(spares: 1) { cluster in
            try await Self.start(cluster, 1, 2)
            try await cluster[1].put("first", Self.first)
            #expect(cluster[1].chunkFiles.count == 2 && cluster[2].chunkFiles.count == 2)

            // Only node 2 has it now.
            try await cluster[1].kill()
            try await Self.start(cluster, 3, options: TestServer.tidying)
            #expect(try await cluster[3].has("first", Self.first))
            try await cluster[3].untilChunks(2)

            // Node 2 finds it by reading, node 3 by its scan.
            for (node, place) in [(2, 0), (3, 1)] {
                let file = cluster[node].chunkFiles[place]
                let sound = Data(try Files.read(file))
                try TestServer.flipBit(in: file)
                if node == 2 { #expect(try await cluster[2].has("first", Self.first)) }
                _ = try await eventually("a repair on node \(node)") {
                    Data(try Files.read(file)) == sound ? true : nil
                }
                try await cluster.untilLogged(node, "a chunk of an object is damaged")
            }

            // A majority has the log, but not the room for chunks.
            let blocked = "\(cluster[2].data)/objects/incoming"
            Files.removeTree(blocked)
            try Files.write([], to: blocked)
            let refusal = try await cluster[3].object("PUT", "second", Self.second)
            #expect(refusal.status == 503 && refusal.text.contains("did not reach a majority"), "\(refusal)")
            #expect(try await cluster[3].object("GET", "second").status == 404)
            try await cluster[3].untilChunks(2)

            try await Self.start(cluster, 1)
            try await cluster[3].put("second", Self.second)
            let removal = try await cluster[1].send(
                HTTPRequest(method: "DELETE", path: "/thalweg/v1/cluster/members/3")
            )
            #expect(removal.status == 409 && removal.text.contains("still fetching chunks"), "\(removal)")

            for node in 1...3 { try await cluster[node].stop() }
            let plan = ["recover", "--from", cluster[3].data, "--data", cluster[4].data, "--wait", "1", "--json"]
            let id = try JSONParser.parse(try await cluster[3].client(plan).output).text("oldClusterId")
            #expect(try await run([Locations.binary] + plan + ["--confirm", id]).isSuccess)
            try await cluster[4].start()
            #expect(try await cluster[4].has("first", Self.first))
        }
    }

    @Test(.long)
    func `a node that joins gets the chunks, one without them serves them, and a lost one is replaced`()
        async throws
    {
        try await TestCluster.with(groups: 2, spares: 1) { cluster in
            try await Self.start(cluster, 1, 2, 3, options: TestServer.tidying)
            try await cluster[1].put("first", Self.first)
            try await cluster.untilHealthy(1)
            try await cluster.issue(4)
            try await cluster[1].report([
                "cluster", "join", "--voter", "--data", cluster[4].data, "--certs", "\(cluster.folder)/certs4",
                "--address", "127.0.0.1:\(try ReservedPort.next())",
            ])
            try await Self.start(cluster, 4, options: TestServer.tidying)
            let placement = "/thalweg/v1/cluster/placement"
            _ = try await eventually("the vote of node 4") {
                let members = try await cluster[1].call(.get("/thalweg/v1/cluster/members")).items
                return members.count == 4 && members[3]["votesIn"].arrayValue?.isEmpty == false ? true : nil
            }
            try await cluster[1].insist(.post("\(placement)/drain", #"{"nodeId":1,"isDraining":true}"#))

            try await cluster[4].untilChunks(2)
            try await cluster[1].untilChunks(0)
            #expect(try await cluster[1].has("first", Self.first))
            try await cluster[1].put("second", Self.second)
            for node in 2...4 { try await cluster[node].untilChunks(3) }
            try await cluster[1].untilChunks(0)

            try await cluster[1].insist(.post("\(placement)/pause", #"{"isPaused":true}"#))
            try await cluster[1].insist(.post("\(placement)/drain", #"{"nodeId":1,"isDraining":false}"#))
            try await cluster[1].insist(.post("\(placement)/balance", #"{"replaceAfterMilliseconds":10000}"#))
            try await cluster[3].burnDown()
            try await cluster[1].insist(.post("\(placement)/pause", #"{"isPaused":false}"#))
            try await cluster[1].untilChunks(3)
        }
    }
}
