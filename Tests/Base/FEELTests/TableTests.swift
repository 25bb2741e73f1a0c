import Basics
import FEEL
import JSON
import Testing

@testable import DMN

struct TableTests {
    private static let rules = [["> 0", "1"], ["> 10", "3"], ["> 20", "2"], ["> 30", "2"]]
    private static let ranked = "<output><outputValues><text>2, [3..5], 1</text></outputValues></output>"

    @Test(arguments: [
        ("FIRST", "", "1", "null"), ("PRIORITY", "", "2", "null"), ("RULE ORDER", "", "[1, 3, 2, 2]", "null"),
        ("OUTPUT ORDER", "", "[2, 2, 3, 1]", "null"), ("COLLECT", "", "[1, 3, 2, 2]", "null"),
        ("COLLECT", "SUM", "8", "null"), ("COLLECT", "MIN", "1", "null"), ("COLLECT", "MAX", "3", "null"),
        ("COLLECT", "COUNT", "4", "0"),
    ])
    func `hit policies`(policy: String, aggregation: String, all: String, none: String) throws {
        let model = try model(
            table(#"hitPolicy="\#(policy)" aggregation="\#(aggregation)""#, outputs: Self.ranked, Self.rules)
        )

        #expect(try model.run("{x: 40}").output == feel(all))
        #expect(try model.run("{x: 0}").output == feel(none))
    }

    @Test func `a violated hit policy names the rules`() throws {
        let unique = try model(table("", Self.rules)).run("{x: 25}")
        #expect(
            unique.failure?.message == "The decision 'd' failed. The hit policy UNIQUE allows one matching rule, "
                + "but rules 1 ('r1'), 2 ('r2') and 3 ('r3') match."
        )
        #expect(unique.decisions.map(\.inputs) == [[EvaluatedInput(id: "i", name: "x", value: try feel("25"))]])

        let any = try model(table(#"hitPolicy="ANY""#, [["> 0", "1"], ["> 1", "1.0"], ["> 2", "2"]]))
        #expect(try any.run("{x: 2}").output == feel("1"))
        #expect(try any.run("{x: 3}").failure?.message.contains("rules 1 ('r1') and 3 ('r3')") == true)
    }

    @Test func `several outputs give a context, defaults apply, and the trace has the matched rule`() throws {
        let outputs =
            #"<output id="p" name="a"><defaultOutputEntry><text>9</text></defaultOutputEntry></output><output name="b"/>"#
        let model = try model(table(outputs: outputs, [["1", "1", "2"], ["2", "x * 2", ""]]))

        let result = try model.run("{x: 2}")
        #expect(try result.output == feel("{a: 4, b: null}"))
        #expect(
            result.decisions[0].matchedRules.map { "\($0.id) \($0.index) \($0.outputs.map(\.name))" } == [
                #"r2 2 ["a", "b"]"#
            ]
        )
        #expect(try model.run("{x: 3}").output == feel("{a: 9, b: null}"))
    }

    @Test func `column types are checked, and ISO text is converted`() throws {
        let dated = [[#"< date("2026-01-01")"#, "1"]]
        #expect(try model(table(inputs: ["x:date"], dated)).run(#"{x: "2025-12-31"}"#).output == feel("1"))
        #expect(try model(table(dated)).run(#"{x: "2025-12-31"}"#).output == feel("1"))
        #expect(
            try model(table(inputs: ["x:number"], [["1", "1"]])).run(#"{x: "1"}"#).failure?.message
                == "The decision 'd' failed. The input 'x' must be of type 'number', which the string '1' is not."
        )
        let tags = try model(table(inputs: ["x:string"], [[#"list contains(?, "a")"#, "1"]]))
        #expect(try tags.run(#"{x: ["a"]}"#).output == feel("1"))
    }

    @Test func `a type that the cells contradict is ignored with a warning`() throws {
        let model = try model(table(inputs: ["x:string"], outputs: #"<output typeRef="string"/>"#, [["> 1", "true"]]))

        #expect(try model.run("{x: 2}").output == .boolean(true))
        #expect(model.warnings().count(where: { $0.message.contains("The type is ignored") }) == 2)
    }

    @Test func `a column that was left at the type string takes any value`() throws {
        let rules = [["> budget", "{over: x - budget}"], ["-", "x * 2"]]
        let columns = #"<output typeRef="string"/>"#
        let model = try model(table(#"hitPolicy="FIRST""#, inputs: ["x:string"], outputs: columns, rules))

        #expect(try model.run("{x: 5, budget: 3}").output == feel("{over: 2}"))
        #expect(try model.run("{x: 5, budget: 9}").output == feel("10"))
    }

    @Test func `no value passes a comparison with a limit that is missing`() throws {
        let model = try model(table(#"hitPolicy="FIRST""#, [["<= limit", "1"], ["> limit * 3", "2"], ["-", "3"]]))

        #expect(try model.run("{x: 900}").output == feel("3"))
        #expect(try model.run("{x: 900, limit: 1000}").output == feel("1"))
    }

    @Test func `a refused file for Camunda 7 is called that`() {
        let platform = #"xmlns:m="http://camunda.org/schema/modeler/1.0" m:executionPlatform="Camunda Platform""#
        let error = #expect(throws: DMNError.self) {
            try DecisionModel.parse(file(decision("d", literal("${a}")), attributes: platform))
        }

        #expect(error?.findings.map { $0.message.contains("for Camunda 7") } == [true, false])
    }

    @Test func `differences from Camunda are found only on request`() {
        let counted = table(
            #"hitPolicy="COLLECT" aggregation="COUNT""#,
            inputs: ["x:date"],
            [["today()", "string(1.0)"]]
        )
        let file = file(decision("d", counted))

        #expect(DecisionModel.review(file).isEmpty)
        #expect(DecisionModel.review(file, findsDifferences: true).count == 3)
    }

    @Test func `a table describes itself`() throws {
        let json = try model(table([["> 1", #""a""#]])).decisions[0].json

        #expect(
            String(decoding: json.serialized(), as: UTF8.self) == """
                {"id":"d","name":"The d","type":"DECISION_TABLE","requiredDecisions":[],"table":{"hitPolicy":"UNIQUE",\
                "aggregation":null,"inputs":[{"id":"i","label":"","expression":"x","type":""}],\
                "outputs":[{"id":"o","label":"","name":"out","type":""}],"annotations":[],\
                "rules":[{"id":"r1","index":1,"description":"","inputs":["> 1"],"outputs":["\\"a\\""],"annotations":[]}]}}
                """
        )
    }

    // MARK: - Overlaps

    @Test(arguments: [
        ("< 10", ">= 10", false), ("<= 10", ">= 10", true), ("-", "5", true), (#"not("a")"#, #""a""#, false),
        (#"not("a")"#, #""b", "a""#, true), ("true", "not(true)", false), ("null", "< 5", false), ("y", "z", false),
        ("y", "-", true), (#"< date("2026-01-02")"#, #"> date("2026-01-01")"#, false),
        (#"< date("2026-01-03")"#, #"> date("2026-01-01")"#, true),
    ])
    func `overlapping cells`(first: String, second: String, overlap: Bool) throws {
        let warnings = try model(table([[first, "1"], [second, "2"]])).warnings()

        #expect(
            warnings.map { $0.description.prefix(72) }
                == (overlap ? ["a.dmn:4:1: element 'r2': The rules 1 ('r1') and 2 ('r2') overlap, so an "] : [])
        )
    }

    @Test func `the search for overlaps spans blocks, and says where it gives up`() throws {
        let model = try model(table(inputs: ["x", "y"], (0..<200).map { ["\($0 % 199)", "-", "1"] }))
        #expect(model.warnings().map { $0.message.prefix(36) } == ["The rules 1 ('r1') and 200 ('r200') "])

        var check = OverlapCheck(costLimit: 100)
        check.run(model.graph.nodes[0].tables[0])
        #expect(
            check.findings.map(\.message) == ["The table is too large to check for overlapping rules from here on."]
        )
    }

    // MARK: - The index

    private static func constant(_ kind: Int, _ random: inout SplitMix64) -> String {
        let number = 1 + random.next(below: 8 as Int)
        let zone = ["", "", "Z", "+01:00"][random.next(below: 4 as Int)]
        return [
            "\(number)", "\(number - 4).5", "\"\(["", "a", "ab", "b", "é", "e\u{301}", "z", "😀"][number - 1])\"",
            "\(number % 2 == 0)", "date(\"2026-01-0\(number)\")", "@\"2026-01-01T0\(number):00:00\(zone)\"",
            "time(\"0\(number):00:00\(zone)\")", "duration(\"P\(number)D\")", "@\"P\(number)M\"", "null",
            "[\(number), 2]",
        ][kind]
    }

    private static func cell(_ usual: Int, _ random: inout SplitMix64) -> String {
        if random.chance(25) { return "-" }
        let tests = (0...random.next(below: 3 as Int)).map { _ in
            let kind = random.chance(8) ? random.next(below: 11 as Int) : usual
            let (a, b) = (constant(kind, &random), constant(kind, &random))
            let forms = [
                a, a, a, "< \(a)", "<= \(a)", "> \(a)", ">= \(a)", "[\(a)..\(b)]", "(\(a)..\(b)]", "(\(a)..\(b))",
                "= \(a)",
                "!= \(a)", "? = \(a)", "[\(a), \(b)]",
            ]
            return forms[random.next(below: forms.count)]
        }.joined(separator: ", ")
        return random.chance(20) ? "not(\(tests))" : tests
    }

    @Test(arguments: 0..<18)
    func `the index finds the rules that FEEL finds by testing each`(seed: Int) throws {
        var random = SplitMix64(seed: UInt64(seed))
        let kinds = [seed % 9, random.next(below: 9 as Int)]
        let rules = (0..<[64, 70, 130][seed % 3]).map { rule in kinds.map { Self.cell($0, &random) } + ["\(rule)"] }
        let source = file(decision("d", table(#"hitPolicy="COLLECT""#, inputs: ["x", "y"], rules)))
        let dialect: FEELDialect = seed < 9 ? .camunda : .standard
        let indexed = try DecisionModel.parse(source, dialect: dialect)
        let scanned = try DecisionModel.parse(source, dialect: dialect, indexed: false)
        var (matched, saved) = (0, 0)
        for _ in 0..<60 {
            let values = kinds.map { Self.constant(random.chance(20) ? random.next(below: 11 as Int) : $0, &random) }
            let variables = "{x: \(values[0]), y: \(values[1])}"
            let (fast, slow) = (try indexed.run(variables), try scanned.run(variables))
            #expect(fast.decisions == slow.decisions && fast.failure == nil, "\(variables)")
            matched += fast.decisions[0].matchedRules.count
            saved += slow.steps - fast.steps
        }
        #expect(matched > 60 && saved > 0)
    }

    @Test func `constant cells cost no steps`() throws {
        let model = try model(table((0..<1_000).map { ["[\($0)..\($0 + 1))", "\($0)"] }))
        let result = try model.run("{x: 999.5}")

        #expect(try result.output == feel("999"))
        #expect(result.steps < 40)
    }
}
