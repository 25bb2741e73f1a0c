import Foundation
import JSON
import ProcessKit
import Testing

/// Instances in several groups: clients see one server.
@Suite(.timeLimit(.minutes(10))) struct SpreadInstancesTests {
    /// The group that gave out a key.
    private static func group(_ key: String) -> Int64 { (Int64(key) ?? 0) >> 51 }

    private static func create(_ count: Int, at server: TestServer) async throws -> Set<String> {
        var keys: Set<String> = []
        for _ in 0..<count { keys.insert(try await server.create("one-task")) }
        return keys
    }

    /// All instances, page by page.
    private static func pages(_ server: TestServer, sort: String, limit: Int) async throws -> [JSONValue] {
        var found: [JSONValue] = []
        var place = ""
        while found.count < 1_000 {
            let body = "{\"sort\":[\(sort)],\"page\":{\"limit\":\(limit)\(place)}}"
            let page = try await server.call(.post("/v2/process-instances/search", body))
            guard !page.items.isEmpty else { return found }
            found += page.items
            place = ",\"after\":\(JSONValue.quoted(page["page"].text("endCursor")))"
        }
        return found
    }

    /// Waits until the topology has one leader of each of three groups, and all replicas of node 3 are dead.
    private static func untilTopologyShowsLoss(at server: TestServer) async throws {
        _ = try await eventually("a topology that shows the loss") {
            let brokers = try await server.call(.get("/v2/topology"))["brokers"].arrayValue ?? []
            let replicas = brokers.flatMap { $0["partitions"].arrayValue ?? [] }
            let led = replicas.filter { $0.text("role") == "leader" && $0.text("health") == "healthy" }
            let groups: [Int64] = led.compactMap { $0["partitionId"].int64Value }.sorted()
            let lost = brokers.first { $0["nodeId"].int64Value == 3 }?["partitions"].arrayValue ?? []
            let dead = lost.count { $0.text("health") == "dead" }
            return groups == [1, 2, 3] && dead == 3 ? true : nil
        }
    }

    /// Whichever group the instance is in, that gets another leader while the client waits.
    private static func awaitResultOverChangeOfLeader(_ cluster: TestCluster) async throws {
        let body = #"{"processDefinitionId":"one-task","awaitCompletion":true,"requestTimeout":50000}"#
        async let awaited = cluster[1].call(.post("/v2/process-instances", body))
        let job = try await cluster[2].activateOne("work")
        for node in 1...2 {
            _ = try await eventually("the lead at node \(node)") {
                try await cluster.client(["cluster", "transfer-leader", "--to", "\(node)"], node: 1).isSuccess
                    ? true : nil
            }
        }
        try await cluster[2].complete(job, variables: #"{"b":"two"}"#)
        let result = try await awaited
        #expect(result["variables"].text("b") == "two")
    }

    @Test func `a server with three groups of instances serves them as one, also after a crash`() async throws {
        try await TestServer.with { server in
            try await server.start(["--groups", "3"])
            try await server.deploy(Locations.example("one-task"))
            let keys = try await Self.create(12, at: server)
            #expect(Set(keys.map(Self.group)) == [1, 2, 3])

            try await server.kill()
            try await server.start()

            let topology = try await server.call(.get("/v2/topology"))
            #expect(topology["partitionsCount"].int64Value == 3)
            for sort in [#"{"field":"startDate","order":"DESC"}"#, #"{"field":"startDate"}"#, ""] {
                let rows = try await Self.pages(server, sort: sort, limit: 5)
                #expect(rows.count == 12 && Set(rows.map { $0.text("processInstanceKey") }) == keys, "\(sort)")
                guard !sort.isEmpty else { continue }
                let dates = rows.map { $0.text("startDate") }
                #expect(dates == (sort.contains("DESC") ? dates.sorted(by: >) : dates.sorted()))
            }
            let page = try await server.call(.post("/v2/process-instances/search", #"{"page":{"from":7,"limit":3}}"#))
            #expect(page.items.count == 3 && page["page"]["totalItems"].int64Value == 12)
            #expect(try await server.search("process-definitions", "{}").count == 1)

            var done: Set<String> = []
            while done.count < 12 {
                let jobs = try await server.activate("work", limit: 4)
                try #require(!jobs.isEmpty && jobs.count <= 4)
                for job in jobs {
                    #expect(try await server.complete(job.text("jobKey")).isSuccess)
                    done.insert(job.text("processInstanceKey"))
                }
            }
            #expect(done == keys)
            for key in keys { #expect(try await server.instanceState(key) == "COMPLETED") }
            let metrics = try await server.send(.get("/metrics"))
            #expect(metrics.text.contains("thalweg_group_leader{group=\"3\"} 1"))
        }
    }

    @Test func `sixty-four groups run on the two threads that they were given`() async throws {
        try await TestServer.with { server in
            try await server.start(["--groups", "64", "--group-threads", "2"])
            try await server.deploy(Locations.example("one-task"))
            let keys = try await Self.create(64, at: server)
            #expect(Set(keys.map(Self.group)).count > 32)

            // The first search makes every group save, which can outlast a read's patience on a busy machine.
            let search = HTTPRequest.post("/v2/process-instances/search", #"{"page":{"limit":100}}"#)
            _ = try await eventually("all groups to confirm a read") {
                try await server.send(search).status == 503 ? nil : true
            }
            let page = try await server.call(search)
            #expect(Set(page.items.map { $0.text("processInstanceKey") }) == keys)

            let tasks = "/proc/\(try #require(server.process).identifier)/task"
            let threads = try FileManager.default.contentsOfDirectory(atPath: tasks)
            let names = Set(threads.compactMap { Files.text("\(tasks)/\($0)/comm") })
            #expect(names.contains("group-2\n") && !names.contains("group-3\n"), "\(names)")
            #expect(threads.count < 64 + 4 * ProcessInfo.processInfo.activeProcessorCount, "\(names)")
        }
    }

    @Test func `a definition is deleted from all groups, once no instance of it runs in any`() async throws {
        try await TestServer.with { server in
            try await server.start(["--groups", "3"])
            try await server.deploy(Locations.example("one-task"))
            let definition = try #require(try await server.search("process-definitions", "{}").first)
            let deletion = HTTPRequest.post("/v2/resources/\(definition.text("processDefinitionKey"))/deletion", "{}")

            for key in try await Self.create(3, at: server) {
                #expect(try await server.send(deletion).status == 409)
                #expect(try await server.send(.post("/v2/process-instances/\(key)/cancellation", "{}")).isSuccess)
            }
            #expect(try await server.send(deletion).status == 200)

            let creation = HTTPRequest.post("/v2/process-instances", #"{"processDefinitionId":"one-task"}"#)
            for _ in 1...3 { #expect(try await server.send(creation).status == 404) }
        }
    }

    @Test func `a batch operation reaches the instances of all groups, and so does the deletion of a history`()
        async throws
    {
        try await TestServer.with { server in
            try await server.start(["--groups", "3"])
            try await server.deploy(Locations.example("one-task"))
            let keys = try await Self.create(12, at: server)
            func outcome(_ key: String) async throws -> JSONValue {
                try await eventually("the end of the operation") {
                    let operation = try await server.call(.get("/v2/batch-operations/\(key)"))
                    return operation.text("state") == "COMPLETED" ? operation : nil
                }
            }

            let made = try await server.call(.post("/v2/process-instances/cancellation", #"{"filter":{}}"#))

            let key = made.text("batchOperationKey")
            let operation = try await outcome(key)
            #expect(["Total", "Completed"].map { operation["operations\($0)Count"].int64Value } == [12, 12])
            #expect(try await server.instanceKeys(#"{"state":"TERMINATED"}"#) == keys)
            #expect(try await server.search("batch-operations", "{}").count == 1)
            let items = try await server.search("batch-operation-items", "{\"batchOperationKey\":\"\(key)\"}")
            #expect(Set(items.map { $0.text("itemKey") }) == keys)

            let definition = try #require(try await server.search("process-definitions", "{}").first)
            let path = "/v2/resources/\(definition.text("processDefinitionKey"))/deletion"
            let deletion = try await server.call(.post(path, #"{"deleteHistory":true}"#))
            _ = try await outcome(deletion["batchOperation"].text("batchOperationKey"))
            _ = try await eventually("no instances") { try await server.instanceKeys().isEmpty ? true : nil }
        }
    }

    @Test func `whoever waits for jobs gets those of any group`() async throws {
        try await TestServer.with { server in
            try await server.start(["--groups", "3"])
            try await server.deploy(Locations.example("one-task"))
            for _ in 0..<6 {
                async let waiting = server.activate("work", limit: 5, waitMilliseconds: 20_000)
                let key = try await server.create("one-task")
                let jobs = try await waiting
                #expect(jobs.map { $0.text("processInstanceKey") } == [key])
                for job in jobs { try await server.complete(job.text("jobKey")) }
            }
            #expect(try await server.activate("work", waitMilliseconds: -1).isEmpty)
        }
    }

    @Test func `messages reach all groups, whose number cannot be changed by an option`() async throws {
        try await TestServer.with { server in
            try await server.start(["--groups", "2"])
            try await server.deploy(Locations.example("message"))
            var groups: Set<Int64> = []
            for number in 0..<4 {
                let key = try await server.create("message", variables: "{\"key\":\"k\(number)\"}")
                groups.insert(Self.group(key))
                let correlation = "{\"name\":\"message-arrived\",\"correlationKey\":\"k\(number)\"}"
                // The word that it waits may still be on its way.
                let taken = try await eventually("somebody who waits") {
                    let reply = try await server.send(.post("/v2/messages/correlation", correlation))
                    return reply.isSuccess ? reply.json.text("processInstanceKey") : nil
                }
                #expect(taken == key)
                #expect(try await server.instanceState(key) == "COMPLETED")
            }
            #expect(groups == [1, 2])

            try await server.stop()
            let other = try await run(server.command(["--groups", "3"]))
            #expect(other.ending != .exited(0), "\(other)")
            #expect(other.errors.contains("a number of groups of 2"), "\(other)")
        }
    }

    @Test func `three machines with three groups go on without one of them`() async throws {
        try await TestCluster.with(groups: 3) { cluster in
            try await cluster.start(1, 2, 3)
            try await cluster[2].deploy(Locations.example("one-task"))
            var keys: Set<String> = []
            for node in 1...3 { keys.formUnion(try await Self.create(3, at: cluster[node])) }
            #expect(Set(keys.map(Self.group)) == [1, 2, 3])

            try await cluster[3].kill()
            _ = try await eventually("leaders of all groups") {
                let groups = try await cluster.status(1)["status"]["groups"].arrayValue ?? []
                let leaders = groups.map { $0["leader"].int64Value ?? 3 }
                return leaders.count == 4 && !leaders.contains(3) ? true : nil
            }
            try await Self.untilTopologyShowsLoss(at: cluster[1])
            keys.formUnion(try await Self.create(6, at: cluster[1]))

            for node in 1...2 {
                let rows = try await Self.pages(cluster[node], sort: #"{"field":"startDate"}"#, limit: 4)
                #expect(Set(rows.map { $0.text("processInstanceKey") }) == keys && rows.count == 15, "node \(node)")
            }
            var done: Set<String> = []
            while done.count < keys.count {
                for job in try await cluster[2].activate("work", limit: 5) {
                    #expect(try await cluster[1].complete(job.text("jobKey")).isSuccess)
                    done.insert(job.text("processInstanceKey"))
                }
            }
            #expect(done == keys)
            try await Self.awaitResultOverChangeOfLeader(cluster)
        }
    }
}
