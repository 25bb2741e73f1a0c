import BPMNModel
import BPMNParsing
import Testing

/// What begins instances besides start events, what stands beside the processes, and how many tokens activities take.
@Suite struct InstantiationModelTests {
    private static let message = TestModels.message("m", "arrived")
    private static let task = "<bpmn:receiveTask id=\"x\" messageRef=\"m\" instantiate=\"true\""

    private static func gateway(_ attributes: String, _ event: String = "", id: String = "x") -> String {
        "<bpmn:eventBasedGateway id=\"\(id)\" \(attributes)/>"
            + TestModels.event("intermediateCatchEvent", "id=\"y\"", "messageEventDefinition messageRef=\"m\"")
            + (event.isEmpty
                ? TestModels.event("intermediateCatchEvent", "id=\"z\"", "signalEventDefinition signalRef=\"g\"")
                : event)
            + TestModels.flow("f1", id, "y") + TestModels.flow("f2", id, "z")
    }

    private static let definitions = message + "<bpmn:signal id=\"g\" name=\"harvest\"/>"

    @Test func `a process needs no start event where something else begins it`() throws {
        let body = Self.task + "/>" + Self.gateway("instantiate=\"true\"", id: "w").replacing("\"m\"", with: "\"n\"")
        let text = TestModels.process(body, definitions: Self.definitions + TestModels.message("n", "left"))

        let model = try #require(try BPMNParser.parse(Array(text.utf8), resourceName: "test.bpmn").processes.first)

        #expect(model.instantiatingElements.map { model.elements[$0].id } == ["x", "y", "z"])
    }

    private static let faults: [(String, ValidationRule)] = [
        (task + "/>" + TestModels.flow("f", "s", "x"), .instantiation),
        (
            "<bpmn:subProcess id=\"u\"><bpmn:startEvent id=\"us\"/>\(task)/></bpmn:subProcess>", .instantiation
        ),
        (task + "><bpmn:standardLoopCharacteristics loopMaximum=\"2\"/></bpmn:receiveTask>", .instantiation),
        (gateway("eventGatewayType=\"Parallel\""), .instantiation),
        (
            gateway(
                "instantiate=\"true\"",
                TestModels.timer("intermediateCatchEvent", "id=\"z\"", "timeDuration", "PT1S"),
                id: "w"
            ).replacing("\"z\"", with: "\"x\""), .instantiation
        ),
        ("<bpmn:task id=\"x\" startQuantity=\"0\"/>", .quantity),
        ("<bpmn:task id=\"x\" completionQuantity=\"many\"/>", .quantity),
        (
            "<bpmn:startEvent id=\"x\"><bpmn:eventDefinitionRef>d</bpmn:eventDefinitionRef></bpmn:startEvent>",
            .danglingReference
        ),
        (
            TestModels.event("endEvent", "id=\"x\"", "terminateEventDefinition/><bpmn:errorEventDefinition"),
            .eventDefinitionNotAllowed
        ),
    ]

    @Test(arguments: faults.indices) func `a fault is found once`(index: Int) {
        let (body, rule) = Self.faults[index]
        let text = TestModels.process("<bpmn:startEvent id=\"s\"/>\n" + body, definitions: Self.definitions)

        let found = findings(for: Array(text.utf8))

        #expect(found.map(\.rule) == [rule], "\(found.map(\.description))")
        #expect(found.first?.elementID == "x")
        #expect(found.allSatisfy { $0.message.hasSuffix(".") })
    }

    @Test func `an event refers to a definition beside the processes`() throws {
        let body = "<bpmn:endEvent id=\"e\"><bpmn:eventDefinitionRef> t:d\n</bpmn:eventDefinitionRef></bpmn:endEvent>"

        let model = try TestModels.parse(body, definitions: "<bpmn:terminateEventDefinition id=\"d\"/>")

        #expect(model.elements[try #require(model.index(of: "e"))].event == .terminate)
    }
}
