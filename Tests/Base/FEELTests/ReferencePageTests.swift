import FEEL
import Foundation
import Testing

/// What docs/reference/feel.md says.
struct ReferencePageTests {
    /// The last two cells of a row: an example, and what it gives.
    struct Example: Sendable, CustomTestStringConvertible {
        let source: String
        let result: String
        /// The tests that `source` has to pass, in rows about them.
        let tests: String?

        var testDescription: String { self.source }
    }

    private static let page: String = {
        let root = URL(fileURLWithPath: #filePath).resolvingSymlinksInPath()
            .deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent().deletingLastPathComponent()
        return (try? String(contentsOf: root.appendingPathComponent("docs/reference/feel.md"), encoding: .utf8)) ?? ""
    }()

    static let examples: [Example] = ReferencePageTests.page.split(separator: "\n").compactMap { line in
        let cells = line.components(separatedBy: " | ")
        guard line.hasPrefix("| "), cells.count == 4, cells[2] != "example" else { return nil }
        let result = cells[3].replacing(" |", with: "").trimmingCharacters(in: ["`"])
        let parts = cells[2].components(separatedBy: "` passes `")
        return Example(
            source: parts[0].trimmingCharacters(in: ["`"]),
            result: result,
            tests: parts.count == 2 ? parts[1].trimmingCharacters(in: ["`"]) : nil
        )
    }

    private let environment = FEELEnvironment(nowEpochMilliseconds: 1_801_396_800_000, timeZoneRules: TestData.zones)

    @Test(arguments: ReferencePageTests.examples)
    func `an example gives what the page says`(example: Example) throws {
        let result = try value(example.result, FEELContext(), self.environment)
        if let tests = example.tests {
            let tested = try value(example.source, FEELContext(), self.environment)
            let outcome = try FEELUnaryTests(tests)
                .evaluate(tested, scope: FEELContext(), environment: self.environment)
            #expect(outcome.value == result)
        } else {
            let actual = try value(example.source, FEELContext(), self.environment)
            let scope = FEELContext([("actual", actual), ("result", result)])
            #expect(try value("actual = result", scope) == .boolean(true), "it gives \(actual)")
        }
    }

    @Test func `the page has every function`() {
        let missing = FEELFunction.builtinNames.filter { name in
            !ReferencePageTests.page.contains("`\(name)(") && !ReferencePageTests.page.contains("name is `\(name)`")
        }

        #expect(ReferencePageTests.examples.count > 100)
        #expect(missing == [])
    }
}
