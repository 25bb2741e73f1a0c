import BPMNModel
import BPMNParsing
import Testing

/// Markers of activities that are done more than once.
@Suite struct LoopMarkerTests {
    private static func task(
        _ settings: String,
        inside: String = "",
        _ attributes: String = "",
        tag: String = "task"
    ) -> String {
        let extensions = settings.isEmpty ? "" : "<zeebe:loopCharacteristics \(settings)/>"
        return "<bpmn:\(tag) id=\"x\"><bpmn:multiInstanceLoopCharacteristics \(attributes)><bpmn:extensionElements>"
            + "\(extensions)</bpmn:extensionElements>\(inside)</bpmn:multiInstanceLoopCharacteristics></bpmn:\(tag)>"
    }

    private static func loop(_ body: String) throws -> LoopDefinition? {
        let model = try TestModels.parse(body)
        return model.elements[try #require(model.index(of: "x"))].loop
    }

    @Test func `a loop goes through a collection`() throws {
        let settings =
            "inputCollection=\"=items\" inputElement=\"item\" outputCollection=\"results\" outputElement=\"= a.b \""
        let condition = "<bpmn:completionCondition>\n =done\n</bpmn:completionCondition>"

        let loop = try Self.loop(Self.task(settings, inside: condition, "isSequential=\"true\""))

        #expect(
            loop
                == LoopDefinition(
                    .collection(.feel("items")),
                    isSequential: true,
                    inputElement: "item",
                    output: LoopOutput(collection: "results", element: .feel(" a.b "), variable: "a"),
                    completionCondition: .feel("done")
                )
        )
    }

    @Test(arguments: [("3", ModelExpression.literal("3")), ("=n + 1", .feel("n + 1"))])
    func `a loop goes by a number`(text: String, expected: ModelExpression) throws {
        let body = Self.task("", inside: "<bpmn:loopCardinality>\(text)</bpmn:loopCardinality>")

        #expect(try Self.loop(body) == LoopDefinition(.cardinality(expected)))
    }

    @Test func `only a plain variable of the results is one of each instance`() throws {
        let settings = "inputCollection=\"=items\" outputCollection=\"results\" outputElement=\"=a + 1\""

        #expect(try Self.loop(Self.task(settings))?.output?.variable == nil)
    }

    private static func repeated(_ attributes: String, _ condition: String = "") -> String {
        let inside = condition.isEmpty ? "" : "<bpmn:loopCondition>\(condition)</bpmn:loopCondition>"
        return "<bpmn:task id=\"x\"><bpmn:standardLoopCharacteristics \(attributes)>\(inside)"
            + "</bpmn:standardLoopCharacteristics></bpmn:task>"
    }

    @Test func `a standard loop has a condition, a maximum, or both`() throws {
        #expect(
            try Self.loop(Self.repeated("testBefore=\"true\" loopMaximum=\"5\"", "=more"))
                == LoopDefinition(.condition(.feel("more"), isTestedBefore: true, maximum: 5), isSequential: true)
        )
        #expect(
            try Self.loop(Self.repeated("loopMaximum=\"2\""))
                == LoopDefinition(.condition(nil, isTestedBefore: false, maximum: 2), isSequential: true)
        )
    }

    private static let faults: [(String, ValidationRule)] = [
        (task(""), .loopInput), (task("inputCollection=\"\""), .loopInput),
        (task("inputCollection=\"items\""), .loopInput), (task("inputCollection=\"=(\""), .feelSyntax),
        (task("inputCollection=\"=i\"", inside: "<bpmn:loopCardinality>3</bpmn:loopCardinality>"), .loopInput),
        (task("", inside: "<bpmn:loopCardinality>many</bpmn:loopCardinality>"), .loopInput),
        (task("", inside: "<bpmn:loopCardinality>-1</bpmn:loopCardinality>"), .loopInput),
        (task("inputCollection=\"=i\" inputElement=\"a b\""), .loopInput),
        (task("inputCollection=\"=i\" outputCollection=\"o\""), .loopOutput),
        (task("inputCollection=\"=i\" outputElement=\"=o\""), .loopOutput),
        (task("inputCollection=\"=i\" outputCollection=\"o\" outputElement=\"o\""), .loopOutput),
        (task("inputCollection=\"=i\" outputCollection=\"o.p\" outputElement=\"=o\""), .loopOutput),
        (
            task("inputCollection=\"=i\"", inside: "<bpmn:completionCondition>yes</bpmn:completionCondition>"),
            .loopCondition
        ), (task("inputCollection=\"=i\"", "behavior=\"None\""), .loopEvent),
        (task("inputCollection=\"=i\"", "behavior=\"Some\""), .loopEvent),
        (task("inputCollection=\"=i\"", "behavior=\"One\" oneBehaviorEventRef=\"e\""), .danglingReference),
        (task("inputCollection=\"=i\"", "behavior=\"Complex\""), .loopEvent),
        (task("inputCollection=\"=i\"", tag: "parallelGateway"), .loopMarker),
        (
            "<bpmn:task id=\"x\"><bpmn:standardLoopCharacteristics/><bpmn:multiInstanceLoopCharacteristics/></bpmn:task>",
            .loopMarker
        ), (repeated(""), .loopCondition), (repeated("loopMaximum=\"0\""), .loopCondition),
        (repeated("loopMaximum=\"x\"", "=true"), .loopCondition), (repeated("", "true"), .loopCondition),
        (repeated("testBefore=\"no\"", "=true"), .invalidBoolean),
    ]

    @Test(arguments: faults.indices) func `a fault of a marker is found once`(index: Int) {
        let (body, rule) = Self.faults[index]
        let text = TestModels.process("<bpmn:startEvent id=\"s\"/>\n" + body)

        let found = findings(for: Array(text.utf8))

        #expect(found.map(\.rule) == [rule], "\(found.map(\.description))")
        #expect(found.first?.elementID == "x")
        #expect(found.allSatisfy { $0.message.hasSuffix(".") })
    }
}
