import Basics
import ProcessEngine
import StateStore
import Testing
import Tiers

/// Random nestings of groups, branches, races, loops, calls and time-outs, with workers that are slow and fail. The
/// judge knows only the jobs that workers have seen.
@Suite struct RandomCleanupTests {
    @Test(arguments: 0..<4) func `each finally runs once, and each effect is undone once`(part: UInt64) throws {
        for seed in Tier.seeds(24, of: 1...120) where seed % 4 == part {
            var bundles = RandomBundles(random: SplitMix64(seed: seed))
            bundles.addRoot()
            var limits = EngineLimits()
            if seed % 3 == 0 { (limits.stepsPerCommand, limits.childrenPerStep) = (3, 1) }
            try scenario(limits: limits) { engine in
                for text in bundles.texts { try engine.deploy(bundle: text) }
                var workers = RandomWorkers(engine: engine, random: bundles.random)
                let run = try engine.start("root", ["at": #""""#])
                try workers.workUntilNothingIsLeft()
                let faults = try workers.faults() + engine.stuckElements() + engine.faults()
                let story = (["seed \(seed)"] + bundles.texts + workers.story).joined(separator: "\n")
                #expect(try faults.isEmpty && engine.instanceState(run) == .terminated, "\(faults)\n\(story)")
            }
        }
    }
}

/// Each job gets a `name` that is unique in its run. The run always fails in the end, so everything is to be undone.
private struct RandomBundles {
    var random: SplitMix64
    private(set) var texts: [String] = []
    private var count = 0

    init(random: SplitMix64) { self.random = random }

    mutating func addRoot() {
        let timeout = random.chance(30) ? ", timeout: \(3 + random.next(below: 20))s" : ""
        let steps = "\(step(depth: 4, at: "at")), \(step(depth: 3, at: "at")), fail: {code: END, end: true}"
        add("root", "steps: [\(steps)], onError: [fail: {code: END, end: true}]\(timeout)")
    }

    private mutating func add(_ name: String, _ body: String) {
        texts.append("{name: \(name), inputs: {at: string}, \(body)}")
    }

    /// - Parameter at: an expression for the calls and items around the step.
    private mutating func step(depth: Int, at: String) -> String {
        count += 1
        let number = count
        func job(_ type: String) -> String { "job: \(type), with: {name: '=\(at) + \"/\(number)\"'}" }
        func inner() -> String { step(depth: depth - 1, at: at) }
        let undo = "undo: [{\(job("undo"))}\(random.chance(30) ? ", wait: 2s, {\(job("note"))}" : "")]"
        let finally = "finally: [\(random.chance(30) ? "wait: 2s, " : ""){\(job("open"))}]"
        var options = random.chance(25) ? ", timeout: \(1 + random.next(below: 8))s" : ""
        if random.chance(25) { options += ", onError: [{\(job("note"))}]" }
        switch random.next(below: depth <= 0 ? 6 : 18) {
        case 0, 1: return "{\(job("effect")), \(undo)}"
        case 2: return "{\(job("risk"))}"
        case 3: return "{wait: \(1 + random.next(below: 9))s}"
        case 4: return "{steps: [{\(job("effect"))}], \(undo)\(options)}"
        case 5:
            add("b\(number)", "steps: [{job: effect, with: {name: =at}}]")
            return "{call: b\(number), with: {at: '=\(at) + \"/\(number)\"'}, \(undo)\(options)}"
        case 6, 7: return "{steps: [\(inner()), \(inner())]\(options)}"
        case 8, 9, 10: return "{steps: [{\(job("close"))}, \(inner())], \(finally)\(options)}"
        case 11, 12: return "{parallel: [\(inner()), \(inner())]\(options)}"
        case 13, 14: return "{race: [\(inner()), \(inner())]\(options)}"
        case 15:
            let item = step(depth: depth - 1, at: "\(at) + \"/i\" + string(i\(number))")
            let concurrency = 1 + random.next(below: 3)
            return "{each: [1, 2, 3], as: i\(number), concurrency: \(concurrency), steps: [\(item)]\(options)}"
        default:
            let name = "with: {name: =at}"
            let steps = "{job: close, \(name)}, \(step(depth: depth - 1, at: "at"))"
            add("b\(number)", "steps: [\(steps)], finally: [{job: open, \(name)}]")
            let place = "'=\(at) + \"/\(number)\"'"
            return "{call: b\(number), with: {at: \(place)}\(options)}"
        }
    }
}

private struct RandomWorkers {
    let engine: EngineHarness
    var random: SplitMix64
    /// What workers have done, like `effect /3/i1/7`.
    private(set) var story: [String] = []
    private var taken: [Answer.ActivatedJob] = []
    private var refused: [String] = []

    init(engine: EngineHarness, random: SplitMix64) { (self.engine, self.random) = (engine, random) }

    mutating func workUntilNothingIsLeft() throws {
        for _ in 0..<5_000 {
            let offered = try engine.offered()
            if offered.isEmpty, taken.isEmpty, try engine.state.nextDueTime() == nil { return }
            if !offered.isEmpty, random.chance(70) {
                taken += try engine.activate(offered[random.next(below: offered.count)], limit: 1, timeout: 3_600_000)
            } else if !taken.isEmpty, random.chance(60) {
                try finish(taken.remove(at: random.next(below: taken.count)))
            } else {
                try engine.pass(milliseconds: 700)
            }
        }
    }

    private mutating func finish(_ job: Answer.ActivatedJob) throws {
        let line = "\(job.type) \(job.name)"
        do {
            if random.chance(job.type == "risk" ? 60 : job.type == "effect" ? 10 : 0) {
                try engine.spoil(job)
                story.append("failed \(line)")
            } else {
                // The effect is there, whether or not the engine takes the report.
                story.append(line)
                try engine.complete(job.key)
            }
        } catch is Rejection {
            if job.type != "risk", job.type != "note" { refused.append("\(line) was canceled at work") }
        }
    }

    func faults() throws -> [String] {
        func places(_ type: String, _ name: Substring) -> [Int] {
            story.indices.filter { story[$0] == "\(type) \(name)" }
        }
        // A completed call keeps its effects.
        let kept = try StateDump.processInstances(engine.state).filter { $0.state == .completed }
            .compactMap { try engine.variable("at", in: $0.key).map { String($0.dropFirst().dropLast()) + "/" } }
        var faults = refused
        for (place, line) in story.enumerated() {
            let words = line.split(separator: " ")
            let (name, isOnce) = (words[1], places(String(words[0]), words[1]).count == 1)
            switch words[0] {
            case "close":
                if places("open", name).filter({ $0 > place }).count != 1 { faults.append("\(name) stays closed") }
            case "effect":
                let undone = places("undo", name).filter { $0 > place }
                if undone.isEmpty, !kept.contains(where: name.hasPrefix) { faults.append("\(name) is not undone") }
            case "undo": if places("effect", name).isEmpty { faults.append("\(name) is undone for nothing") }
            default: if words[0] != "open" { continue }
            }
            if !isOnce { faults.append("\(line) is repeated") }
        }
        return faults
    }
}

extension Answer.ActivatedJob {
    fileprivate var name: String { String((texts["name"] ?? "").dropFirst().dropLast()) }
}
