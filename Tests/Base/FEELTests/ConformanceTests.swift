import FEEL
import Testing

struct ConformanceTests {
    @Test(.enabled(if: TestData.hasConformanceSuite && TestData.hasZones, "needs the suite and zone files"))
    func `the FEEL cases of the DMN conformance suite pass`() throws {
        let report = try ConformanceSuite.run(TestData.conformanceSuite)

        print("conformance: \(report.passed) of \(report.runnable) passed, skipped \(report.skipped)")
        print("conformance: \(report.refused.count) of the passed ones were refused by the parser")
        for refusal in report.refused { print("conformance refused: \(refusal)") }
        for failure in report.failures { print("conformance failure: \(failure)") }
        // Known differences: fractions of a second count in comparisons.
        let known = ["0068-feel-equality time_005", "0068-feel-equality datetime_003_a"]
        #expect(report.runnable >= 3319)
        #expect(report.failures.filter { failure in !known.contains { failure.hasPrefix($0 + ":") } } == [])
    }
}
