import FEEL
import Testing

/// Matching the rows of two lists.
struct MatchingTests {
    private static func rows(_ ids: some Sequence<Int64>) -> FEELValue {
        .list(ids.map { .context(FEELContext([("id", .number(Decimal($0))), ("code", .string("c\($0)"))])) })
    }

    /// The steps of 200 rows, scaled to 1,000: the real size would take a debug build too long.
    @Test(arguments: [
        "flatten(for x in a return b[id = x.id])", "flatten(for x in a return b[x.code = item.code and id > 0])",
        "a[some y in b satisfies y.id = id]", "a[every y in b satisfies y.code != lower case(code)]",
        "a[list contains(b.id, id)]", "a[not(code in b.code)]", "duplicate values(concatenate(a.id, b.id))",
    ])
    func `lists of 1,000 rows are matched within the limit of steps`(source: String) throws {
        let scope = FEELContext([("a", Self.rows(0..<200)), ("b", Self.rows((100..<300).reversed()))])

        let result = try FEELExpression("count(\(source))").evaluate(scope, environment: FEELEnvironment())

        #expect(result.value == .number(Decimal(100)))
        #expect(result.steps * 25 < FEELEnvironment().stepLimit)
    }

    /// `true and …` and `false or …` have the same value, and are evaluated for every element.
    @Test(arguments: [UInt64(1), 2])
    func `passing over elements changes no result and no failure`(seed: UInt64) throws {
        let elements = [
            "{id: 1}", "{id: 2}", "{id: 2, w: 2}", #"{id: "1"}"#, "{id: null}", "{}", "null", "1", "2", "[{id: 1}]",
            "{id: 1, item: {id: 2}}", "{id: {id: 1}}", "{id: {id: 2}}", "{id: true}",
        ]
        let keys = ["id", "item", "item.id", "id.id", "w", "w.id", "abs(w)", "1", "null", "missing", "number(w)"]
        let wanted = try ["1", "2", #""1""#, #""x""#, "null", "{id: 1}", "true"].map { try value($0) }
        let values = try elements.map { try value($0) }
        var state = seed
        func pick<Element>(_ choices: [Element]) -> Element {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return choices[Int(state >> 33) % choices.count]
        }
        for _ in 0..<300 {
            let kinds = (0..<4).map { _ in pick(values) }
            let scope = FEELContext([("l", .list((0..<18).map { _ in pick(kinds) })), ("w", pick(wanted))])
            let form = pick([
                ("l[%]", "=", "true and"), ("some item in l satisfies %", "=", "true and"),
                ("every item in l satisfies %", "!=", "false or"),
            ])
            let condition = "\(pick(keys)) \(form.1) \(pick(keys))"
            let results = try [condition, "\(form.2) \(condition)"].map {
                try FEELExpression(form.0.replacing("%", with: $0)).evaluate(scope, environment: FEELEnvironment())
            }
            #expect(results[0].value == results[1].value, "\(form.0) with \(condition)")
            #expect(results[0].errorCount == results[1].errorCount, "\(form.0) with \(condition)")
        }
    }
}
