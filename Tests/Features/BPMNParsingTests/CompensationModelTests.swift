import BPMNModel
import BPMNParsing
import Testing

/// Compensation events, their handlers, and transactions.
@Suite struct CompensationModelTests {
    private static let undo = "<bpmn:task id=\"u\" isForCompensation=\"true\"/>"
    private static let link = "<bpmn:association id=\"a\" sourceRef=\"x\" targetRef=\"u\"/>"

    private static func boundary(_ definition: String = "compensateEventDefinition") -> String {
        "<bpmn:task id=\"t\"/>" + TestModels.event("boundaryEvent", "id=\"x\" attachedToRef=\"t\"", definition)
    }

    private static func transaction(_ inside: String, _ event: String) -> String {
        "<bpmn:transaction id=\"t\"><bpmn:startEvent id=\"ts\"/>\(inside)</bpmn:transaction>\(event)"
    }

    private static func cancel(_ id: String) -> String {
        TestModels.event("boundaryEvent", "id=\"\(id)\" attachedToRef=\"t\"", "cancelEventDefinition")
    }

    @Test func `a compensation event has the handler that an association leads to`() throws {
        let thrower = TestModels.event("endEvent", "id=\"e\"", "compensateEventDefinition activityRef=\"t\"")
        let model = try TestModels.parse(Self.link + Self.boundary() + Self.undo + thrower)

        let event = model.elements[try #require(model.index(of: "x"))]
        #expect(event.event == .compensation(CompensationDefinition(handlerID: "u")))
        let end = model.elements[try #require(model.index(of: "e"))]
        #expect(end.event == .compensation(CompensationDefinition(activityID: "t")))
    }

    @Test func `a transaction is a sub-process that can be canceled`() throws {
        let end = TestModels.event("endEvent", "id=\"e\"", "cancelEventDefinition")
        let model = try TestModels.parse(Self.transaction(end, Self.cancel("c")))

        let transaction = model.elements[try #require(model.index(of: "t"))]
        #expect(transaction.kind == .subProcess && transaction.isTransaction)
    }

    private static let cancelEnd = TestModels.event("endEvent", "id=\"x\"", "cancelEventDefinition")

    private static let faults: [(String, String, ValidationRule)] = [
        ("no association", boundary() + undo, .compensationHandler),
        (
            "two handlers",
            boundary() + undo + link + "<bpmn:task id=\"v\" isForCompensation=\"true\"/>"
                + "<bpmn:association id=\"b\" sourceRef=\"x\" targetRef=\"v\"/>", .compensationHandler
        ),
        ("a handler without its marker", boundary() + link + "<bpmn:task id=\"u\"/>", .compensationHandler),
        (
            "a way out", boundary() + undo + link + "<bpmn:task id=\"v\"/>" + TestModels.flow("f", "x", "v"),
            .compensationHandler
        ),
        (
            "a handler with a flow",
            "<bpmn:task id=\"x\" isForCompensation=\"true\"/>" + TestModels.flow("f", "s", "x"),
            .compensationHandler
        ),
        (
            "a handler that is no activity", "<bpmn:parallelGateway id=\"x\" isForCompensation=\"true\"/>",
            .compensationHandler
        ),
        (
            "an activity that cannot be undone",
            "<bpmn:task id=\"t\"/>"
                + TestModels.event("endEvent", "id=\"x\"", "compensateEventDefinition activityRef=\"t\""),
            .compensationActivity
        ),
        (
            "nothing of this name",
            TestModels.event("intermediateThrowEvent", "id=\"x\"", "compensateEventDefinition activityRef=\"t\""),
            .compensationActivity
        ),
        (
            "no waiting",
            TestModels.event("endEvent", "id=\"x\"", "compensateEventDefinition waitForCompletion=\"false\""),
            .compensationWait
        ),
        (
            "an event sub-process in a process",
            "<bpmn:subProcess id=\"v\" triggeredByEvent=\"true\">"
                + TestModels.event("startEvent", "id=\"x\"", "compensateEventDefinition") + "</bpmn:subProcess>",
            .compensationHandler
        ),
        ("a cancel event outside", cancelEnd, .cancelOutsideTransaction),
        ("a cancel event on a task", boundary("cancelEventDefinition"), .cancelOutsideTransaction),
        ("a cancel event that nothing catches", transaction(cancelEnd, ""), .cancelNotCaught),
        ("a cancel event that two catch", transaction(cancelEnd, cancel("c") + cancel("d")), .cancelNotCaught),
        (
            "compensation that starts a process",
            TestModels.event("startEvent", "id=\"x\"", "compensateEventDefinition"),
            .eventDefinitionNotAllowed
        ),
    ]

    @Test(arguments: faults.map(\.0)) func `a fault is found once`(name: String) throws {
        let (_, body, rule) = try #require(Self.faults.first { $0.0 == name })
        let text = TestModels.process("<bpmn:startEvent id=\"s\"/>\n" + body)

        let found = findings(for: Array(text.utf8))

        #expect(found.map(\.rule) == [rule], "\(found.map(\.description))")
        #expect(found.first?.elementID == "x")
        #expect(found.allSatisfy { $0.message.hasSuffix(".") })
    }
}
