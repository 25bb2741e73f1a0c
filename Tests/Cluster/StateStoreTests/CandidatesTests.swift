import Basics
import Testing

@testable import StateStore

@Suite struct CandidatesTests {
    @Test(arguments: [false, true]) func `the first keys are those of a sorted list`(isDescending: Bool) {
        var random = SplitMix64(seed: 7)
        func key() -> Int64 { Int64(random.next(below: 300)) }
        for count in 1...60 {
            // given
            let candidates = Candidates(indexed: (0..<count).map { _ in key() }, pending: (0..<200).map { _ in key() })
            let range = (first: key() - 100, last: key() + 100)
            let sorted = candidates.all.filter { $0 >= range.first && $0 <= range.last }.sorted()

            // when
            let found = candidates.first(count, in: range, isDescending: isDescending)

            // then
            #expect(found == Array((isDescending ? sorted.reversed() : sorted).prefix(count)))
        }
    }
}
