import FEEL
import Testing

struct ExpressionTests {
    private static let scope = FEELContext([
        ("a", .number(Decimal(11))), ("s", .string("text")), ("yes", .boolean(true)), ("nothing", .null),
        ("order", .context(FEELContext([("id", .string("o-1")), ("total", .number(Decimal(42)))]))),
        ("items", .list([1, 2, 3].map { .context(FEELContext([("price", .number(Decimal($0)))])) })),
        ("count", .number(Decimal(7))), ("order total", .number(Decimal(5))),
    ])

    @Test(arguments: [
        ("a > 10", "true"), ("order.total", "42"), ("a + 1", "12"), ("items[price > 1].price", "[2, 3]"),
        ("items[2].price", "2"), ("items.price[item > 2]", "[3]"), ("missing", "null"), ("missing.x.y", "null"),
        ("order.missing", "null"), ("a = \"x\"", "null"), ("if nothing then 1 else 2", "2"), ("count", "7"),
        ("count([1, 2])", "2"), ("order total * 2", "10"), ("`order total` + 1", "6"), ("sum(items.price)", "6"),
        ("a in [1..20]", "true"), ("a in (> 20, 11)", "true"), ("a in (10 + 1) * 1", "true"),
        ("a between 1 and 11 and yes", "true"),
        ("[1..2[.end included", "false"), ("5 in [1..[5,6][1]]", "true"), ("a = 11 = yes", "true"),
        ("1 < 2 = true", "true"),
        ("for i in items return i.price * 2", "[2, 4, 6]"), ("some i in items satisfies i.price = 2", "true"),
        ("every i in items satisfies i.price < 3", "false"), ("{x: 1, y: x + 1}.y", "2"), ("- - 2", "2"),
        ("{add: function(x, y) x + y, r: add(y: 1, x: 2)}.r", "3"),
        ("sort(items, function(x, y) x.price > y.price).price", "[3, 2, 1]"),
        ("{fact: function(n) if n < 2 then 1 else n * fact(n - 1), r: fact(10)}.r", "3628800"), ("2 ** 3 ** 2", "64"),
        ("\"\\u0041\\n\\\"\\uD83D\\uDC0E\"", "A\n\"🐎"), ("order = {total: 42, id: \"o-1\"}", "true"),
        ("not(yes)", "false"),
        ("[1, \"x\", null, {a: \"b\"}]", "[1, \"x\", null, {a:\"b\"}]"), ("1 instance of number", "true"),
        ("1.50", "1.5"),
        ("if a > 20 then 1 else if a > 10 then 2 else 3", "2"), ("order.id = \"o-1\" and a > 1 or missing", "true"),
    ])
    func `expressions have the values of the standard`(source: String, expected: String) throws {
        let result = try FEELExpression("string(\(source))", knownNames: ["order total"])
            .evaluate(ExpressionTests.scope, environment: FEELEnvironment())

        #expect(result.value == (expected == "null" ? .null : .string(expected)))
    }

    @Test(arguments: [
        ("is defined(missing)", "false"), ("is defined(a)", "true"), ("get or else(missing, 3)", "3"),
        ("is null(nothing)", "true"),
        ("is blank(\" \")", "true"), ("is empty([])", "true"), ("trim(\"  x y \")", "x y"),
        ("duplicate values([1, 2, 1])", "[1]"),
        ("partition([1, 2, 3], 2)", "[[1, 2], [3]]"), ("string join([\"a\", \"b\"], \",\", \"<\", \">\")", "<a,b>"),
        ("cycle(3, duration(\"PT1H\"))", "R3/PT1H"), ("cycle(duration(\"P1D\"))", "R/P1D"),
        ("fromAi(a, \"d\", \"number\")", "11"),
        ("fromAi(value: s)", "text"), ("context put(order, [\"x\", \"y\"], 1).x", "{y:1}"),
        ("to json({a: [1, \"x\", @\"P1D\"]})", "{\"a\":[1,\"x\",\"P1D\"]}"),
        ("from json(\"{\\\"a\\\": [1.50, null, \\\"\\\\u00e9\\\"]}\").a", "[1.5, null, \"é\"]"),
        ("context merge([{a: 1}, {b: 2}])", "{a:1, b:2}"),
        ("extract(\"a1 b22\", \"[a-z]\\d+\")", "[\"a1\", \"b22\"]"),
        ("split(\"a;b;;\", \";\")", "[\"a\", \"b\", \"\", \"\"]"), ("assert(a, a > 1)", "11"),
        ("concatenate([1], [2, 3])", "[1, 2, 3]"), ("append([1], 2, 3)", "[1, 2, 3]"),
        ("union([1, 2], [2, 3])", "[1, 2, 3]"), ("flatten([1, [2, [3]]])", "[1, 2, 3]"),
        ("sublist([1, 2, 3], -2, 1)", "[2]"), ("insert before([1, 3], 2, 2)", "[1, 2, 3]"),
        ("remove([1, 2], -1)", "[1]"), ("index of([1, 2, 1], 1)", "[1, 3]"),
        ("list replace([1, 2], 2, 9)", "[1, 9]"), ("list replace([1, 2], function(i, n) i > 1, 9)", "[1, 9]"),
        ("min(3, 1, 2)", "1"), ("max([\"a\", \"b\"])", "b"),
        ("now()", "2023-11-14T22:13:20Z"), ("today()", "2023-11-14"), ("number(\"1,000.5\", \",\", \".\")", "1000.5"),
        ("mean([1, 2])", "1.5"),
        ("reverse([1, 2])", "[2, 1]"), ("list contains([1, null], null)", "true"), ("to base64(\"FEEL\")", "RkVFTA=="),
        ("boolean(\"true\")", "true"), ("from base64(\"RkVFTMOp\")", "FEELé"), ("from base64(\"Rg==\")", "F"),
        ("decimal(2.5, 0, \"HALF_UP\")", "3"), ("decimal(-2.1, 0, \"floor\")", "-3"),
        ("cycle(null, @\"P1D\")", "R/P1D"),
        ("extract(string: \"abc\", pattern: \"x\")", "[]"), ("string join([\"a\", null, \"b\"], \"-\")", "a-b"),
        ("string join([])", ""), ("context put({y: 1}, [\"x\", \"z\"], 2)", "{y:1, x:{z:2}}"),
        ("context put({x: {z: 1}}, [\"x\", \"z\"], 2)", "{x:{z:2}}"), ("get value({x: {z: 1}}, [\"x\", \"z\"])", "1"),
        ("string length(upper case([\"ab\"]))", "2"), ("assert(nothing, nothing = null)", "null"),
    ])
    func `built-in functions and those of Camunda work`(source: String, expected: String) throws {
        let environment = FEELEnvironment(nowEpochMilliseconds: 1_700_000_000_000)
        let text: FEELValue = expected == "null" ? .null : .string(expected)

        #expect(try value("string(\(source))", ExpressionTests.scope, environment) == text)
    }

    @Test(arguments: [
        "trim(null)", "trim(1)", "is blank(null)", "to base64(1)", "from base64(\"Rg\")", "from base64(\"/w==\")",
        "from base64(\"R===\")", "from json(\"{\")", "from json(null)", "extract(null, \"a\")", "extract(\"a\", \"(\")",
        "duplicate values(null)", "partition([1], 0)", "partition([1], -1)", "is empty(null)", "is empty(\"\")",
        "string join([1, 2])", "string join([\"a\"], 1)", "string join([\"a\"], \",\", \"<\")",
        "context put(null, \"a\", 1)",
        "context put({}, [], 1)",
        "context put([{a: 1}], \"b\", 2)",
        "context put(context: {}, key: [\"a\", \"b\"], value: 1)",
        "context merge([{a: 1}, 2])", "get entries(1)", "get value({a: 1}, [])", "get value({a: 1}, [\"a\", \"b\"])",
        "last day of month(\"2023-01-01\")", "last day of month(null)", "cycle(-1, @\"P1D\")", "cycle(1)",
        "decimal(1.5, 0, \"UP_UP\")", "uuid(1)", "random number(1)", "range(\"[1..x]\")", "range(\"[3..1]\")",
    ])
    func `functions without a result for their arguments are null`(source: String) throws {
        #expect(try value(source, ExpressionTests.scope) == .null)
    }

    @Test(arguments: [
        ("{x: 1, f: function(y) x + y, x2: f(10)}.x2", "11"), ("{item: 5, r: [1, 2][item > 1]}.r", "[2]"),
        ("{price: 9, r: items[price > 1].price}.r", "[2, 3]"), ("{p: 2, r: items[price > p].price}.r", "[3]"),
        ("for a in [1, 2], b in [a, a * 10] return b", "[1, 10, 2, 20]"), ("{f: function(f) f, r: f(3)}.r", "3"),
        ("{g: for i in 1..3 return function() i, r: [g[1](), g[3]()]}.r", "[1, 3]"),
        ("{count: function(l) 100, r: count([1])}.r", "100"), ("{count: 3, r: count([1])}.r", "1"),
        ("items[count([price]) = 1 and price = 2].price", "[2]"), ("(function(a, b) a - b)(b: 1, a: 5)", "4"),
        ("{f: function(n) function(m) n * m, r: f(3)(4)}.r", "12"), ("[{item: 7}][item = 7]", "[{item:7}]"),
        ("{f: function(n) if n = 0 then 0 else (function(k) f(k))(n - 1), r: f(5)}.r", "0"),
        ("for partial in [1, 2] return partial", "[1, 2]"), ("{a: 1, b: {a: 2, c: a}.c, c: a}.b", "2"),
        ("[[1, 2], [3]][count(item) > 1]", "[[1, 2]]"), ("{f: sum, r: f([1, 2])}.r", "3"),
        ("for i in 1..5 return if i < 3 then 1 else partial[-1] + partial[-2]", "[1, 1, 2, 3, 5]"),
    ])
    func `a name means the innermost thing that has it`(source: String, expected: String) throws {
        #expect(try value("string(\(source))", ExpressionTests.scope) == .string(expected))
    }

    @Test func `a constant costs as much as if it were computed each time`() throws {
        let constant = try FEELExpression("[1 + 2 * 3, upper case(\"a\")]")
        let variable = try FEELExpression("[one + two * three, upper case(a)]")
        let scope = FEELContext([
            ("one", .number(Decimal(1))), ("two", .number(Decimal(2))), ("three", .number(Decimal(3))),
            ("a", .string("a")),
        ])

        let steps = try constant.evaluate(FEELContext(), environment: FEELEnvironment()).steps

        #expect(try variable.evaluate(scope, environment: FEELEnvironment()).steps == steps)
        #expect(throws: FEELEvaluationError.stepLimitExceeded(steps - 1)) {
            try constant.evaluate(FEELContext(), environment: FEELEnvironment(stepLimit: steps - 1))
        }
    }

    @Test func `uuids have their shape and follow from the seed`() throws {
        let first = try value("[uuid(), uuid()]", FEELContext(), FEELEnvironment(randomSeed: 1))
        let again = try value("[uuid(), uuid()]", FEELContext(), FEELEnvironment(randomSeed: 1))
        let other = try value("[uuid(), uuid()]", FEELContext(), FEELEnvironment(randomSeed: 2))

        #expect(first == again)
        #expect(first != other)
        guard case .list(let uuids) = first, case .string(let uuid) = uuids[0] else {
            Issue.record("not strings: \(first)")
            return
        }
        #expect(uuids[0] != uuids[1])
        #expect(uuid.wholeMatch(of: /[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}/) != nil)
    }

    @Test func `random numbers are below 1 and follow from the seed`() throws {
        let numbers = "for i in 1..50 return random number()"
        let first = try value(numbers, FEELContext(), FEELEnvironment(randomSeed: 1))
        let again = try value(numbers, FEELContext(), FEELEnvironment(randomSeed: 1))
        let other = try value(numbers, FEELContext(), FEELEnvironment(randomSeed: 2))
        let scope = FEELContext([("numbers", first)])

        #expect(first == again && first != other)
        #expect(try value("every n in numbers satisfies n >= 0 and n < 1", scope) == .boolean(true))
        #expect(try value("count(distinct values(numbers))", scope) == .number(Decimal(50)))
    }

    @Test(arguments: [
        ("uuid()", true), ("[random number()]", true), ("{f: uuid}.f()", true), ("function() uuid()", true),
        ("\"uuid\"", false), ("order.uuid", false), ("now()", false),
    ])
    func `an expression says whether it uses random values`(source: String, expected: Bool) throws {
        #expect(try FEELExpression(source).usesRandomness == expected)
    }

    @Test func `what is lenient gives a warning`() throws {
        let result = try FEELExpression("missing + 1").evaluate(FEELContext(), environment: FEELEnvironment())

        #expect(result.value == .null)
        #expect(result.warnings == ["No variable found with name 'missing'", "Can't apply '+' to Null and number"])
    }

    @Test func `a failed assertion is an error`() throws {
        #expect(throws: FEELEvaluationError.assertionFailed("too small")) {
            try value("assert(1, 1 > 2, \"too small\")")
        }
    }

    @Test(arguments: [
        ("a + b.c * f(d) + a", ["a", "b", "f", "d"]), ("for i in xs return i + y", ["xs", "y"]),
        ("xs[price > limit]", ["xs", "price", "limit"]), ("item + xs[item > 1][1]", ["item", "xs"]),
        ("{k: v, l: k}", ["v"]), ("function(x) x + z", ["z"]), ("count(xs)", ["xs"]),
        ("some q in qs satisfies q", ["qs"]),
    ])
    func `variable names are those not bound inside`(source: String, names: [String]) throws {
        #expect(try FEELExpression(source).variableNames == names)
    }

    @Test(arguments: [
        ("", 1, 1, "an expression", "the end"), ("1 +", 1, 4, "an expression", "the end"),
        ("(1", 1, 3, "`)`", "the end"),
        ("1\n  2", 2, 3, "an operator or the end", "`2`"), ("if x then 1", 1, 12, "`else`", "the end"),
        ("\"é\" ^", 1, 5, "an operator or the end", "`^`"),
        ("\"abc", 1, 1, "a closing `\"`", "the end"), ("/* x", 1, 1, "`*/` at the end of a comment", "the end"),
        ("{a = 1}", 1, 2, "a key", "`a`"),
    ])
    func `syntax errors say where and what`(source: String, line: Int, column: Int, expected: String, found: String) {
        let error = #expect(throws: FEELSyntaxError.self) { try FEELExpression(source) }

        #expect(error?.line == line && error?.column == column)
        #expect(error?.expected == expected && error?.found == found)
    }

    @Test(arguments: [
        ("-", "1", true), ("1, 2", "2", true), ("not(1, 2)", "3", true), ("[1..3]", "4", false), ("< 10", "5", true),
        ("? > 3", "5", true),
        ("\"a\", \"b\"", "\"b\"", true), ("> 2, < 0", "1", false), ("", "null", true), ("  ", "1", true),
        ("-", "null", true),
        ("null", "null", true), ("null", "1", false), ("not(null)", "1", true), ("not(null)", "null", false),
        ("true", "false", false), ("false", "false", true), ("true", "true", true), ("true", "null", false),
        ("limit", "10", true), ("> limit", "11", true), ("flag", "false", true), ("flag", "true", false),
        ("[1, 2]", "2", true), ("[1, 2]", "[1, 2]", true), ("1, [5..9], > 20", "21", true), ("]1..3[", "3", false),
        ("(1..3]", "3", true), ("= 3", "3", true), ("!= 3", "3", false), ("contains(?, \"o\")", "\"foo\"", true),
        ("? > 3 and ? < 9", "9", false), ("not(contains(?, \"o\"))", "\"foo\"", false),
        ("not(? = 1) and ? < 5", "3", true), ("not(? = 1) and ? < 5", "1", false), ("?.a > 1", "{a: 2}", true),
        ("some x in ? satisfies x > 2", "[1, 3]", true), ("@\"2024-01-01\"", "@\"2024-01-01\"", true),
        ("[@\"2024-01-01\"..@\"2024-12-31\"]", "@\"2024-02-01\"", true), ("limit > 5", "\"x\"", true),
        ("\"a\", null", "null", true), ("not(\"a\", \"b\")", "\"c\"", true), ("-1", "-1", true),
    ])
    func `unary tests pass and fail`(source: String, tested: String, expected: Bool) throws {
        let scope = FEELContext([("limit", .number(Decimal(10))), ("flag", .boolean(false))])
        let result = try FEELUnaryTests(source)
            .evaluate(value(tested), scope: scope, environment: FEELEnvironment())

        #expect(result.value == .boolean(expected))
    }

    @Test(arguments: [
        ("< 10", "null"), ("< 10", "\"a\""), ("[1..5]", "null"), ("not(< 10)", "null"), ("? > 3", "null"),
        ("> \"a\"", "1"),
    ])
    func `unary tests of what cannot be compared are null`(source: String, tested: String) throws {
        let result = try FEELUnaryTests(source)
            .evaluate(value(tested), scope: FEELContext(), environment: FEELEnvironment())

        #expect(result.value == .null)
    }

    @Test(arguments: ["1,", "not(1", "not(1), 2)", ",", "- 1 -", "[1..", "1 2"])
    func `malformed unary tests are refused`(source: String) {
        #expect(throws: FEELSyntaxError.self) { try FEELUnaryTests(source) }
    }

    @Test(arguments: [
        ("abc", "b", true), ("abc", "^b", false), ("a\nb", "a.b", false), ("aXbX", "(a)X(b)X\\2", false),
        ("abab", "(ab)\\1", true),
        ("aaa", "^a{2,3}$", true), ("aaaa", "^a{2,3}$", false), ("ac", "^(a|b)*c$", true), ("äöü", "^\\p{L}+$", true),
        ("x-1", "^[\\w-]+$", true),
        ("", "^(a*)*$", true), ("foo.bar", "^foo\\.bar$", true), ("b", "^[^a]$", true),
        ("2024-01-02", "^\\d{4}-\\d{2}-\\d{2}$", true),
    ])
    func `regular expressions match as they should`(text: String, pattern: String, expected: Bool) throws {
        let scope = FEELContext([("t", .string(text)), ("p", .string(pattern))])

        #expect(try value("matches(t, p)", scope) == .boolean(expected))
    }

    @Test(arguments: [
        "(", ")", "[", "a**", "{1}", "a{2,1}", "\\1", "(?=a", "[b-a]", "\\q", "a{99999}", "((((((a{99}){99}){99}",
    ])
    func `malformed regular expressions are null`(pattern: String) throws {
        #expect(try value("matches(\"a\", p)", FEELContext([("p", .string(pattern))])) == .null)
    }

    @Test(arguments: [
        ("external", "out"), ("if external = \"out\" then 1 else 2", "1"), ("order.external", "null"),
        ("{external: 1, x: external + 1}.x", "2"), ("(function(external) external)(3)", "3"),
        ("(function() external)()", "out"), ("external id", "7"), ("for external in [1, 2] return external", "[1, 2]"),
    ])
    func `external is a name`(source: String, expected: String) throws {
        let scope = FEELContext([
            ("external", .string("out")), ("external id", .number(Decimal(7))), ("order", .context(FEELContext())),
        ])
        let result = try FEELExpression("string(\(source))", knownNames: ["external id"])
            .evaluate(scope, environment: FEELEnvironment())

        #expect(result.value == (expected == "null" ? .null : .string(expected)))
    }

    @Test func `a foreign function is refused`() {
        #expect(throws: FEELSyntaxError.self) {
            try FEELExpression("function(x) external {java: {class: \"A\", \"method signature\": \"m()\"}}")
        }
    }

    @Test(arguments: [
        "[1..5]", "(1..5)", "[1..5)", "[@\"2024-01-01\"..@\"2024-02-01\"]", "[\"a\"..\"b\"]", "(< 10)", "(>= 3)",
        "[@\"P1D\"..@\"P2D\"]", "[1.50..2]",
    ])
    func `the description of a range is what string() shows`(source: String) throws {
        let environment = FEELEnvironment()
        let shown = try FEELExpression("string(\(source))").evaluate(FEELContext(), environment: environment).value
        let value = try FEELExpression(source).evaluate(FEELContext(), environment: environment).value

        guard case .range(let range) = value else {
            Issue.record("Expected a range, but got \(value)")
            return
        }
        #expect(shown == .string(range.description))
    }

    @Test func `the longest name is found among many that begin alike`() throws {
        let names = (0..<1_000).map { "net amount \($0)" } + ["net amount", "net amount 7 + tax rate"]
        let source = "net amount 7 + tax + net amount * net amount 7 + tax rate"

        let expression = try FEELExpression(source, names: FEELNames(names))

        #expect(Set(expression.variableNames) == ["net amount 7", "tax", "net amount", "net amount 7 + tax rate"])
    }
}
