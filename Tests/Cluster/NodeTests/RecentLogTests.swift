import Gateway
import Testing

@testable import Node

@Suite struct RecentLogTests {
    @Test func `the log keeps its last lines, and begins anew for who has read an earlier process`() {
        let log = RecentLog()

        for number in 1...1_500 { log.add(Array("line \(number)".utf8), level: "info") }

        #expect(log.lines(after: 1_499) == [LogLine(number: 1_500, level: "info", text: "line 1500")])
        #expect(log.lines(after: 0).first?.text == "line 501")
        #expect(log.lines(after: 9_000).count == 1_000)
        #expect(log.lines(after: -1).count == 1_000)
    }
}
