import Testing

@testable import HTTPAPI

@Suite struct AnswerWatchTests {
    @Test func `a loop polls only for a client that has the server to itself`() {
        let arrivals = AnswerWatch.Arrivals()
        let (one, other) = (AnswerWatch(arrivals), AnswerWatch(arrivals))

        let isAlone = [one, one, other, one, other, other].map { $0.noteRequest() }

        #expect(isAlone == [false, true, false, false, false, true])
    }
}
