import JSON
import JobKit
import JobSchema
import Testing

/// What a transform says about data that does not fit it, and what a strict one then does.
@Suite struct WarningTests {
    /// Apostrophes stand for quotes.
    private static let rows = """
        [{'id':7,'total':'250','note':'7','a':1,'b':null,'billing':{'firm':'Acme'},'lines':[{'id':1,'n':2},{'n':null}]},
         {'id':8,'total':'20','note':'none','a':2,'b':3,'billing':{},'lines':[{'id':2,'n':1}]}]
        """

    private static func attempt(_ policy: WarningPolicy = WarningPolicy()) -> Attempt {
        Attempt(jobKey: "7", number: 1, idempotencyKey: "5/6", warningPolicy: policy, leaseEnd: .max)
    }

    /// The lines of the log that are warnings.
    private static func warnings(_ with: String, on bench: Workbench) async throws -> [String] {
        let attempt = Self.attempt()
        try await bench.run("transform", with.replacing("'", with: "\""), attempt)
        return attempt.wholeLog().map(\.text).joined().split(separator: "\n").map(String.init)
            .filter { $0.hasPrefix("Warning: ") }
    }

    private static func names(_ warnings: [String]) -> String {
        warnings.compactMap { $0.split(separator: "[").last?.dropLast() }.joined(separator: " ")
    }

    @Test func `an expression warns exactly if it takes a null for a value`() async throws {
        let cases: [(map: String, names: String)] = [
            ("if total >= 50 then 0 else 1", "type-mismatch"), ("count([total][item > 5])", "type-mismatch"),
            ("total in [250, 20]", "type-mismatch"), ("list contains([250], total)", "type-mismatch"),
            ("if number(note) > 5 then 1 else 0", "failed-expression"), ("number(note) = 7", "failed-expression"),
            ("billing.zip", "unknown-name"), ("for l in lines return l.qty", "unknown-name"),
            ("sum(for l in lines return l.qty)", "unknown-name null-operand"),
            ("string join(lines.name)", "unknown-name"), ("billing.zip = 1", "unknown-name"),
            ("{id: a, order: id}", "hidden-field"), ("a + b", "null-operand"), ("note + billing.firm", "null-operand"),
            ("get or else(sum(lines.n), 0)", "null-operand"), ("sum([b])", "null-operand"),
            ("get or else(sum([b]), 0)", ""),
            ("billing.firm", ""), ("lines.id", ""), ("get or else(billing.zip, 0)", ""), ("billing.zip = null", ""),
            ("is defined(billing.zip)", ""), ("get or else(number(note), 0)", ""), ("get or else(a + b, 0)", ""),
            ("{n: number(note), r: if n = null then 0 else n}.r", ""), ("total = 1 or a > 0", ""), ("b + 1", ""),
            ("a * b", ""), ("if b > 1 then 1 else 0", ""), ("sum(lines.n[item != null])", ""), ("a in [5, 6]", ""),
            ("{id: id, order: id}", ""), ("{x: a, order: x}", ""), ("{id: a, order: row.id}", ""),
            ("(for i in 1..20 return if i = 1 then {} else {k: i})[item.k = 0]", ""),
        ]
        try await Workbench.with { bench in
            for (map, expected) in cases {
                let with = "{'from':{'rows':\(Self.rows.replacing("\n", with: ""))},'map':'\(map)'}"
                let found = Self.names(try await Self.warnings(with, on: bench))
                #expect(found == expected, "\(map)")
            }
        }
    }

    @Test func `a warning has a count and an example`() async throws {
        try await Workbench.with { bench in
            let with = "{'from':{'rows':[{'n':1},{'n':'2'},{'n':'3'}]},'map':'if n > 1 then 1 else 0'}"
            let found = try await Self.warnings(with, on: bench).joined()
            #expect(found.contains(#"Can't compare string with number (2 rows, first row 2: "2" and 1)"#), "\(found)")
        }
    }

    @Test func `a lookup warns of an empty or cut-off file, and of keys that miss by their spelling`() async throws {
        let cases: [(file: String, key: String, names: String)] = [
            ("k,v\nA1,1\n", "A1", ""), ("k,v\nA1,1\n", "B2", ""), ("k,v\n", "A1", ""), ("k,v\nA1,\"1\"", "A1", ""),
            ("k,v\n10,1\n", "1", ""), ("", "A1", "empty-file"), ("k,v\nA1,1", "A1", "cut-off-file"),
            ("k,v\nA1  ,1\n", "A1", "key-spelling"), ("k,v\nA1,1\n", " a1", "key-spelling"),
            ("k,v\n007,1\n", "7", "key-spelling"), ("k,v\n7.5,1\n", "7.50", "key-spelling"),
            ("k,v\nA1,1\nA1 ,2\n", "A1", "key-spelling"), ("k,v\nA1,1\nB2 ,2\n", "A1", ""),
        ]
        try await Workbench.with { bench in
            for (file, key, expected) in cases {
                try bench.write("a.csv", file)
                let lookup = "{'from':{'file':'a.csv'},'key':['k'],'onMissing':'keep','onSeveral':'list'}"
                let with = "{'from':{'rows':[{'k':'\(key)'}]},'lookup':{'a':\(lookup)}}"
                let found = Self.names(try await Self.warnings(with, on: bench))
                #expect(found == expected, "\(file) \(key)")
            }
        }
    }

    @Test func `skipped rows give a warning only if all rows are bad`() async throws {
        let cases: [(rows: String, names: String)] = [
            ("{'n':'a'},{'n':'b'}", "only-bad-rows"), ("{'n':'a'},{'n':2}", ""), ("{'n':'a'},{'n':0}", ""), ("", ""),
        ]
        try await Workbench.with { bench in
            for (rows, expected) in cases {
                let rules = "'schema':{'n':{'type':'integer'}},'where':'n > 1','onError':'skip'"
                let found = Self.names(try await Self.warnings("{'from':{'rows':[\(rows)]},\(rules)}", on: bench))
                #expect(found == expected, "\(rows)")
            }
        }
    }

    @Test func `a strict job publishes no file unless it accepts the warning`() async throws {
        try await Workbench.with { bench in
            let with = #"{"from":{"rows":[{"a":{}}]},"map":"{zip: a.zip}","to":{"file":"out.csv"}}"#
            let failure = try await bench.failure("transform", with, Self.attempt(WarningPolicy(isStrict: true)))
            #expect(failure.description.hasPrefix("WARNING: No row has 'a.zip'") && bench.names.isEmpty)

            let accepting = Self.attempt(WarningPolicy(isStrict: true, accepted: [.unknownName]))
            let result = try await bench.run("transform", with, accepting)
            #expect(result.objectValue?["warnings"] == nil && bench.names == ["out.csv"])
        }
    }
}
