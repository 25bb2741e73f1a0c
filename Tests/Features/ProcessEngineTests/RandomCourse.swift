import Basics
import ProcessEngine

/// One random model, and what happens to its instances: all of it follows from a seed, and any part may be left out.
struct RandomCourse {
    let seed: UInt64
    /// Whether operators change where instances go on. Then some may wait for ever, for what nobody brings.
    let isChanged: Bool
    /// Set for a model with regions, service nodes, webhooks, types and exclusions.
    var modelChanges: ModelChanges?
    /// Seeds of what happens, one after the other.
    var steps: [UInt64]
    /// Seeds of blocks that the model lacks.
    var omitted: Set<UInt64> = []

    /// The models that running instances are given.
    enum ModelChanges {
        case never, equal, any
    }

    init(seed: UInt64, isChanged: Bool, modelChanges: ModelChanges? = nil) {
        self.modelChanges = modelChanges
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
        /// What the instances have done, without keys.
        var story: [String] = []
        /// How often each kind of change was made or refused.
        var tally: [String: Int] = [:]

        /// What the first fault says, whatever it is about.
        var kind: [Substring]? {
            faults.first?.split(separator: " ").filter { word in !word.contains { $0.isNumber } }
        }
    }

    func file(_ name: String = "first", variation: UInt64 = 0) -> RandomModel.File {
        let variation = modelChanges.map { _ in RandomModel.Variation(seed: variation) }
        return RandomModel.file(seed: seed, without: omitted, name: name, variation: variation)
    }

    func run() -> Outcome {
        var outcome = runOnce()
        guard modelChanges == .equal, outcome.faults.isEmpty else { return outcome }
        var twin = self
        twin.modelChanges = .never
        let expected = twin.runOnce()
        outcome.faults = expected.faults
        if let (one, other) = zip(outcome.story + ["no more"], expected.story + ["no more"]).first(where: { $0 != $1 })
        {
            outcome.faults += ["changes to an equal model alter the outcome", "with: \(one)", "without: \(other)"]
        }
        return outcome
    }

    private func runOnce() -> Outcome {
        var outcome = Outcome()
        outcome.model = file()
        do {
            let world = try RandomWorld(self, outcome.model)
            do {
                outcome.faults = try world.run()
            } catch {
                outcome.faults = ["\(type(of: error)): \(error)"]
            }
            (outcome.notes, outcome.story, outcome.tally) = (world.notes, world.story, world.tally)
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
            for block in best.file().seeds where left > 0 {
                var next = best
                guard next.omitted.insert(block).inserted else { continue }
                if isWrong(next) { (best, isSmaller) = (next, true) }
            }
        }
        return best
    }

    /// What to look at, and how to have it again.
    static func report(_ course: RandomCourse) -> String {
        let small = course.shrunk(attempts: course.modelChanges == nil ? 200 : 40)
        let suite =
            course.modelChanges != nil
            ? "RandomVersionTests" : course.isChanged ? "RandomChangeTests" : "RandomModelTests"
        let outcome = small.run()
        return """
            seed \(course.seed) fails: \(course.run().faults.prefix(3).joined(separator: "; "))
            again: THALWEG_SEEDS=\(course.seed) with \(suite)
            made smaller: \(outcome.faults.joined(separator: "; "))
            \(outcome.notes.joined(separator: "\n"))
            \(outcome.model.text)
            """
    }
}
