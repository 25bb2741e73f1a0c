import Basics
import Testing

@Suite struct SplitMix64Tests {
    @Test func `the numbers are those of the authors' program`() {
        var random = SplitMix64(seed: 1_234_567)

        let numbers = (0..<5).map { _ in random.next() }

        let expected: [UInt64] = [
            6_457_827_717_110_365_317, 3_203_168_211_198_807_973, 9_817_491_932_198_370_423,
            4_593_380_528_125_082_431, 16_408_922_859_458_223_821,
        ]
        #expect(numbers == expected)
    }

    @Test func `bounded numbers and fractions stay within their bounds`() {
        var random = SplitMix64(seed: 1)

        for bound in 1..<200 {
            #expect((0..<bound).contains(random.next(below: bound)))
            #expect((0..<UInt64(bound)).contains(random.next(below: UInt64(bound))))
            #expect((0..<1.0).contains(random.fraction()))
        }
        #expect((0..<100).allSatisfy { _ in random.chance(100) })
        #expect((0..<100).allSatisfy { _ in !random.chance(0) })
    }
}
