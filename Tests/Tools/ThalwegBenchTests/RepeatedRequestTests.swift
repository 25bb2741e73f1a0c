import Testing

@testable import thalweg_bench

@Suite struct RepeatedRequestTests {
    @Test func `answers are counted by their status`() throws {
        let report = "finished in 1.00s\nstatus codes: 5 2xx, 0 3xx, 2 4xx, 1 5xx\n"

        let answers = try #require(RepeatedRequest.Answers(report: report))

        #expect([answers.successes, answers.refusals, answers.serverErrors] == [5, 2, 1])
    }

    @Test(arguments: ["", "status codes: 5 2xx"]) func `half a report counts for nothing`(text: String) {
        #expect(RepeatedRequest.Answers(report: text) == nil)
    }
}
