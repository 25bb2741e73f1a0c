import CommandParsing
import JSON
import SetupFeature
import Synchronization
import Testing

@testable import ClusterAdminFeature
@testable import CommandLineClient

/// What a server answers for a cluster of these members: node, role, connected, lag.
private func membersBody(_ members: [(Int, String, Bool, Int?)]) -> String {
    let items = members.map { node, role, isConnected, lag in
        let entries = lag.map { #"[{"group":0,"entries":0},{"group":1,"entries":\#($0)}]"# } ?? "[]"
        return """
            {"nodeId":\(node),"address":"10.0.0.\(node):9301","role":"\(role)","isConnected":\(isConnected),\
            "leads":\(node == 1 ? "[0,1]" : "[]"),"lag":\(entries),\
            "clockOffsetMilliseconds":\(node == 2 ? "-3" : "null")}
            """
    }
    return #"{"items":[\#(items.joined(separator: ","))]}"#
}

private func statusBody(
    verdict: String = #""verdict":"healthy","findings":[],"#,
    cluster: String = "9f3c01d2a4b56e78",
    level: String = ""
) -> String {
    """
    {"clusterId":"\(cluster)","nodeId":2,"version":"1.0.0",\(verdict)\(level)"groups":[\
    {"group":1,"leader":1,"role":"follower","isHealthy":true,"term":4,"commitIndex":17,"appliedIndex":16,\
    "behind":1204,"leaderSilenceMilliseconds":90,"digest":"00ff","digestIndex":15}]}
    """
}

private func view(_ members: [(Int, String, Bool, Int?)], status: String = statusBody()) throws -> ClusterView {
    ClusterView(
        address: "http://h:1",
        status: try JSONText.parse(Array(status.utf8)),
        members: try JSONText.parse(Array(membersBody(members).utf8))
    )
}

@Suite struct ClusterViewTests {
    @Test func `a whole cluster is shown on a page that fits`() throws {
        let view = try view([(1, "voter", true, 0), (2, "voter", true, 1_234), (3, "voter", true, nil)])

        #expect(view.verdict?.word == .healthy)
        #expect(
            view.lines(width: 80, style: .plain) == [
                "HEALTHY  cluster 9f3c01d2a4b56e78, seen by node 2 (1.0.0)", "  survives the loss of any 1 node", "",
                "NODE  ADDRESS        ROLE   CONNECTED  LEADS  BEHIND  CLOCK",
                "1     10.0.0.1:9301  voter  yes        0,1         0      -",
                "2     10.0.0.2:9301  voter  yes        -       1,234  -3 ms",
                "3     10.0.0.3:9301  voter  yes        -           -      -", "",
                "GROUP  LEADER  THIS NODE  TERM  COMMITTED  APPLIED  BEHIND  HEARD  DIGEST  AS OF",
                "    1       1  follower      4         17       16   1,204  90 ms  00ff       15",
            ]
        )
    }

    @Test(
        arguments: [
            (#""featureLevel":2,"supportedFeatureLevel":2,"heldBackBy":[],"#, "  feature level 2"),
            (
                #""featureLevel":1,"supportedFeatureLevel":2,"heldBackBy":[1,3],"#,
                "  feature level 1; 2 once these run a version that supports it: node 1, node 3"
            ),
        ]
    )
    func `while a cluster is upgraded it is well, and says who is missing`(_ fields: String, _ line: String) throws {
        let members =
            [(1, "voter", true, 0), (2, "voter", true, 0), (3, "voter", true, 0)] as [(Int, String, Bool, Int?)]
        let view = try view(members, status: statusBody(level: fields))

        #expect(view.verdict?.word == .healthy)
        #expect(view.lines(width: 80, style: .plain)[1] == line)
    }

    @Test func `a group that the node has no replica of shows nothing as applied`() throws {
        let group = #"{"group":1,"leader":3,"role":"none","term":4,"commitIndex":17,"appliedIndex":0,"behind":0}"#
        let status = #"{"groups":[\#(group)]}"#
        let view = try view([(1, "voter", true, 0)], status: status)

        let line = try #require(view.lines(width: 80, style: .plain).last)

        #expect(line.split(separator: " ").joined(separator: " ") == "1 3 none 4 17 - - - - -")
    }

    @Test func `a move is shown while it goes on, and leaves the cluster healthy`() throws {
        var view = try view([(1, "voter", true, 0), (2, "voter", true, 0), (3, "voter", true, 0)])
        let plain = view.lines(width: 80, style: .plain)

        view.placement = try JSONText.parse(Array(#"{"isSettled":true}"#.utf8))
        #expect(view.lines(width: 80, style: .plain) == plain)
        view.placement = try JSONText.parse(Array(#"{"isSettled":false,"moves":[{"group":2,"state":"moving"}]}"#.utf8))

        #expect(view.lines(width: 80, style: .plain)[1] == "  placement: moving group 2; 1 move to go")
        #expect(view.verdict?.word == .healthy && view.document.member("placement") == view.placement)
    }

    @Test(arguments: [(3, 0, 1), (3, 1, 0), (3, 2, nil), (5, 0, 2), (5, 2, 0)] as [(Int, Int, Int?)])
    func `the weakest group decides how many losses are survived`(replicas: Int, down: Int, losses: Int?) throws {
        let items = (1...5).map { node in
            let votes = (1...5).filter { (node - $0 + 5) % 5 < replicas }
            return #"{"nodeId":\#(node),"role":"voter","groups":[{"group":0,"role":"voter"}],"#
                + #""votesIn":\#(votes),"isConnected":\#(node > down)}"#
        }
        let members = try JSONText.parse(Array(#"{"items":[\#(items.joined(separator: ","))]}"#.utf8))
        var view = ClusterView(address: "http://h:1", status: .null, members: members)
        view.placement = try JSONText.parse(Array(#"{"isSettled":true,"replicationFactor":\#(replicas)}"#.utf8))

        let isAdvised = view.lossLines.contains { $0.hasSuffix("settings set survive-failures 2") }

        #expect(view.survivableLosses == losses)
        #expect(isAdvised == (replicas == 3 && losses != nil))
    }

    @Test func `a plan is not carried out while leaders are still to move`() throws {
        let waiting = Placement(document: try JSONText.parse(Array(#"{"isSettled":true,"leadersToMove":2}"#.utf8)))
        let done = Placement(document: try JSONText.parse(Array(#"{"isSettled":true,"leadersToMove":0}"#.utf8)))

        #expect(!waiting.isAtRest && waiting.progress == "2 leaders to move")
        #expect(done.isAtRest)
    }

    @Test func `the server's verdict is printed, whatever the members look like`() throws {
        let verdict = #""verdict":"unhealthy","findings":[{"text":"nothing can be committed\u001b"}],"#
        let members = (1...3).map { ($0, "voter", true, 0 as Int?) }
        let lines = try view(members, status: statusBody(verdict: verdict)).lines(width: 80, style: .plain)

        #expect(lines[0].hasPrefix("UNHEALTHY  cluster"))
        #expect(lines[1].hasPrefix("  - nothing can be committed") && !lines[1].contains("\u{1B}"))
    }

    @Test(
        arguments: [
            ([true, true, true], 3, false), ([true, true, false], 3, false), ([true, true, false], 1, true),
            ([true, false, false], 3, true), ([true, true], 2, false), ([true], 1, true),
            ([true, true, true], 9, false),
        ])
    func `a removal that would stop the cluster is objected to`(
        _ connected: [Bool],
        _ node: Int,
        _ isObjected: Bool
    ) throws {
        let members = connected.enumerated().map { ($0 + 1, "voter", $1, nil as Int?) }

        #expect((try view(members).objection(toRemoving: node) != nil) == isObjected)
    }

    @Test func `a learner may always go, and a hostile answer is harmless`() throws {
        let learner = try view([(1, "voter", true, 0), (4, "learner", false, nil)])
        #expect(learner.objection(toRemoving: 4) == nil)

        let odd = ClusterView(
            address: "",
            status: try JSONText.parse(Array(#"{"groups":[7,{}],"clusterId":3}"#.utf8)),
            members: try JSONText.parse(
                Array(#"{"items":[7,{"nodeId":"x"},{"nodeId":1,"address":"\u001b[2J","leads":["a"],"lag":[1]}]}"#.utf8)
            )
        )
        #expect(odd.members.count == 1)
        #expect(odd.lines(width: 40, style: .plain).allSatisfy { !$0.contains("\u{1B}") })
    }
}

@Suite struct ClusterCommandTests {
    private struct Root: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "cluster",
            subcommands: ClusterCommand<SetupSubcommands>.configuration.subcommands
        )
    }

    private func exitCode(_ arguments: [String]) -> Int32? {
        do {
            _ = try Root.parseAsRoot(arguments)
            return nil
        } catch {
            return ClientCommands.exitCode(for: error, of: Root.self).rawValue
        }
    }

    /// Runs a command line against a server; its exit code.
    private func run(_ arguments: [String], at server: ScriptedServer) async -> Int32 {
        do {
            let command = try Root.parseAsRoot(arguments + ["--server", server.url, "--json"])
            guard var command = command as? any AsyncParsableCommand else { return -1 }
            try await command.run()
            return 0
        } catch {
            return ClientCommands.exitCode(for: error, of: Root.self).rawValue
        }
    }

    @Test(
        arguments: [
            ["status"], ["members", "--server", "http://h:1"], ["add", "4=h:1"], ["add", "4=[::1]:1"],
            ["promote", "4"],
            ["promote", "4", "--no-wait"], ["promote", "4", "--timeout", "1h"], ["remove", "4", "--force"],
            ["transfer-leader"], ["transfer-leader", "--to", "2", "--url", "http://h:1"],
        ])
    func `right usage is accepted`(_ arguments: [String]) {
        #expect(exitCode(arguments) == nil)
    }

    @Test(
        arguments: [
            ["add"], ["add", "4"], ["add", "x=h:1"], ["add", "0=h:1"], ["add", "4=h"], ["promote"], ["promote", "x"],
            ["promote", "04"], ["promote", "4", "--timeout", "soon"], ["remove"], ["remove", "-1"],
            ["transfer-leader", "2"], ["transfer-leader", "--to", "0"], ["nonsense"],
        ])
    func `wrong usage is exit code 2`(_ arguments: [String]) {
        #expect(exitCode(arguments) == 2)
    }

    @Test(
        arguments: [
            (["add", "4=h:1"], "POST", "/thalweg/v1/cluster/members", #"{"nodeId":4,"address":"h:1"}"#),
            (["transfer-leader"], "POST", "/thalweg/v1/cluster/transfer-leadership", #"{"nodeId":null}"#),
            (["transfer-leader", "--to", "2"], "POST", "/thalweg/v1/cluster/transfer-leadership", #"{"nodeId":2}"#),
            (["choose-state", "2"], "POST", "/thalweg/v1/cluster/choose-state", #"{"nodeId":2}"#),
            (["remove", "3"], "DELETE", "/thalweg/v1/cluster/members/3", ""),
            (["promote", "4", "--no-wait"], "POST", "/thalweg/v1/cluster/members/4/promote", "{}"),
        ])
    func `a change is asked for once`(_ arguments: [String], _ method: String, _ uri: String, _ body: String)
        async throws
    {
        let members = membersBody([
            (1, "voter", true, 0), (2, "voter", true, 0), (3, "voter", true, 0), (4, "learner", true, 5),
        ])
        let script: @Sendable (SeenRequest) -> ScriptedAnswer = {
            $0.method == "GET" ? ScriptedAnswer(body: members) : .noContent
        }
        try await ScriptedServer.with(script) { server in
            #expect(await run(arguments, at: server) == 0)

            let changes = server.requests.filter { $0.method != "GET" }
            #expect(changes.map(\.method) == [method])
            #expect(changes.map(\.uri) == [uri])
            #expect(changes.map { String(decoding: $0.body, as: UTF8.self) } == [body])
        }
    }

    @Test(
        arguments: [
            (#"{"group":1,"verdict":"same","index":7}"#, 0 as Int32),
            (#"{"group":1,"verdict":"different","index":7}"#, 1),
            (#"{"group":1,"verdict":"incomparable","reason":"node 2 is away"}"#, 2),
            (#"{"group":0,"verdict":"incomparable","reason":"x"},{"group":1,"verdict":"different","index":7}"#, 1),
            (#"{"group":0,"verdict":"same","index":7},{"group":1,"verdict":"incomparable","reason":"x"}"#, 2),
        ])
    func `a comparison is awaited, and its exit code says what it came to`(_ groups: String, _ code: Int32) async throws
    {
        let asked = Counter()
        let script: @Sendable (SeenRequest) -> ScriptedAnswer = { request in
            if request.method == "GET" { asked.increment() }
            let isRunning = asked.value < 3
            let body =
                #"{"comparisonId":"5","isRunning":\#(isRunning),"group":1,"step":"x","rowsRead":9,"groups":[\#(groups)]}"#
            return ScriptedAnswer(body: body)
        }
        try await ScriptedServer.with(script) { server in
            #expect(await run(["compare", "--node", "1", "--node", "2", "--rows", "7"], at: server) == code)

            let begun = server.requests.filter { $0.method == "POST" }.map { String(decoding: $0.body, as: UTF8.self) }
            #expect(begun == [#"{"nodes":["1","2"],"rows":7,"timeoutSeconds":120}"#])
            // Asked again where the server did not answer in time.
            #expect(asked.value >= 3)
        }
    }

    @Test func `a comparison goes on while its node cannot answer`() async throws {
        let asked = Counter()
        let script: @Sendable (SeenRequest) -> ScriptedAnswer = { request in
            if request.method == "GET" {
                asked.increment()
                if asked.value == 1 { return .problem(503, "RESOURCE_EXHAUSTED", "busy") }
            }
            return ScriptedAnswer(
                body: #"{"comparisonId":"5","isRunning":\#(asked.value < 2),"group":1,"step":"x","rowsRead":9,"# + "\n"
                    + #""groups":[{"group":1,"verdict":"same","index":7}]}"#
            )
        }
        try await ScriptedServer.with(script) { server in
            #expect(await run(["compare", "--node", "1", "--node", "2"], at: server) == 0)
        }
    }

    @Test func `a server that cannot compare is told from one whose states differ`() async throws {
        try await ScriptedServer.with({ _ in .problem(409, "INVALID_STATE", "this server runs alone") }) { server in
            #expect(await run(["compare"], at: server) == 2)
        }
    }

    @Test func `rows that differ are listed with who has what`() throws {
        let text = """
            {"groups":[{"group":1,"verdict":"different","index":7,"majority":[1,3],"members":[{"nodeId":1},\
            {"nodeId":2,"matchesOwnDigest":false},{"nodeId":3},{"nodeId":4,"absence":"it is away"}],\
            "endedInstancesDiffer":true,"tables":[{"table":"variable","moreRows":1200,"unreadRanges":2,"rows":[\
            {"key":"12","missingOn":[4],"fields":[{"field":"value","values":[{"nodeId":1,"value":"4"},\
            {"nodeId":2,"value":"5\\u001b[2J"}]}]}]}]}]}
            """
        let report = ComparisonReport(try JSONText.parse(Array(text.utf8)))
        #expect(
            report.lines(style: .plain) == [
                "DIFFERENT  group 1: the states of nodes 1, 2, 3 differ at entry 7",
                "  - the rows of node 2 do not match its digest: they were changed from outside",
                "  - node 4 was left out: it is away", "  - the majority: node 1, node 3",
                "  - rows of instances that have ended differ; they are on their way to the history", "  variable 12",
                "    node 4 does not have it", "    value on node 1: 4",
                "    value on node 2: \(TerminalText.sanitized("5\u{1B}[2J"))",
                "  variable: 1,200 more rows differ; --rows shows more",
                "  variable: more rows differ in 2 parts of the table that were not read row by row",
            ]
        )
    }

    @Test func `only going from two live voters to one needs a confirmation`() throws {
        #expect(try view([(1, "voter", true, 0), (2, "voter", true, 0)]).leavesOneVoter(removing: 2))
        #expect(try !view([(1, "voter", true, 0), (2, "voter", false, 0)]).leavesOneVoter(removing: 2))
        #expect(try !view((1...3).map { ($0, "voter", true, 0) }).leavesOneVoter(removing: 2))
    }

    @Test func `a removal that would stop the cluster is not asked for unless forced`() async throws {
        let members = membersBody([(1, "voter", true, 0), (2, "voter", true, 0), (3, "voter", false, nil)])
        let script: @Sendable (SeenRequest) -> ScriptedAnswer = {
            $0.method == "GET" ? ScriptedAnswer(body: members) : .noContent
        }
        try await ScriptedServer.with(script) { server in
            #expect(await run(["remove", "2"], at: server) == 1)
            #expect(server.requests.allSatisfy { $0.method == "GET" })

            #expect(await run(["remove", "2", "--force"], at: server) == 0)
            #expect(server.requests.last?.method == "DELETE")
        }
    }

    @Test func `a promotion waits until the learner has caught up`() async throws {
        let asked = Counter()
        // Away, far behind, near; then the leader itself still wants it nearer, then not.
        let states: [(Bool, Int?)] = [(false, nil), (true, 1_000_000), (true, 12), (true, nil)]
        let script: @Sendable (SeenRequest) -> ScriptedAnswer = { request in
            if request.method == "GET" {
                asked.increment()
                let (isConnected, lag) = states[min(asked.value, states.count) - 1]
                return ScriptedAnswer(body: membersBody([(1, "voter", true, 0), (4, "learner", isConnected, lag)]))
            }
            return asked.value < 4 ? .problem(409, "NOT_CAUGHT_UP", "12 entries behind") : .noContent
        }
        try await ScriptedServer.with(script) { server in
            #expect(await run(["promote", "4"], at: server) == 0)

            #expect(server.requests.count { $0.method == "POST" } == 2)
            #expect(asked.value == 4)
        }
    }

    @Test(
        arguments: [
            (4, false, nil as Int?, 204), (4, true, 5_000, 204), (4, true, nil, 409), (5, true, 0, 204),
        ])
    func `a promotion without waiting fails at once`(_ node: Int, _ isConnected: Bool, _ lag: Int?, _ status: Int)
        async throws
    {
        let members = membersBody([(1, "voter", true, 0), (4, "learner", isConnected, lag)])
        let script: @Sendable (SeenRequest) -> ScriptedAnswer = {
            $0.method == "GET"
                ? ScriptedAnswer(body: members)
                : status == 204 ? .noContent : .problem(status, "INVALID_STATE", "no")
        }
        try await ScriptedServer.with(script) { server in
            #expect(await run(["promote", String(node), "--no-wait"], at: server) == 1)
        }
    }

    @Test func `a promotion that takes too long says so and is given up`() async throws {
        let members = membersBody([(1, "voter", true, 0), (4, "learner", false, nil)])
        try await ScriptedServer.with({ _ in ScriptedAnswer(body: members) }) { server in
            #expect(await run(["promote", "4", "--timeout", "1ms"], at: server) == 1)
            #expect(server.requests.allSatisfy { $0.method == "GET" })
        }
    }

    @Test(arguments: [(409, 1), (503, 3), (504, 4), (400, 1)])
    func `what became of a change decides the exit code`(_ status: Int, _ code: Int) async throws {
        try await ScriptedServer.with({ _ in .problem(status, "T", "why") }) { server in
            #expect(await run(["add", "4=h:1"], at: server) == code)
        }
    }

    /// Without a verdict, as from release 0.5.0, Camunda's status counts.
    @Test(arguments: [("degraded", "DOWN", 0), ("unhealthy", "HEALTHY", 1), ("", "DEGRADED", 0), ("", "DOWN", 1)])
    func `an unhealthy cluster is exit code 1`(_ verdict: String, _ plain: String, _ code: Int) async throws {
        let members = membersBody([(1, "voter", true, 0), (2, "voter", true, 0), (3, "voter", true, 0)])
        let status = statusBody(verdict: #""verdict":"\#(verdict)","status":"\#(plain)","#)
        let script: @Sendable (SeenRequest) -> ScriptedAnswer = {
            ScriptedAnswer(body: $0.uri.hasSuffix("/status") ? status : members)
        }
        try await ScriptedServer.with(script) { server in
            #expect(await run(["status"], at: server) == code)
        }
    }
}

@Suite struct ClusterJoinTests {
    private struct FormatFailure: Error {}

    /// Joins as node 4 of the given cluster; the error, and the members the folder was formatted with.
    private func join(
        _ members: [(Int, String, Bool, Int?)],
        cluster: String = "9f3c01d2a4b56e78",
        promotes: Bool = false,
        failsToFormat: Bool = false
    ) async throws -> (exitCode: Int32, formatted: [UInt64]?, posts: [String]) {
        let script: @Sendable (SeenRequest) -> ScriptedAnswer = { request in
            if request.method != "GET" { return .noContent }
            let isStatus = request.uri.hasSuffix("/status")
            return ScriptedAnswer(body: isStatus ? statusBody(cluster: cluster) : membersBody(members))
        }
        return try await ScriptedServer.with(script) { server in
            var formatted: [UInt64]?
            var exitCode: Int32 = 0
            let options = try CommonOptions.parse(["--server", server.url])
            let wish = ClusterJoin(
                node: 4,
                clusterID: "9f3c01d2a4b56e78",
                address: "10.0.0.4:9301",
                promotionTimeout: promotes ? .seconds(30) : nil
            )
            do {
                try await options.join(wish, dataFolder: "/d") { members, _, _ in
                    if failsToFormat { throw FormatFailure() }
                    formatted = members.map(\.node)
                }
            } catch let error as ExitCode {
                exitCode = error.rawValue
            }
            return (exitCode, formatted, server.requests.filter { $0.method == "POST" }.map(\.uri))
        }
    }

    @Test func `a new node is added and its folder formatted`() async throws {
        let result = try await join([(1, "voter", true, 0), (2, "voter", true, 0)])

        #expect(result.exitCode == 0)
        #expect(result.formatted == [1, 2])
        #expect(result.posts == ["/thalweg/v1/cluster/members"])
    }

    @Test func `a join that was interrupted can be repeated, and may promote`() async throws {
        let result = try await join([(1, "voter", true, 0), (4, "learner", true, 3)], promotes: true)

        #expect(result.exitCode == 0)
        #expect(result.formatted == [1, 4])
        #expect(result.posts == ["/thalweg/v1/cluster/members/4/promote"])
    }

    @Test func `another cluster is not joined`() async throws {
        let result = try await join([(1, "voter", true, 0)], cluster: "0000000000000001")

        #expect(result.exitCode == 1)
        #expect(result.formatted == nil)
        #expect(result.posts.isEmpty)
    }

    @Test func `a node id that votes already is refused`() async throws {
        let result = try await join([(1, "voter", true, 0), (4, "voter", false, nil)])

        #expect(result.exitCode == 1)
        #expect(result.formatted == nil)
        #expect(result.posts.isEmpty)
    }

    @Test func `a folder that cannot be formatted is told`() async throws {
        #expect(try await join([(1, "voter", true, 0)], failsToFormat: true).exitCode == 2)
    }
}
