import BPMNModel
import BPMNParsing
import Testing

@Suite struct AdHocModelTests {
    private static func subProcess(_ settings: String, _ inside: String, _ attributes: String = "") -> String {
        TestModels.extended("adHocSubProcess", "id=\"x\" \(attributes)", "<zeebe:adHoc \(settings)/>", inside)
    }

    @Test func `an ad-hoc sub-process says what begins, what it collects and when it ends`() throws {
        let settings = "activeElementsCollection=\"=ids\" outputCollection=\"results\" outputElement=\"=result\""
        let inside = "<bpmn:task id=\"t\"/><bpmn:completionCondition>=done</bpmn:completionCondition>"

        let model = try TestModels.parse(Self.subProcess(settings, inside, "cancelRemainingInstances=\"false\""))

        #expect(
            model.elements[try #require(model.index(of: "x"))].adHoc
                == AdHocDefinition(
                    activeElements: .feel("ids"),
                    output: LoopOutput(collection: "results", element: .feel("result"), variable: "result"),
                    completionCondition: .feel("done"),
                    cancelsRemaining: false
                )
        )
    }

    private static let faults: [(String, ValidationRule, String)] = [
        (subProcess("activeElementsCollection=\"ids\"", "<bpmn:task id=\"t\"/>"), .adHocElements, "x"),
        (subProcess("", "<bpmn:task id=\"t\"/>", "ordering=\"Random\""), .adHocElements, "x"),
        (subProcess("", "<bpmn:parallelGateway id=\"t\"/>"), .adHocElements, "x"),
        (subProcess("", "<bpmn:task id=\"t\"/><bpmn:startEvent id=\"b\"/>"), .adHocElements, "b"),
        (subProcess("", "<bpmn:task id=\"t\"/><bpmn:endEvent id=\"b\"/>"), .adHocElements, "b"),
        (
            TestModels.extended(
                "adHocSubProcess",
                "id=\"x\"",
                TestModels.job + "<zeebe:adHoc activeElementsCollection=\"=ids\"/>",
                "<bpmn:task id=\"t\"/>"
            ), .adHocElements, "x"
        ),
        (subProcess("outputElement=\"=x\"", "<bpmn:task id=\"t\"/>"), .loopOutput, "x"),
        (
            subProcess("", "<bpmn:task id=\"t\"/><bpmn:completionCondition>yes</bpmn:completionCondition>"),
            .loopCondition, "x"
        ),
    ]

    @Test(arguments: faults.indices) func `a fault is found once`(index: Int) {
        let (body, rule, id) = Self.faults[index]
        let text = TestModels.process("<bpmn:startEvent id=\"s\"/>\n" + body)

        let found = findings(for: Array(text.utf8))

        #expect(found.map(\.rule) == [rule], "\(found.map(\.description))")
        #expect(found.first?.elementID == id)
    }
}
