import CommandLineClient
import JSON

/// The outcome of one test, or a file that could not be read.
struct TestResult {
    let file: String
    var name = ""
    var seconds = 0.0
    /// Why it has failed; empty if it has passed.
    let lines: [String]
    var isInvalid = false
    /// They do not change the outcome.
    var warnings: [String] = []

    var outcome: String { isInvalid ? "ERROR" : lines.isEmpty ? "PASS" : "FAIL" }

    func text(_ style: TextStyle) -> [String] {
        let title = TerminalText.sanitized(name.isEmpty ? file : "\(file): \(name)")
        let details = (lines + warnings.map { "warning: \($0)" }).flatMap { $0.split(separator: "\n") }.map {
            "    " + TerminalText.sanitized(String($0))
        }
        return ["\(lines.isEmpty ? style.good(outcome) : style.bad(outcome)) \(title)"] + details
    }
}

extension TestResult {
    init(file: String, invalid error: any Error) {
        self.init(file: file, lines: [ClientFailure(ofProject: error)?.message ?? "\(error)"], isInvalid: true)
    }
}

/// All results of a run of `thalweg test`, in the forms that people and CI servers read.
struct TestReport {
    /// In percent.
    let minimumCoverage: Int
    var results: [TestResult] = []
    var coverage: [Coverage.Subject] = []
    private let start = ContinuousClock.now

    init(minimumCoverage: Int) { self.minimumCoverage = minimumCoverage }

    var exitCode: ClientFailure.Code? {
        count("ERROR") > 0 ? .usage : count("FAIL") > 0 || percentage < minimumCoverage ? .refused : nil
    }

    private func count(_ outcome: String) -> Int { results.count { $0.outcome == outcome } }

    /// Rounded down, so that 100 means all.
    private var percentage: Int {
        let total = coverage.reduce(0) { $0 + $1.items.count }
        return total == 0 ? 100 : coverage.reduce(0) { $0 + $1.covered.count } * 100 / total
    }

    private static func decimal(_ seconds: Double) -> String {
        let milliseconds = Int(seconds * 1_000)
        return "\(milliseconds / 1_000)." + String(1_000 + milliseconds % 1_000).dropFirst()
    }

    var summary: [String] {
        let subjects = coverage.map { subject in
            let missed = subject.missed.prefix(8).joined(separator: ", ") + (subject.missed.count > 8 ? ", …" : "")
            return "  \(subject.id): \(subject.summary)" + (missed.isEmpty ? "" : " (not covered: \(missed))")
        }
        let shortfall = percentage < minimumCoverage ? ", below the minimum of \(minimumCoverage) %" : ""
        let errors = count("ERROR") > 0 ? ", \(count("ERROR")) invalid" : ""
        let time = Self.decimal((ContinuousClock.now - start) / .seconds(1))
        return [""] + (subjects.isEmpty ? [] : ["Coverage: \(percentage) %\(shortfall)"] + subjects + [""])
            + ["\(count("PASS")) passed, \(count("FAIL")) failed\(errors) in \(time) s"]
    }

    var json: JSONValue {
        func list(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }
        let tests = results.map {
            JSONValue(members: [
                "file": .string($0.file), "name": .string($0.name), "outcome": .string($0.outcome),
                "details": list($0.lines), "warnings": list($0.warnings),
            ])
        }
        let subjects = coverage.map {
            JSONValue(members: [
                "id": .string($0.id), "kind": .string($0.isProcess ? "process" : "decision"),
                "covered": list($0.items.filter($0.covered.contains)), "missed": list($0.missed),
            ])
        }
        return JSONValue(members: [
            "passed": .integer(count("PASS")), "failed": .integer(count("FAIL")), "invalid": .integer(count("ERROR")),
            "coveragePercent": .integer(percentage), "tests": .array(tests), "coverage": .array(subjects),
        ])
    }

    var junit: String {
        func totals(_ results: [TestResult]) -> String {
            let (failures, errors) = (results.count { $0.outcome == "FAIL" }, results.count(where: \.isInvalid))
            let time = Self.decimal(results.reduce(0) { $0 + $1.seconds })
            return "tests=\"\(results.count)\" failures=\"\(failures)\" errors=\"\(errors)\" time=\"\(time)\""
        }
        var lines = ["<?xml version=\"1.0\" encoding=\"UTF-8\"?>", "<testsuites name=\"thalweg\" \(totals(results))>"]
        for (path, suite) in Dictionary(grouping: results, by: \.file).sorted(by: { $0.key < $1.key }) {
            let file = path.markupEscaped
            lines.append("  <testsuite name=\"\(file)\" \(totals(suite))>")
            for test in suite {
                let (name, tag) = (
                    test.name.isEmpty ? file : test.name.markupEscaped, test.isInvalid ? "error" : "failure"
                )
                let message = test.lines.prefix(3).joined(separator: " ").markupEscaped
                let details = (test.lines + test.warnings).map(\.markupEscaped).joined(separator: "\n")
                lines.append(
                    "    <testcase classname=\"\(file)\" name=\"\(name)\" time=\"\(Self.decimal(test.seconds))\">"
                        + (test.lines.isEmpty ? "" : "<\(tag) message=\"\(message)\">\(details)</\(tag)>")
                        + "</testcase>"
                )
            }
            lines.append("  </testsuite>")
        }
        return (lines + ["</testsuites>", ""]).joined(separator: "\n")
    }
}
