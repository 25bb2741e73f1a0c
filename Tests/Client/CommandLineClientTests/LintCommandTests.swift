import JSON
import Testing

@testable import CommandLineClient
@testable import ProcessesFeature

@Suite struct LintCommandTests {
    private let model = """
        <definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
          <process id="p" isExecutable="true">
            <startEvent id="start"/>
            <serviceTask id="pay"/>
            <sequenceFlow id="f" sourceRef="start" targetRef="pay"/>
          </process>
        </definitions>
        """

    @Test func `each finding is a line with file, line, element and reason`() throws {
        let lines = LintCommand.lines(for: Array(self.model.utf8), of: "a/order.bpmn", isJSON: false)

        #expect(!lines.isEmpty)
        #expect(lines.contains { $0.hasPrefix("a/order.bpmn:4: pay: The service task has no ") })
        #expect(lines.allSatisfy { !$0.contains("\n") })
    }

    @Test func `programs get the rule as well`() throws {
        let lines = LintCommand.lines(for: Array(self.model.utf8), of: "order.bpmn", isJSON: true)

        let finding = try JSONParser.parse(Array(try #require(lines.first).utf8))
        #expect(finding.text("file") == "order.bpmn" && finding.text("elementId") == "pay")
        #expect(finding.member("line")?.integerValue == 4 && !finding.text("rule").isEmpty)
    }

    @Test func `a model without faults has no lines, and a file without elements has a dash`() throws {
        let sound = self.model.replacing("<serviceTask", with: "<task")
        #expect(LintCommand.lines(for: Array(sound.utf8), of: "a", isJSON: false).isEmpty)
        #expect(LintCommand.lines(for: Array("no".utf8), of: "a", isJSON: false).first?.hasPrefix("a:1: -: ") == true)
    }
}
