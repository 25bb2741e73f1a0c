/// Shrinks a failing run where that is cheap: fewer kinds of faults, a shorter time, fewer faults.
///
/// A smaller run takes a different course, so each attempt is a new run and counts if it fails in any way.
package struct Shrinker {
    private let scenario: any Scenario
    private let seed: UInt64
    /// The remaining number of runs.
    private var attempts: Int

    package init(_ scenario: any Scenario, seed: UInt64, attempts: Int = 80) {
        self.scenario = scenario
        self.seed = seed
        self.attempts = attempts
    }

    /// The smallest options found under which the seed still fails, with that run's report.
    package mutating func shrink(
        _ options: ScenarioOptions,
        failing report: ScenarioReport
    ) -> (options: ScenarioOptions, report: ScenarioReport) {
        var best = (options: options, report: report)
        var time = (report.simulatedTime + 1) / 2
        while time > 50, self.improve(&best, { $0.faultyTime = min($0.faultyTime ?? .max, time) }) { time /= 2 }
        for kind in report.faults.keys.sorted() {
            _ = self.improve(&best) { $0.disabledFaults.insert(kind) }
        }
        var limit = best.report.faults.values.reduce(0, +) / 2
        while limit > 0, self.improve(&best, { $0.faultLimit = min($0.faultLimit ?? .max, limit) }) { limit /= 2 }
        return best
    }

    private mutating func improve(
        _ best: inout (options: ScenarioOptions, report: ScenarioReport),
        _ change: (inout ScenarioOptions) -> Void
    ) -> Bool {
        guard self.attempts > 0 else { return false }
        self.attempts -= 1
        var options = best.options
        change(&options)
        let report = self.scenario.run(seed: self.seed, options: options)
        guard !report.violations.isEmpty, report.events <= best.report.events else { return false }
        best = (options, report)
        return true
    }
}

extension ScenarioOptions {
    /// The command-line arguments that reproduce a run, in a fixed order.
    package var arguments: [String] {
        var arguments: [String] = []
        for defect in self.defects.sorted(by: { $0.rawValue < $1.rawValue }) {
            arguments += ["--defect", defect.rawValue]
        }
        for kind in self.disabledFaults.sorted() { arguments += ["--without", kind.rawValue] }
        if let limit = self.faultLimit { arguments += ["--fault-limit", "\(limit)"] }
        if let time = self.faultyTime { arguments += ["--faulty-time", "\(time)"] }
        if let groups = self.groups { arguments += ["--groups", "\(groups)"] }
        if let added = self.addedGroups { arguments += ["--added-groups", "\(added)"] }
        return arguments
    }
}
