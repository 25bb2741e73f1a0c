import BPMNParsing
import BuiltInJobs
import Bundles
import Testing

/// What the author of a faulty bundle is told.
@Suite struct FindingTests {
    private func findings(_ bytes: [UInt8]) -> [ValidationFinding] {
        do {
            _ = try CompiledBundle.compile(bytes, fileName: "a.bundle.yaml", jobs: BuiltInJobs.declarations)
            return []
        } catch {
            return error.findings
        }
    }

    private func findings(_ text: String) -> [ValidationFinding] { self.findings(Array(text.utf8)) }

    @Test func `all faults are told at once, each with its line and step`() {
        let found = self.findings(
            """
            name: faulty
            inputs:
              day: {tpye: date}
            steps:
              - id: fetch
                http: {ulr: "https://example.com"}
                retries: 3
              - id: fetch-more
                shel: ./more.sh
              - job: tell
                with: {text: =fetsh.body}
            """
        )

        #expect(found.map(\.line) == [3, 6, 7, 8, 11])
        #expect(found.map(\.elementID) == [nil, "fetch", "fetch", "fetch-more", nil])
        #expect(found.map(\.advice) == ["type", "url", "retry", "shell", "fetch"].map { "Did you mean '\($0)'?" })
    }

    @Test func `an input's type that is nearly a built-in one gets a warning`() throws {
        let text = "name: a\ninputs:\n  day: dat\nsteps:\n  - job: tell\n"

        let bundle = try CompiledBundle.compile(
            Array(text.utf8),
            fileName: "a.bundle.yaml",
            jobs: BuiltInJobs.declarations
        )

        #expect(
            bundle.warnings == [
                "a.bundle.yaml:3: warning: 'dat' is taken for a deployed data type. Did you mean 'date'?"
            ]
        )
    }

    @Test(arguments: [
        ("[]", "a list of steps in 'steps', not an empty list"),
        ("[hello]", "Write what it does"),
        ("[{id: a-b, job: x}]", "Did you mean 'a_b'?"),
        ("[{id: in, job: x}]", "Words of FEEL"),
        ("[{id: error, job: x}]", "reserved by bundles"),
        ("[{id: a, job: x}, {id: a, job: y}]", "used twice"),
        ("[{job: x, shell: y}]", "'shell' and 'job'"),
        ("[{job: x, job: y}]", "occurs twice"),
        ("[{job: x, <<: {id: a}}]", "cannot be merged"),
        ("[{job: 'thalweg:http'}]", "Write the key 'http'"),
        ("[{job: x, headers: {a: =1}}]", "a fixed text"),
        ("[{call: x, retry: 3}]", "allowed beside 'call'"),
        ("[{job: x, retry: 0}]", "from 1 to 1000000"),
        ("[{job: x, retry: {jitter: 2}}]", "from 0 to 1"),
        ("[{job: x, retry: {on: [A]}}]", "Did you mean 'retryOn'?"),
        ("[{job: x, timeout: 30}]", "like 500ms"),
        ("[{job: x, else: [job: y]}]", "'else' needs an 'if'"),
        ("[{job: x, if: 1 == 1}]", "a single '='"),
        ("[{set: 1}]", "An 'id' is required on a 'set' step"),
        ("[{each: [1]}]", "key 'steps' is missing"),
        ("[{file: {action: cpy, path: a}}]", "Did you mean 'copy'?"),
        ("[{http: {body: 1}}]", "'url' or 'connection'"),
        ("[{shell: 'rm ${{ 1 }}'}]", "run as a command"),
        ("[{http: 'a${{ 1'}]", "Close the expression"),
        ("[{wait: {message: a}}]", "'message' with 'correlationKey'"),
        ("[{wait: {until: tomorrow}}]", "'tomorrow'"),
        ("[fail: A, job: x]", "after 'fail'"),
        ("[{job: x, if: a.ok}, {id: a, job: y}]", "runs later"),
        ("[parallel: [{id: a, job: x}, {job: y, if: a.ok}]]", "at the same time"),
        ("[{each: [1], steps: [{id: a, job: x}]}, {job: y, if: a.ok}]", "inside a loop"),
        ("[{id: a, each: [1], steps: [job: x]}, {job: y, if: a = 1}]", "has no result"),
        ("[{job: x, with: {a: =item}}]", "only in the steps of its 'each'"),
        ("[{job: x, with: {a: =error}}]", "only in 'onError'"),
        ("[{job: x, with: {a: '=[1, nobody]'}}]", "Declare it under 'inputs'"),
        ("[{job: x, finally: [{job: y, undo: [job: z]}]}]", "'undo' is not allowed inside 'finally'"),
        ("[{steps: [{job: x, undo: [job: y]}], undo: [job: z]}]", "both on a group"),
        ("[job: x]\ninputs: {a: {type: string, default: 7}}", "Put it in quotes"),
        ("[job: x]\ninputs: {a: {default: =b}, b: any}", "only the inputs before it"),
        ("[job: x]\n---\nname: b", "a file of its own"),
        ("[transform: {from: {fiel: a.csv}}]", "Did you mean 'file'?"),
        ("[transform: {from: a.csv}]", "keys with values, or an expression"),
        ("[transform: {from: {file: a.csv}, schema: {n: {type: numbr}}}]", "Did you mean 'number'?"),
        ("[transform: {from: {file: a.csv}, map: 'n *'}]", "of 'n *'"),
        ("[job: !shell x]", "Tags such as"),
        ("[job: *x]", "before its alias"),
        (#"[job: "\0"]"#, "a control character"),
        ("\n  - job: a: b", "single quotes"),
    ])
    func `a fault is one finding that says what to do`(steps: String, expected: String) {
        let found = self.findings("name: test\nsteps: " + steps)

        #expect(found.count == 1, "\(found)")
        #expect(found.first?.description.contains(expected) ?? false, "\(found)")
        #expect(found.first?.line ?? 0 >= 2)
    }

    @Test(arguments: [
        "rows[price > 3]", "for r in rows return r.a", "some r in rows satisfies r > 1", "{a: 1, b: a}.b",
        "sort(rows, function(x, y) x > y)", "camunda.vars.env.shop", "count(rows[name = \"] no\" and size > 1])",
    ])
    func `names that an expression brings itself are no fault`(expression: String) {
        #expect(self.findings("name: a\ninputs: {rows: list}\nsteps:\n- id: b\n  set: '=\(expression)'").isEmpty)
    }

    @Test func `files that would take much time or memory are refused`() {
        var bomb = "a0: &a0 [x, x, x, x, x, x, x, x, x]\n"
        var deepening = "a0: &a0 x\n"
        for level in 1...60 {
            bomb += "a\(level): &a\(level) [" + String(repeating: "*a\(level - 1), ", count: 9) + "]\n"
            deepening += "a\(level): &a\(level) [*a\(level - 1)]\n"
        }
        let files = [
            bomb, deepening, String(repeating: "[", count: 200_000), String(repeating: "- ", count: 100_000),
            String(repeating: "#", count: 300_000),
            "a: &a \(String(repeating: "x", count: 100_000))\nb: [*a, *a, *a]",
            "name: a\nsteps: [" + String(repeating: "job: x, ", count: 501) + "]",
        ]

        for file in files { #expect(self.findings(file).map(\.rule) == [.bundleTooLarge], "\(file.prefix(40))") }
    }

    @Test func `what goes beyond the limits of models is told in the bundle's terms`() {
        let levels = 16
        let steps =
            String(repeating: "[{timeout: 1h, onError: [job: e], race: ", count: levels) + "[job: x]"
            + String(repeating: "}]", count: levels)

        let found = self.findings("name: a\n\nsteps: " + steps)

        #expect(!found.isEmpty && found.allSatisfy { $0.line == 3 && $0.advice.contains("this one calls") }, "\(found)")
    }

    @Test func `bytes that are no text, and no bytes at all, are refused`() {
        #expect(self.findings(Array("name: a\nb: ".utf8) + [0xFF]).map(\.line) == [2])
        #expect(self.findings([]).map(\.rule) == [.bundleValue])
    }
}
