import Foundation
import Synchronization
import Testing
import Tiers

/// Random models, random workers, people, operators, limits and crashes: whatever happens, the books are right, every
/// instance ends, each block is left as often as it was entered, and nothing is left of anything.
@Suite struct RandomModelTests {
    @Test(arguments: 0..<RandomSeeds.partCount)
    func `instances of random models end and leave nothing behind`(part: UInt64) {
        RandomSeeds.run(part: part, isChanged: false)
    }
}

/// The same with operators who have instances go on elsewhere while they run. Some may wait for ever then, but the
/// books stay right, and all can be canceled.
@Suite(.long) struct RandomChangeTests {
    @Test(arguments: 0..<RandomSeeds.partCount)
    func `whatever is changed while instances run, the books are right`(part: UInt64) {
        RandomSeeds.run(part: part, isChanged: true)
    }
}

/// The seeds that are run: some, or those of `THALWEG_SEEDS`, `FIRST` or `FIRST..LAST`.
enum RandomSeeds {
    static let partCount: UInt64 = 8

    private static let chosen: ClosedRange<UInt64>? = ProcessInfo.processInfo.environment["THALWEG_SEEDS"].map { text in
        let ends = text.split(separator: ".").compactMap { UInt64($0) }
        guard let first = ends.first, let last = ends.last, first <= last else {
            preconditionFailure("Expected THALWEG_SEEDS to be FIRST or FIRST..LAST, but got '\(text)'")
        }
        return first...last
    }

    private static let usual: ClosedRange<UInt64> = Tier.isLong ? 1...72 : 1...24

    /// Faults that were shown already: others of the kind have the same reason, more often than not.
    private static let known = Mutex<Set<[Substring]>>([])

    static func run(part: UInt64, isChanged: Bool) {
        for seed in chosen ?? usual where seed % partCount == part {
            // Whatever ends the process is found by this line.
            if chosen != nil { print("seed \(seed)\(isChanged ? ", changed" : "")") }
            let course = RandomCourse(seed: seed, isChanged: isChanged)
            let outcome = course.run()
            guard let kind = outcome.kind else { continue }
            let isNew = known.withLock { $0.insert(kind).inserted }
            Issue.record("\(isNew ? RandomCourse.report(course) : "seed \(seed) fails as well: \(outcome.faults[0])")")
        }
    }
}
