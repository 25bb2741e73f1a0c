import BPMNModel
package import BPMNParsing
package import JobSchema

/// What the compiler needs to make the model of a dry run.
struct DryRunPlan {
    /// The results without which the run cannot go on: the `read` of an earlier pass.
    var needed: Set<String> = []
    /// The names that the steps which may be executed have read.
    var read: Set<String> = []
    /// The results that may be missing.
    var skippable: Set<String> = []
    var raceDepth = 0
}

extension CompiledBundle {
    /// The model for a dry run of a valid file. Its only jobs have the type `thalweg:dry-run`.
    package static func dryRunModel(of file: [UInt8], fileName: String, jobs: [JobDeclaration]) throws(BPMNError)
        -> [UInt8]
    {
        var plan = DryRunPlan()
        var model: [UInt8] = []
        // Only the first pass shows which results are read.
        for _ in 1...2 {
            var compiler = Compiler(findings: Findings(fileName: fileName, vocabulary: Vocabulary(jobs: jobs)))
            compiler.dryRun = plan
            model = compiler.compile(file).model
            if let error = compiler.findings.error { throw error }
            plan.needed = compiler.dryRun?.read ?? []
        }
        return model
    }
}

/// Each step that works leaves the local variable `_preview`, and `DryRunReport` adds them up. A step that is skipped
/// although its result is needed raises an incident, which no handler catches and which ends a dry run.
extension Compiler {
    /// Such a pause may keep a loop within the rate limit of a server.
    private static let longestWait: Int64 = 60_000

    /// Handlers of errors usually do not run, so what they read does not stop a dry run.
    mutating func noteRead(_ names: Set<String>) {
        if self.handler == nil || self.handler == "finally" { self.dryRun?.read.formUnion(names) }
    }

    /// What a dry run has in place of a step; nil if the step is compiled. Unknown actions are left out.
    mutating func skipped(_ step: Step) -> Block? {
        guard let plan = self.dryRun else { return nil }
        let job = self.vocabulary.jobs.first { $0.name == step.action }
        var reason = JobDeclaration.noDryRun
        switch step.action {
        case "set", "decide": return nil
        case "wait" where step["wait"]?["message"] == nil:
            let length = step["wait"]?.scalar.flatMap(DurationText.milliseconds) ?? .max
            // Without its wait, a branch of a race would win at once.
            if length <= Self.longestWait || plan.raceDepth > 0 { return nil }
            reason = "a dry run does not wait"
        default: if job?.hasDryRun == true { return nil }
        }
        let mayDecide = step.action == "approval" || step[step.action]?["outputFiles"] != nil
        let isNeeded = mayDecide || step.variable.map(plan.needed.contains) == true
        let preview = Formula(entries: [("action", Formula(text: step.action)), ("reason", Formula(text: reason))])
        let flag = self.skipFlag(of: step.variable, when: "true", isNeeded: isNeeded)
        var block = Self.script(step.id, name: step.title ?? step.action, sets: flag.target, to: flag.value)
        block.figures[0].extensions += Self.mappings(inputs: [(DryRunReport.variable, preview.attribute)])
        return block
    }

    /// The extensions of a built-in job, which the runner previews or skips. It is attempted once.
    mutating func dryRunJob(_ suffix: String, with arguments: Formula, into variable: String?) -> [XMLElement] {
        // The pages of a loop have variables of the compiler's.
        let isNeeded = variable.map { $0.hasPrefix("_") || self.dryRun?.needed.contains($0) == true } ?? false
        let flag = self.skipFlag(of: variable, when: DryRunReport.variable + ".reason != null", isNeeded: isNeeded)
        let inputs = [("with", arguments.attribute), (DryRunReport.variable, "=null")]
        let outputs = [(flag.target, flag.value.attribute)] + (variable.map { [($0, "=result")] } ?? [])
        let mappings =
            inputs.map { XMLElement("zeebe:input", ["source": $0.1, "target": $0.0]) }
            + outputs.map { XMLElement("zeebe:output", ["source": $0.1, "target": $0.0]) }
        let type = JobDeclaration.typePrefix + JobDeclaration.dryRunKind + suffix
        return [
            XMLElement("zeebe:taskDefinition", ["type": type, "retries": "1"]),
            XMLElement("thalweg:jobPolicy", ["isolated": "true"]), XMLElement("zeebe:ioMapping", [:], mappings),
        ]
    }

    /// The `outputs` of a bundle. In a dry run, one that reads the result of a skipped step is null.
    mutating func outputs(_ node: YAMLNode) -> Formula {
        guard let plan = self.dryRun else { return self.value(node) }
        defer { self.dryRun = plan }
        func guarded(_ value: Formula) -> Formula {
            let flags = value.names.intersection(plan.skippable).sorted().map { "\(Self.flagName($0)) = true" }
            guard !flags.isEmpty else { return value }
            return Formula(
                source: "(if \(flags.joined(separator: " or ")) then null else \(value.source))",
                of: [value]
            )
        }
        guard node.entries != nil else { return guarded(self.value(node)) }
        return Formula(entries: self.entries(node).map { ($0.key, guarded($0.value)) })
    }

    private static func flagName(_ variable: String?) -> String { "_skipped_" + (variable ?? "") }

    /// The variable that says whether a step was skipped. For a step that is needed, computing it stops the run.
    private mutating func skipFlag(of variable: String?, when condition: String, isNeeded: Bool)
        -> (target: String, value: Formula)
    {
        if let variable { self.dryRun?.skippable.insert(variable) }
        let cause = Formula(text: DryRunReport.stopCause).source
        let source = isNeeded ? "assert(false, not(\(condition)), \(cause))" : condition
        return (Self.flagName(variable), Formula(source: source))
    }
}
