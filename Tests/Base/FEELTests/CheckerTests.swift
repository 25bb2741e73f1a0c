import FEEL
import JSON
import Testing

@testable import FEELChecking

struct CheckerTests {
    private static let customer = """
        {"type": "object", "additionalProperties": false, "properties": {
          "name": {"type": "string"}, "age": {"type": ["integer", "null"]}, "friend": {"$ref": "customer"},
          "orders": {"type": "array", "items": {"$ref": "#/$defs/order"}}},
         "$defs": {"order": {"type": "object", "properties": {"amount": {"type": "number"}}}}}
        """

    private func checker(others: StaticType.Kinds? = .all) throws -> FEELChecker {
        let schemas = DataTypeSchemas(["customer": try JSONParser.parse(Array(Self.customer.utf8))])
        let types = [
            "price": StaticType(.number), "day": StaticType(.string), "customer": schemas.type(named: "customer"),
            "contactId": .any, "order": .any, "approved": .any, "quantity": .any, "line1": .any,
        ]
        return FEELChecker(NameScope(types, others: others))
    }

    /// The source with the suggestion of its only finding applied, after that finding's code.
    private func corrected(_ source: String, _ report: FEELChecker.Report) -> String {
        report.findings.map { finding in
            var bytes = Array(source.utf8)
            bytes.replaceSubrange(finding.range, with: (finding.suggestion ?? "_").utf8)
            return "\(finding.code.rawValue): \(String(decoding: bytes, as: UTF8.self))"
        }.joined(separator: "; ")
    }

    @Test(arguments: [
        ("round(price * 1.19, 2)", "unknown-function: round half up(price * 1.19, 2)"),
        (#"["é", startsWith(x, "a")]"#, #"unknown-function: ["é", starts with(x, "a")]"#),
        ("rows[flor(item) > 1]", "unknown-function: rows[floor(item) > 1]"),
        ("1 + decimal(price)", "wrong-arguments: 1 + _"),
        ("substring(text: day, start position: 1)", "wrong-arguments: _"),
        ("{f: function(a) a, r: f(1, 2)}", "wrong-arguments: {f: function(a) a, r: _}"),
        ("upper case(price)", "wrong-arguments: upper case(string(price))"),
        ("sum(customer.orders)", "wrong-arguments: sum(_)"),
        ("pirce * 2", "similar-name: price * 2"),
        ("x = ture", "similar-name: x = true"),
        ("rows[ietm > 1]", "similar-name: rows[item > 1]"),
        ("contactID", "similar-name: contactId"),
        ("quantty + 1", "similar-name: quantity + 1"),
        ("customer.orders[amuont > 1]", "similar-name: customer.orders[amount > 1]"),
        ("customer.nam", "unknown-entry: customer.name"),
        (#"price > "100""#, "type-mismatch: price > 100"),
        (#""Total: " + price"#, #"type-mismatch: "Total: " + string(price)"#),
        (#"day + duration("P1D")"#, #"type-mismatch: date(day) + duration("P1D")"#),
        ("day < today()", "type-mismatch: date(day) < today()"),
        ("day.year", "type-mismatch: date(day).year"),
        ("x * customer.name", "type-mismatch: x * number(customer.name)"),
        (#"x = "a" or "b""#, #"type-mismatch: x = "a" or _"#),
        (#"customer.age in ("1", 2)"#, "type-mismatch: customer.age in (1, 2)"),
        (#"date("31.01.2027")"#, "invalid-literal: _"),
        (#"x + @"5m""#, "invalid-literal: x + _"),
        (#"split(x, "+")"#, "invalid-literal: split(x, _)"),
        (#"format number(price, "0,00", "de")"#, #"invalid-literal: format number(price, _, "de")"#),
        (#"format date(day, "d. MMMM", "ger")"#, #"invalid-literal: format date(day, "d. MMMM", _)"#),
        ("rows[0].name", "index-zero: rows[1].name"),
        ("now() + PT1H", #"unquoted-text: now() + duration("PT1H")"#),
        ("camunda.secrets.KEY", "misplaced-secret: _.KEY"),
        (#"context put(customer.orders, "a", 1)"#, #"wrong-arguments: context put(_, "a", 1)"#),
        ("max(x, 1,000,000)", "comma-in-number: max(x, 1000000)"),
        ("list[item.id = id]", "self-comparison: list[_]"),
        ("for id in ids return list[id = id]", "self-comparison: for id in ids return list[_]"),
        ("1 +\n* 2", "feel-syntax: 1 +\n_"),
    ])
    func `a mistake is found once, with its place and correction`(source: String, expected: String) throws {
        #expect(self.corrected(source, try self.checker().check(source)) == expected)
    }

    @Test(arguments: [
        "orders[1]", "rows[Price > price]", "[{item: 1}, {item: 2}][item = 2]", "contractId", "approver", "line2",
        #"rows[price = "free"]"#, "rows[item.id = order.id]",
        "rows[some id in ids satisfies item.id = id]", "customer.friend.anything", "customer.orders[1].note",
        "sum(customer.orders.amount) / count(customer.orders)", "upper case(rows[id = 1].name)", "price != null",
        "{f: function(n) if n < 2 then 1 else n * f(n - 1), r: f(3)}.r", "(function(g) g(1))(abs)", "acme.check(x)",
        "date(2027,01,05) < now()", "[100,200,300]", #"now() - today() > @"PT1H""#, "-x * 2", "now().timezone",
        #"date and time("2027-01-31T12:00:00@Europe/Berlin")"#, #"matches(x, "+", "q")"#, "price in [[1..2], 5]",
        "P1 + PT + P2X", "rows[PT1H > 1][-1]",
        #"(if x then 1 else "a") + 1"#, "{count: 1, r: count([count])}", "for i in 1..3 return sum(partial) + i",
    ])
    func `what can be right has no finding`(source: String) throws {
        #expect(try self.checker().check(source).findings == [])
    }

    @Test(arguments: [
        ("> 1,000", "comma-in-number: > 1000"), ("<= -2,500.50", "comma-in-number: <= -2500.50"),
        ("> 1,5", "comma-in-number: > 1.5"), ("10,000", "comma-in-number: 10000"), ("100,200", ""), ("< 1, 500", ""),
        (#"not("5")"#, "type-mismatch: not(5)"), ("? > 1 and odd(?)", ""), ("-", ""), ("null, [1..5]", ""),
    ])
    func `cells are checked against the value that they test`(source: String, expected: String) {
        #expect(self.corrected(source, FEELChecker().check(tests: source, of: StaticType(.number))) == expected)
    }

    @Test(arguments: [
        (#"(now() - x) / @"PT1S""#, 1), (#"round down((now() - x) / @"PT1S", 0)"#, 0), (#"@"P1D" / 2"#, 0),
        (#"@"P1D" * 1.5"#, 1), (#"@"P1D" * 2"#, 0), ("string(price * x)", 1), ("string(1.50)", 1), ("string(1.5)", 0),
        ("string(x + 1)", 0), ("string(decimal(price * x, 2))", 0), ("string(decimal(x, 2) + 1)", 1),
        ("to json(decimal(x, 2))", 1), (#"to json(@"P1D")"#, 1), ("price[1]", 1), ("x[1]", 0), ("count(day)", 1),
        ("for p in price return p", 1), ("for i in 1..price return i", 0), ("upper case(x[id = 1].name)", 1),
        ("sum(customer.orders.amount)", 0), (#"context([{key: "a", value: 1}])"#, 0), ("{a: 1, a: 2}", 1),
        ("now().timezone", 1), (#"matches(x, "\bon\b")"#, 1), (#"matches(x, "\\bon\d")"#, 0), (#""\u00e4""#, 1),
        (#"matches(x, "a", "g")"#, 1), (#"split(x, "")"#, 1), (#"split(x, ",")"#, 0), ("substring(x, 0, 2)", 1),
        (#"string join(x[item != null], ", ")"#, 0), ("string join(for l in x return l.name)", 0),
    ])
    func `what has another result in Camunda is found on request`(source: String, count: Int) throws {
        let plain = try self.checker()
        let codes = FEELChecker(plain.scope, findsDifferences: true).check(source).findings.map(\.code)

        #expect(codes == Array(repeating: .differsFromCamunda, count: count))
        #expect(plain.check(source).findings == [])
    }

    @Test func `where all names are known, any other is a mistake, unless a filter may supply it`() throws {
        let checker = try self.checker(others: nil)
        #expect(self.corrected("prices", checker.check("prices")) == "unknown-name: price")
        #expect(self.corrected("today", checker.check("today")) == "unknown-name: today()")
        #expect(checker.check("order[anything > 1].anything").findings == [])
        #expect(checker.check("price", expecting: .boolean).findings.map(\.code) == [.typeMismatch])
    }

    @Test func `of two close names that nothing sets, the rarer one is the slip`() {
        var scope = NameScope()
        scope.learn(from: ["amuont", "amount", "limit", "amount"])
        #expect(scope.types.keys.sorted() == ["amount", "limit"])
    }

    @Test func `the deepest and longest expressions fit the stack`() {
        let deep = String(repeating: "a or b and c = 1 + 2 * -f(", count: 30) + "1" + String(repeating: ")", count: 30)
        let chain = "{a0: [1], " + (1...1_500).map { "a\($0): [a\($0 - 1)]" }.joined(separator: ", ") + "}"
        #expect(FEELChecker().check(deep).findings.map(\.code) == [.unknownFunction])
        #expect(FEELChecker().check(chain).findings == [])
        #expect(FEELChecker().check("a" + String(repeating: ".b", count: 8_000)).findings == [])
    }

    /// A wrong type in a signature would cause false warnings.
    @Test func `built-in functions take and give only the types of their signatures`() throws {
        let texts = ["2027-01-31", "12:00:00", "2027-01-31T12:00:00", "P1D", "1", "true", "[1..2]", "YQ=="]
        let values = Samples.values + texts.map(FEELValue.string)
        for (name, function) in BuiltinFunction.all {
            for count in 0...2 {
                let source = "`\(name)`(\(["a", "b"].prefix(count).joined(separator: ", ")))"
                let expression = try FEELExpression(source)
                guard FEELChecker().check(source).findings.isEmpty else { continue }
                let isTyped = function.signatures.contains { $0.types.contains { !$0.isEmpty } }
                for first in values.prefix(count > 0 ? .max : 1) {
                    for second in count == 2 && isTyped ? Samples.values : [first] {
                        let scope = FEELContext([("a", first), ("b", second)])
                        let result = try? expression.evaluate(scope, environment: Samples.environment).value
                        guard let result, result != .null else { continue }
                        let types = ["a": StaticType(.init(of: first)), "b": StaticType(.init(of: second))]
                        let report = FEELChecker(NameScope(types)).check(source)
                        #expect(report.findings == [] && report.type.mayBe(.init(of: result)), "\(source) of \(scope)")
                    }
                }
            }
        }
    }
}
