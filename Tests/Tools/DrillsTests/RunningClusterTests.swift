import JSON
import ProcessKit
import Testing

@testable import Drills

@Suite struct RunningClusterTests {
    private func problems(status: String = "{}", node: String = #"{"state":"up"}"#, alarm: String = "{}") throws
        -> [String]
    {
        let parts = try [status, node, alarm].map { try JSONParser.parse(Array($0.utf8)) }
        return Fitness.problems(statuses: [parts[0]], nodes: [parts[1]], alarms: [parts[2]], placement: .null)
    }

    @Test(arguments: [([409, 200], 600.0, 200), ([504], 600, 504), ([409, 409], 0, 409)])
    func `a fault is requested again only after a refusal`(statuses: [Int], seconds: Double, last: Int) {
        var remaining = statuses

        let reply = Rehearsal.repeatingRefusals(seconds: seconds) { HTTPReply(status: remaining.removeFirst()) }

        #expect(reply.status == last)
        #expect(remaining.isEmpty)
    }

    @Test func `a held, lagging or absent node makes a cluster unfit`() throws {
        #expect(try self.problems().isEmpty)
        #expect(try self.problems(status: #"{"nodeId":2,"hold":{"reason":"restored"}}"#) == ["node 2: restored"])
        #expect(try self.problems(status: #"{"nodeId":2,"lagReason":"behind"}"#) == ["node 2: behind"])
        #expect(try self.problems(node: #"{"nodeId":3,"state":"silent"}"#) == ["node 3 is silent"])
    }

    @Test(arguments: [
        ("disk-space", "critical", true, 1), ("replica-lag", "warning", true, 1), ("node-down", "critical", false, 0),
        ("process", "critical", true, 0), ("drill-failed", "warning", true, 0),
    ])
    func `only present alarms about nodes make it unfit`(kind: String, severity: String, isPresent: Bool, count: Int)
        throws
    {
        let alarm = #"{"kind":"\#(kind)","severity":"\#(severity)","present":\#(isPresent)}"#
        #expect(try self.problems(alarm: alarm).count == count)
    }

    @Test func `the models of a running cluster have no name that another could share`() {
        let names = LoadNames(run: "a1")
        for model in LoadModel.allCases.map(LoadModels.xml) + [LoadModels.registerXML, LoadModels.ballastXML] {
            let own = names.model(model)
            #expect(names.allProcesses.contains { own.contains("<bpmn:process id=\"\($0)\"") })
            #expect(!own.contains("\"drill-"))
            #expect(LoadNames.plain.model(model) == model)
        }
    }

    @Test(arguments: BuiltInScenarios.names) func `a built-in scenario suits both kinds of cluster`(name: String) throws
    {
        try RunningCluster.checkKinds(of: ScenarioReader.read(path: name).scenario)
    }

    @Test func `under other traffic the members' own comparison counts, once it covers the load`() {
        func node(digestAt entry: Int64, confirmed: Int64?) -> NodeView {
            var group = NodeView.Group(group: 1, role: .follower, term: 1, appliedIndex: 10, digest: "\(entry)")
            group.digestIndex = entry
            group.confirmedIndex = confirmed
            return NodeView(nodeID: 1, groups: [group], isReachable: true)
        }
        var comparison = DigestComparison(hasOtherTraffic: true)

        let verdicts = [9, nil, 11].map {
            comparison.update(at: [node(digestAt: 12, confirmed: 11), node(digestAt: 13, confirmed: $0)])
        }

        #expect(verdicts == [false, false, true])
    }
}
