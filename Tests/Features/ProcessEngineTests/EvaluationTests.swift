import ProcessEngine
import StateStore
import Testing

/// What viewers ask: values of expressions, and the flows that were taken.
@Suite struct EvaluationTests {
    private func value(of answer: Answer?) -> String? {
        answer?.as(Answer.Evaluation.self).map { String(decoding: $0.value, as: UTF8.self) }
    }

    @Test func `an expression sees the variables of a scope, and those that come with it`() throws {
        try scenario("sub-process") { engine in
            let instance = try engine.start("sub-process", ["x": "1", "y": "2"])
            let inner = try engine.element("inner", in: instance).key
            let more = engine.document(["y": "10"])
            func evaluate(_ text: String, _ scope: Key? = nil, _ variables: VariableDocument = .init()) throws
                -> String?
            {
                value(of: try engine.send(.evaluateExpression(.init(text, scope: scope, variables: variables))))
            }

            #expect(try evaluate("= x + y", instance) == "3")
            #expect(try evaluate("=x + y", inner, more) == "11")
            #expect(try evaluate("=local", inner) == "1")
            #expect(try evaluate("=local", instance) == "null")
            #expect(try evaluate("=[y, x]", nil, more) == "[10,null]")
            #expect(try evaluate("x + y") == "\"x + y\"")
            #expect(try engine.refusal(of: .evaluateExpression(.init("=1 +"))).code == .invalidArgument)
            #expect(try engine.refusal(of: .evaluateExpression(.init("=1", scope: Key(1)))).code == .notFound)
        }
    }

    @Test func `an expression that takes too long is stopped`() throws {
        var limits = EngineLimits()
        limits.expressionSteps = 1_000
        try scenario("service-task", limits: limits) { engine in
            let refusal = try engine.refusal(of: .evaluateExpression(.init("=for i in 1..100000 return i")))
            #expect(refusal.code == .invalidArgument)
        }
    }

    @Test func `each element says by which flows it left`() throws {
        try scenario("parallel") { engine in
            let instance = try engine.start("parallel")
            try engine.work("a")
            let layout = try #require(try engine.state.processLayout(engine.latest("parallel")))

            let flows = try engine.elements(instance).map { element in
                element.takenFlows.text.split(separator: ",").compactMap { Int($0) }.map { layout.flowIDs[$0] }
            }

            #expect(flows == [["start.split"], ["split.a", "split.b"], ["a.join"], []])
        }
    }
}
