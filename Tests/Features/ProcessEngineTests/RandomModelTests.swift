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

/// Models with regions, service nodes, webhooks, types and exclusions, whose instances are rewound and given other
/// models while they run.
@Suite struct RandomVersionTests {
    @Test func `a change to an equal model alters no outcome`() {
        RandomSeeds.run(.equal, seeds: Tier.isLong ? 1...20 : 7...8, expecting: ["ad hoc", "to a version", "by a map"])
    }

    @Test func `an accepted change keeps each compensation, exclusion and awaited message`() {
        let expected = [
            "ad hoc", "to a version", "by a map", "rewind", "excluded", "COMP_UNMAPPED", "EXCLUSION_LOST",
            "MESSAGE_LOST", "VAR_TYPE", "PAST_INSERT",
        ]
        RandomSeeds.run(.any, seeds: Tier.isLong ? 1...56 : 5...6, expecting: expected)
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
            run(RandomCourse(seed: seed, isChanged: isChanged))
        }
    }

    /// - Parameter expecting: what must have happened at least once, or the seeds prove little.
    static func run(_ changes: RandomCourse.ModelChanges, seeds: ClosedRange<UInt64>, expecting: [String]) {
        var tally: [String: Int] = [:]
        for seed in chosen ?? seeds {
            let outcome = run(RandomCourse(seed: seed, isChanged: false, modelChanges: changes))
            tally.merge(outcome.tally, uniquingKeysWith: +)
            if chosen != nil { print("seed \(seed), \(changes): \(outcome.tally)") }
        }
        if chosen == nil { #expect(expecting.filter { tally[$0] == nil } == [], "\(tally)") }
    }

    @discardableResult
    private static func run(_ course: RandomCourse) -> RandomCourse.Outcome {
        let outcome = course.run()
        guard let kind = outcome.kind else { return outcome }
        let isNew = known.withLock { $0.insert(kind).inserted }
        let repeated = "seed \(course.seed) fails as well: \(outcome.faults.prefix(3).joined(separator: "; "))"
        Issue.record("\(isNew ? RandomCourse.report(course) : repeated)")
        return outcome
    }
}
