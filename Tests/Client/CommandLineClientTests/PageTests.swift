import JSON
import Testing

@testable import ClusterAdminFeature
@testable import CommandLineClient
@testable import ProcessesFeature

@Suite struct ElementTreeTests {
    private func items(_ keys: [String]) throws -> [JSONValue] {
        try keys.map { key in
            let text = #"{"elementInstanceKey":"\#(key)","elementId":"e\#(key)","type":"TASK","state":"ACTIVE"}"#
            return try JSONText.parse(Array(text.utf8))
        }
    }

    private func shape(_ keys: [String], _ parents: [String: String]) throws -> [String] {
        ElementTree(items: try self.items(keys), parents: parents).lines.map {
            "\($0.depth):\($0.item.text("elementInstanceKey"))"
        }
    }

    @Test func `each scope is followed by its content`() throws {
        #expect(
            try self.shape(["1", "2", "3", "4", "5"], ["3": "2", "5": "3", "4": "2"])
                == ["0:1", "0:2", "1:3", "2:5", "1:4"]
        )
    }

    @Test func `unknown scopes, scopes of themselves and rings lose nothing`() throws {
        #expect(try self.shape(["1", "2"], ["1": "99", "2": "2"]) == ["0:1", "0:2"])
        #expect(try self.shape(["1", "2", "3"], ["1": "2", "2": "1"]) == ["0:3", "0:1", "0:2"])
    }

    @Test func `a deep tree is shown without recursion and with bounded indentation`() throws {
        let keys = (0..<5_000).map { String($0) }
        var parents: [String: String] = [:]
        for index in 1..<5_000 { parents[String(index)] = String(index - 1) }

        let tree = ElementTree(items: try self.items(keys), parents: parents)

        #expect(tree.lines.count == 5_000)
        #expect(tree.lines.last?.depth == ElementTree.depthLimit)
    }

    @Test func `the page of an instance shows what there is`() throws {
        func page(_ items: String, total: Int) throws -> SearchPage {
            try SearchPage(try JSONText.parse(Array(#"{"items":[\#(items)],"page":{"totalItems":\#(total)}}"#.utf8)))
        }
        let instance = """
            {"processInstanceKey":"225","processDefinitionId":"order","processDefinitionVersion":2,"state":"ACTIVE",
            "hasIncident":true,"startDate":"2026-03-01T12:00:00Z","endDate":null}
            """
        let details = InstanceDetails(
            instance: try JSONText.parse(Array(instance.utf8)),
            elements: try page(
                #"{"elementInstanceKey":"226","elementId":"Box","type":"SUB_PROCESS","state":"ACTIVE"},"#
                    + #"{"elementInstanceKey":"227","elementId":"Pay","type":"SERVICE_TASK","state":"ACTIVE","#
                    + #""hasIncident":true}"#,
                total: 2
            ),
            parents: ["227": "226"],
            variables: try page(#"{"name":"a","scopeKey":"225","value":"1","isTruncated":false}"#, total: 3),
            incidents: try page("", total: 0),
            jobs: try page("", total: 0),
            userTasks: try page("", total: 0)
        )

        #expect(
            details.lines(width: nil, style: .plain) == [
                "Process instance  225",
                "State             ACTIVE, with incident",
                "Process           order, version 2",
                "Started           2026-03-01 12:00:00Z",
                "",
                "Elements",
                "  ELEMENT  TYPE          STATE     KEY  STARTED  ENDED",
                "  Box      SUB_PROCESS   ACTIVE    226",
                "    Pay    SERVICE_TASK  ACTIVE !  227",
                "",
                "Variables",
                "  NAME  SCOPE  VALUE",
                "  a     225    1",
                "  and 2 more (see --limit)",
            ]
        )
    }
}

@Suite struct InstanceWaitsTests {
    private func items(_ text: String) throws -> [JSONValue] {
        try #require(try JSONText.parse(Array("[\(text)]".utf8)).arrayValue)
    }

    @Test func `each element says what it waits for`() throws {
        let waits = InstanceWaits(
            messages: try self.items(#"{"elementId":"paid","messageName":"payment","correlationKey":"o-1"}"#),
            signals: try self.items(#"{"elementId":"stop","signalName":"halt"}"#),
            timers: try self.items(#"{"elementId":"late","dueAt":"2026-03-01T12:00:00Z"}"#),
            conditions: try self.items(#"{"elementId":"ready","condition":"=stock > 3"}"#),
            calls: try self.items(
                #"{"processInstanceKey":"9","processDefinitionId":"ship","parentElementInstanceKey":"3","#
                    + #""state":"ACTIVE","hasIncident":true},{"state":"COMPLETED"}"#
            )
        )
        let table = waits.table(
            jobs: try self.items(
                #"{"elementId":"pay","type":"charge","state":"CREATED","retries":3},{"state":"COMPLETED"}"#
            ),
            userTasks: try self.items(#"{"elementId":"check","state":"CREATED","assignee":"ada"}"#),
            elements: try self.items(#"{"elementInstanceKey":"3","elementId":"call"}"#)
        )

        #expect(
            table.rows == [
                ["paid", "message payment, key o-1"], ["stop", "signal halt"], ["late", "time 2026-03-01 12:00:00Z"],
                ["ready", "condition =stock > 3"], ["pay", "job charge, no worker has it, 3 retries"],
                ["check", "user task, assigned to ada"],
                ["call", "process instance 9 of ship, with incident"],
            ]
        )
    }

    @Test func `the way taken is the order in which elements were entered`() throws {
        let elements = try self.items(
            #"{"elementId":"a","state":"COMPLETED"},{"elementId":"b","state":"TERMINATED"},"#
                + #"{"elementId":"c","state":"ACTIVE"}"#
        )

        #expect(InstanceWaits.way(elements) == "a → b (ended early) → c")
        #expect(InstanceWaits.way(Array(elements.suffix(1))) == nil)
    }
}

@Suite struct ClusterStatusTests {
    private func node(_ id: Int, _ partitions: String) -> String {
        """
        {"nodeId":\(id),"brokerId":"\(id)","host":"10.0.0.\(id)","port":26501,"version":"1.0.0","partitions":[\(partitions)]}
        """
    }

    private func partition(_ id: Int, _ role: String, _ health: String = "healthy") -> String {
        #"{"partitionId":\#(id),"role":"\#(role)","health":"\#(health)","state":"active"}"#
    }

    private func status(
        _ nodes: [String],
        verdict: ServerVerdict = .init(word: .healthy),
        size: Int = 3,
        partitions: Int = 1,
        incidents: Int? = 0
    ) throws -> ClusterStatus {
        let text = """
            {"brokers":[\(nodes.joined(separator: ","))],"clusterSize":\(size),"partitionsCount":\(partitions),
            "replicationFactor":3,"gatewayVersion":"1.0.0"}
            """
        return ClusterStatus(
            address: "http://h:1",
            verdict: verdict,
            topology: try JSONText.parse(Array(text.utf8)),
            counts: [
                .init(title: "Active instances", name: "activeInstances", value: 12_345, hint: "h", isTrouble: false),
                .init(title: "Open incidents", name: "openIncidents", value: incidents, hint: "see", isTrouble: true),
            ]
        )
    }

    @Test func `the page has the verdict, the nodes and the numbers`() throws {
        let status = try self.status([
            self.node(0, self.partition(1, "leader")), self.node(1, self.partition(1, "follower")),
            self.node(2, self.partition(1, "follower")),
        ])

        #expect(
            status.lines(width: nil, style: .plain) == [
                "HEALTHY  http://h:1, API of Camunda 1.0.0",
                "",
                "NODE  ADDRESS         VERSION  GROUP  ROLE      HEALTH   STATE",
                "0     10.0.0.0:26501  1.0.0        1  leader    healthy  active",
                "1     10.0.0.1:26501  1.0.0        1  follower  healthy  active",
                "2     10.0.0.2:26501  1.0.0        1  follower  healthy  active",
                "",
                "Active instances  12,345",
                "Open incidents         0",
            ]
        )
    }

    @Test func `trouble points to the command that shows more, an unknown number says so`() throws {
        let node = self.node(0, self.partition(1, "leader"))

        #expect(
            try self.status([node], size: 1, incidents: 3).lines(width: nil, style: .plain).last
                == "Open incidents         3  see"
        )
        #expect(
            try self.status([node], size: 1, incidents: nil).lines(width: nil, style: .plain).last
                == "Open incidents    unknown"
        )
    }

    @Test func `only an unhealthy cluster fails the command, a degraded one when asked`() {
        #expect(!ServerVerdict(word: .healthy).isFailure(isStrict: true))
        #expect(!ServerVerdict(word: .degraded).isFailure(isStrict: false))
        #expect(ServerVerdict(word: .degraded).isFailure(isStrict: true))
        #expect(ServerVerdict(word: .unhealthy).isFailure(isStrict: false))
    }

    @Test func `the document holds verdict, findings and numbers`() throws {
        let verdict = ServerVerdict(word: .unhealthy, findings: ["why"])
        let document = try self.status([], verdict: verdict, size: 0, partitions: 0, incidents: nil).document

        #expect(document.text("verdict") == "unhealthy" && document.member("findings") == .array([.string("why")]))
        #expect(document.member("counts")?.member("activeInstances")?.integerValue == 12_345)
        #expect(document.member("counts")?.objectValue?["openIncidents"] == .null)
    }
}
