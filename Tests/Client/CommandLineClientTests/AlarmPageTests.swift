import JSON
import Testing

@testable import AlarmsFeature
@testable import CommandLineClient

@Suite struct AlarmPageTests {
    private func list(state: String, summary: String = "It is down.") throws -> AlarmList {
        let alarm = #"{"id":"a:b","severity":"critical","state":"\#(state)","summary":"\#(summary)"}"#
        return AlarmList(document: try JSONParser.parse(#"{"items":[\#(alarm)],"channels":["pager"]}"#))
    }

    @Test func `long texts are wrapped, and cannot steer the terminal`() throws {
        let summary = String(repeating: "word ", count: 40) + #"\u001b[2J end"#

        let lines = try list(state: "raised", summary: summary).lines(width: 80, style: .plain)

        #expect(lines.first == "CRITICAL  a:b  raised")
        #expect(lines.allSatisfy { $0.count <= 80 && !$0.contains("\u{1B}") })
        #expect(lines.contains { $0.hasSuffix(" end") })
    }

    @Test func `watching shows what is open, and then only changes of state`() throws {
        let (raised, cleared) = (try list(state: "raised"), try list(state: "cleared"))

        #expect(raised.changes(since: nil).count == 1 && cleared.changes(since: nil).isEmpty)
        #expect(try list(state: "raised", summary: "Still down.").changes(since: raised).isEmpty)
        #expect(cleared.changes(since: raised).count == 1)
    }

    @Test func `throughput is summed over nodes, and a restart does not make it negative`() throws {
        let start = ContinuousClock.now
        func page(_ counts: [Int], after seconds: Int) throws -> TopPage {
            let nodes = counts.enumerated().map { #"{"nodeId":\#($0),"groups":[{"group":1,"commands":\#($1)}]}"# }
            let document = try JSONParser.parse(#"{"items":[\#(nodes.joined(separator: ","))]}"#)
            return TopPage(nodes: document, alarms: AlarmList(document: .null), time: start + .seconds(seconds))
        }

        #expect(try page([300, 50, 0], after: 2).rates(since: page([100, 0, 9_000], after: 0)) == [1: 125])
    }
}
