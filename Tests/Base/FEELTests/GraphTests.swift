import DMN
import FEEL
import Foundation
import Testing

struct GraphTests {
    private static func knowledge(_ name: String, _ body: String) -> String {
        #"<businessKnowledgeModel id="\#(name)" name="\#(name)"><encapsulatedLogic><formalParameter name="n"/>"#
            + "\(body)</encapsulatedLogic></businessKnowledgeModel>"
    }

    @Test func `each required decision is evaluated once, before those that need it`() throws {
        let model = try DecisionModel.parse(
            file(
                decision("d", literal("left + right"), requires: ["left", "right"]),
                decision("left", literal("base-rate + 1"), requires: ["base-rate"]),
                decision("right", literal("The base-rate * y"), requires: ["base-rate"]),
                decision("base-rate", literal("assert(x, x > 0)"))
            )
        )

        let result = try model.run("{x: 2, y: 10, left: 0}")
        #expect(try result.output == feel("23"))
        #expect(result.decisions.map(\.id) == ["base-rate", "left", "right", "d"])
        #expect(Set(model.decisions[0].variableNames).isSuperset(of: ["x", "y"]))

        let failed = try model.run("{x: 0}")
        #expect(failed.failure?.decisionID == "base-rate" && failed.decisions.map(\.id) == ["base-rate"])
        #expect(failed.failure?.message.hasPrefix("The decision 'd' failed in 'base-rate', which it requires.") == true)
        #expect(try model.run("{}", "other").failure?.message == "There is no decision 'other' in 'drg'.")
    }

    @Test func `a decision's name changes no expression that does not require it`() throws {
        let model = try DecisionModel.parse(file(decision("a-b", literal("a-b"))))
        #expect(try model.run("{a: 3, b: 1}", "a-b").output == feel("2"))
    }

    @Test func `a long chain of decisions evaluates`() throws {
        let chain = (1..<3_000).map { decision("d\($0)", literal("d\($0 - 1) + 1"), requires: ["d\($0 - 1)"]) }
        let model = try DecisionModel.parse(file(decision("d0", literal("0")), chain.joined()))
        #expect(try model.run("{}", "d2999").output == feel("2999"))
    }

    @Test func `functions may call themselves, and hide built-in ones`() throws {
        let model = try DecisionModel.parse(
            file(
                Self.knowledge("factorial", literal("if n = 0 then one else n * factorial(n - 1)")),
                Self.knowledge("abs", literal("-n")),
                decision("d", literal("abs(factorial(12))"), calls: ["factorial", "abs"])
            )
        )
        #expect(try model.run("{one: 1}").output == feel("-479001600"))
    }

    @Test(arguments: [
        (literal("f(n + 1)"), "levels deep"), (table(inputs: ["n"], [["f(?) = 1", "1"]]), "levels deep"),
        (table(inputs: ["n"], [["-", "f(n)"]]), "levels deep"),
        (
            "<context><contextEntry><invocation>\(literal("f"))<binding><parameter name=\"n\"/></binding></invocation></contextEntry></context>",
            "levels deep"
        ),
        (literal("if n = 0 then 0 else sum(for i in 1..60 return f(n - 1))"), "steps"),
    ])
    func `runaway recursion meets a limit, on a small stack`(body: String, limit: String) async throws {
        let source = file(Self.knowledge("f", body), decision("d", literal("f(5)"), calls: ["f"]))
        let message = await Self.onSmallStack { try DecisionModel.parse(source).run().failure?.message }
        #expect(message?.contains(limit) == true, "\(message ?? "no failure")")
    }

    @Test func `the longest chain of functions fits a small stack`() async throws {
        let chain = (1...1_000).map { Self.knowledge("f\($0)", literal("if n then n else f\($0 - 1)(n)")) }.enumerated()
            .map {
                $1.replacing(
                    "<enc",
                    with: $0 == 0
                        ? "<enc"
                        : ##"<knowledgeRequirement><requiredKnowledge href="#f\##($0)"/></knowledgeRequirement><enc"##
                )
            }
        let source = file(chain.joined(), decision("d", literal("f1000"), calls: ["f1000"]))
        #expect(await Self.onSmallStack { try DecisionModel.parse(source).run().output.typeName } == "function")
        #expect(throws: DMNError.self) { try DecisionModel.parse(file(chain.joined(), Self.knowledge("g", ""))) }
    }

    /// Half the smallest stack on which a node or a runner evaluates decisions.
    private static func onSmallStack(_ work: @escaping @Sendable () throws -> String?) async -> String? {
        await withCheckedContinuation { continuation in
            let thread = Thread { continuation.resume(returning: try? work()) }
            thread.stackSize = 2 << 20
            thread.start()
        }
    }

    @Test func `item definitions convert text, and enforce allowed values`() throws {
        let order = """
            <itemDefinition name="order"><itemComponent name="due"><typeRef>date</typeRef></itemComponent>
            <itemComponent name="size"><typeRef>number</typeRef><allowedValues><text>[1..9]</text></allowedValues>
            </itemComponent></itemDefinition>
            """
        let model = try DecisionModel.parse(
            file(order, decision("d", #"<variable name="d" typeRef="order"/>"# + literal("x")))
        )

        #expect(try model.run(#"{x: {due: "2026-02-03"}}"#).output == feel(#"{due: date("2026-02-03")}"#))
        #expect(try model.run("{x: {size: 10}}").failure?.message.contains("must be of type 'order'") == true)
    }

    @Test func `imports are found by namespace`() throws {
        let rates = file(Self.knowledge("double", literal("2 * n")), name: "b.dmn", attributes: #"namespace="urn:b""#)
        let main = file(
            #"<import name="rates" namespace="urn:b"/>"#,
            #"<decision id="d"><knowledgeRequirement><requiredKnowledge href="urn:b#double"/></knowledgeRequirement>"#,
            literal("rates.double(x)") + "</decision>"
        )
        let model = try DecisionModel.parse(main, others: [main, rates])

        #expect(try model.run("{x: 4}").output == feel("8"))
        #expect(model.importedResourceNames == ["b.dmn"] && model.decisions[0].variableNames == ["x"])
        #expect(throws: DMNError.self) { try DecisionModel.parse(main) }
    }
}
