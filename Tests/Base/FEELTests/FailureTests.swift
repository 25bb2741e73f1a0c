import FEEL
import Testing

/// Which nulls in a result come from a failure.
struct FailureTests {
    private static let scope = FEELContext([
        ("junk", .string("on request")), ("ten", .string("10")), ("blank", .string(" ")), ("none", .null),
        ("one", .number(Decimal(1))), ("row", .context(FEELContext([("id", .number(Decimal(1))), ("note", .null)]))),
    ])

    private func failures(_ source: String) throws -> [FEELFailure] {
        try FEELExpression(source).evaluate(Self.scope, environment: FEELEnvironment()).failures
    }

    @Test(arguments: [
        "none * 2", "-none", "number(none)", "number(blank)", "none > 1", "none and true", "none.a", "none[1]",
        "none between 1 and 2", "none in (1..2)", "one in [none..2]", "sum([1, none])", "sum([])", "[1][2]",
        "for x in none return x", "if none then 1 else null", "some x in [none] satisfies x > 1", "blank.city",
        "get or else(number(junk), 0)", "get or else(number(junk), null)", "get or else(row, number(junk))",
        "get or else(default: row, value: number(junk))", "if number(junk) = null then null else 1",
        "if is defined(number(junk)) then 1 else none", "if number(junk) > 1 then 1 else 0", "false and junk > 1",
        "{a: get or else(number(junk), 0), b: none}", "{a: number(junk), b: none}.b", "[number(junk), none][2]",
        "{n: number(junk), r: if n = null then null else n * 2}.r", "[number(junk), number(junk)][item != null][1]",
        "(function(v) if v = null then null else v)(number(junk))", "[{a: number(junk), b: none}].b",
        "for v in [number(junk)] return {a: get or else(v, 0), b: none}",
        "for r in reverse([{a: number(junk), b: none}]) return {a: get or else(r.a, 0), b: r.b}",
        "context put({a: number(junk), b: none}, \"a\", 0)", "{a: [1, 2][item > junk], b: none}",
    ])
    func `null in gives null out, and a handled error is none`(source: String) throws {
        #expect(try self.failures(source) == [])
    }

    @Test(arguments: [
        ("round(one, 2)", "", "No function found with name 'round'"),
        ("ten * 2 + 1", "", "Can't apply '*' to string and number"),
        ("number(junk)", "", "Failed to invoke function 'number' with (string)"),
        ("floor(number(junk) * 2)", "", "'number'"), ("one / 0", "", "Can't divide by zero"),
        ("substring(none)", "", "does not take 1 arguments"), ("one and true", "", "An operand of 'and'"),
        ("1 or false", "", "An operand of 'or'"), ("ten = 10", "", "Can't compare string with number"),
        ("ten in (1, 2)", "", "Can't compare string with number"), ("junk.city", "", "No property found"),
        ("date(\"2026-01-01\") >= \"2026-01-01\"", "", "Can't compare date with string"),
        ("if junk > 1 then 1 else null", "", "Can't compare"), ("if true then number(junk) else 0", "", "'number'"),
        ("get or else(none, number(junk))", "", "'number'"), ("every x in [1] satisfies x", "", "'satisfies'"),
        ("{a: none, b: {c: [1, ten * 2]}}", "b.c[2]", "'*'"), ("{n: number(junk), r: n * 2}.r", "", "'number'"),
        ("context put(row, \"price\", ten * 2)", "price", "'*'"), ("context merge(row, {p: ten * 2})", "p", "'*'"),
        ("context([{value: none, key: \"a\"}, {value: ten * 2, key: \"b\"}])", "b", "'*'"),
        ("for x in [ten, junk] return {n: number(x)}", "[2].n", "'number'"),
        ("for r in reverse([{a: number(junk)}]) return r.a * 2", "[1]", "'number'"),
        ("sum(for x in [ten, junk] return number(x))", "", "'number'"), ("[{a: ten * 2}].a", "[1]", "'*'"),
        ("(function(a, b) b * 2)(b: number(junk), a: 1)", "", "'number'"), ("[row][id = ten][1].id", "", "compare"),
    ])
    func `an error that makes a null is found, with its place`(source: String, place: String, reason: String) throws {
        let failure = try #require(try self.failures(source).first)

        #expect(failure.kind == .error && failure.place == place && failure.source == source)
        #expect(failure.reason.firstRange(of: reason) != nil, "\(failure.reason)")
    }

    @Test func `a name that does not exist is told from an error`() throws {
        #expect(try self.failures("amout * 2").map(\.kind) == [.missing])
        #expect(try self.failures("{a: row.nope, b: ten * 2}").map(\.kind) == [.missing, .error])
        #expect(try self.failures("get or else(amout, null)") == [])
    }

    @Test func `a loop keeps few failures, and missing names do not crowd out an error`() throws {
        let found = try self.failures("for i in 1..500 return if i < 500 then amout else ten * i")

        #expect(found.map(\.place) == ["[1]", "[2]", "[3]", "[4]", "[500]"])
    }

    @Test func `a reason has no value`() throws {
        let found = try self.failures("[time(\"10:00:00@Se/cret\"), junk * 2, number(junk), junk.a, junk > 1]")

        #expect(found.count == 5)
        #expect(
            found.allSatisfy { $0.reason.firstRange(of: "cret") == nil && $0.reason.firstRange(of: "request") == nil }
        )
    }

    @Test func `a failure of a random expression is a null of its result`() throws {
        let values = try RandomExpression.values.map { ($0.key, try FEELExpression($0.value).constant ?? .null) }
        var count = 0
        for seed in 0..<UInt64(400) {
            var maker = RandomExpression(seed: seed, isLiteral: false)
            let source = maker.make(depth: 3)
            let result = try? FEELExpression(source).evaluate(FEELContext(values), environment: FEELEnvironment())
            for failure in result?.failures ?? [] {
                let path = failure.path.map { step in
                    switch step {
                    case .key(let key): ".\(key)"
                    case .index(let index): "[\(index + 1)]"
                    }
                }
                let scope = FEELContext([("result", result?.value ?? .null)])
                let part = try FEELExpression("result" + path.joined()).evaluate(scope, environment: FEELEnvironment())
                #expect(part.value == .null && part.warnings.isEmpty, "\(source)")
                count += 1
            }
        }
        #expect(count > 100)
    }
}
