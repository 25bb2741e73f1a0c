import ProcessEngine
import Randomness

/// One random model, and what happens to its instances: all of it follows from a seed, and any part may be left out.
struct RandomCourse {
    let seed: UInt64
    /// Whether operators change where instances go on. Then some may wait for ever, for what nobody brings.
    let isChanged: Bool
    /// Seeds of what happens, one after the other.
    var steps: [UInt64]
    /// Seeds of blocks that the model lacks.
    var omitted: Set<UInt64> = []

    init(seed: UInt64, isChanged: Bool) {
        var random = SplitMix64(seed: seed &+ (isChanged ? 9_000 : 77))
        self.seed = seed
        self.isChanged = isChanged
        self.steps = (0..<40 + random.next(below: 50)).map { _ in random.next() }
    }

    /// What came of a course.
    struct Outcome {
        /// What was wrong; empty if nothing was.
        var faults: [String] = []
        /// What was done, a line each.
        var notes: [String] = []
        var model = RandomModel.file(seed: 0)

        /// What the first fault says, whatever it is about.
        var kind: [Substring]? {
            faults.first?.split(separator: " ").filter { word in !word.contains { $0.isNumber } }
        }
    }

    func run() -> Outcome {
        var outcome = Outcome()
        outcome.model = RandomModel.file(seed: seed, without: omitted)
        do {
            let world = try RandomWorld(self, outcome.model)
            do {
                outcome.faults = try world.run()
            } catch {
                outcome.faults = ["\(type(of: error)): \(error)"]
            }
            outcome.notes = world.notes
        } catch {
            outcome.faults = ["the model cannot be used: \(error)"]
        }
        return outcome
    }

    /// The same with as few steps and blocks as still go wrong, found with so many attempts.
    func shrunk(attempts: Int = 200) -> RandomCourse {
        var best = self
        var left = attempts
        let kind = run().kind
        func isWrong(_ course: RandomCourse) -> Bool {
            left -= 1
            return course.run().kind == kind
        }
        var isSmaller = true
        while isSmaller, left > 0 {
            isSmaller = false
            var length = max(1, best.steps.count / 2)
            while length > 0, left > 0 {
                var place = 0
                while place < best.steps.count, left > 0 {
                    var next = best
                    next.steps.removeSubrange(place..<min(place + length, best.steps.count))
                    if isWrong(next) { (best, isSmaller) = (next, true) } else { place += length }
                }
                length /= 2
            }
            for block in RandomModel.file(seed: seed, without: best.omitted).seeds where left > 0 {
                var next = best
                guard next.omitted.insert(block).inserted else { continue }
                if isWrong(next) { (best, isSmaller) = (next, true) }
            }
        }
        return best
    }

    /// What to look at, and how to have it again.
    static func report(_ course: RandomCourse) -> String {
        let small = course.shrunk()
        let outcome = small.run()
        return """
            seed \(course.seed) fails: \(course.run().faults.prefix(3).joined(separator: "; "))
            again: THALWEG_SEEDS=\(course.seed) with \(course.isChanged ? "RandomChangeTests" : "RandomModelTests")
            made smaller: \(outcome.faults.joined(separator: "; "))
            \(outcome.notes.joined(separator: "\n"))
            \(outcome.model.text)
            """
    }
}
