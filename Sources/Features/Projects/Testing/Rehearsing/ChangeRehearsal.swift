import CommandLineClient
package import JSON
package import ProcessEngine

/// Replays finished instances against files that are not deployed. All of them share one deployment in a sandbox, so
/// nothing is changed and no job runs.
package final class ChangeRehearsal {
    package static let defaultCount = 1_000
    package static let countLimit = 10_000
    /// Benches with the files that instances ran with.
    private static let baselineLimit = 16

    /// The processes that are changed, or may use something that is.
    package private(set) var processIDs: [String] = []
    private let source: any HistorySource
    private let deployed: DeployedFiles
    private let variables: JSONObject
    private var choice: FileChoice
    /// Each with the keys of its versions.
    private var baselines: [(keys: Set<String>, bench: TestBench)] = []

    /// - Parameters:
    ///   - files: with bundles compiled. The tenant's other files stay as they are.
    ///   - variables: the cluster variables that change with them.
    package init(
        of files: [DeploymentResource],
        variables: JSONObject,
        in tenantID: String,
        from source: any HistorySource
    )
        async throws
    {
        (self.source, self.variables) = (source, variables)
        deployed = try await DeployedFiles(of: tenantID, from: source)
        choice = FileChoice(among: deployed)
        let latest = Dictionary(deployed.latest.map { (DeployedID($0), $0) }) { $1 }
        var changed = variables.keys.map { DeployedID(kind: "variable", name: $0) }
        var unchanged: [(ids: [DeployedID], content: [UInt8])] = []
        var given: Set<DeployedID> = []
        for file in files {
            let ids: [DeployedID]
            do { ids = try DeployedID.all(in: file, beside: files) } catch {
                throw error as? Rejection ?? Rejection(.invalidArgument, "\(file.name): \(error)")
            }
            choice.add(file, defining: ids)
            given.formUnion(ids)
            var isSame = true
            for id in ids where isSame {
                isSame = if let row = latest[id] { try await deployed.content(of: row) == file.content } else { false }
            }
            if isSame { unchanged.append((ids, file.content)) } else { changed += ids }
        }
        // Plain files use no others, except for data types.
        for row in deployed.latest where !changed.isEmpty && !given.contains(DeployedID(row)) {
            let id = DeployedID(row)
            guard !id.kind.isEmpty || id.name.hasSuffix(DeployedID.typeSuffix) else { continue }
            unchanged.append(([id], try await deployed.content(of: row)))
        }
        processIDs = Self.affected(by: changed, among: unchanged).filter(\.isProcess).map(\.name).sorted()
    }

    private static func affected(by changed: [DeployedID], among files: [(ids: [DeployedID], content: [UInt8])])
        -> [DeployedID]
    {
        var (affected, place) = (changed, 0)
        var rest = files.map { (ids: $0.ids, words: Words($0.content)) }
        while place < affected.count {
            let id = affected[place]
            affected += rest.filter { $0.words.mayUse(id) }.flatMap(\.ids)
            rest.removeAll { $0.words.mayUse(id) }
            place += 1
        }
        return affected
    }

    /// Takes from each process in turn, so that a busy one hides no other. An instance that was called is replayed
    /// with its caller, if that is among them.
    ///
    /// - Parameter lists: the finished instances of each process, the newest first.
    package static func choose(_ count: Int, from lists: [[JSONValue]]) -> [JSONValue] {
        let keys = Set(lists.joined().map { $0.text("processInstanceKey") })
        let own = lists.map { list in
            list.filter { row in
                let root = row.text("rootProcessInstanceKey")
                return !keys.contains(row.text("parentProcessInstanceKey"))
                    && (root == row.text("processInstanceKey") || !keys.contains(root))
            }
        }
        let turns = (0..<(own.map(\.count).max() ?? 0)).lazy.flatMap { turn in
            own.compactMap { $0.dropFirst(turn).first }
        }
        return Array(turns.prefix(count))
    }

    /// - Parameter deadline: the instances that are left then count as not known.
    /// - Throws: `Rejection` if the files cannot be deployed.
    package func run(_ instances: [JSONValue], until deadline: ContinuousClock.Instant) async throws -> RehearsalReport
    {
        var report = RehearsalReport(processIDs: processIDs)
        guard !instances.isEmpty else { return report }
        var histories = try await Histories(of: instances, from: source)
        choice.need(histories.names)
        let bench: TestBench
        do {
            bench = try await choice.bench(variables: variables)
        } catch let failure as ClientFailure {
            throw Rejection(.invalidArgument, failure.message)
        }
        for instance in instances {
            try Task.checkCancellation()
            await Task.yield()
            guard ContinuousClock.now < deadline else {
                report.add(instance, (Finding(.limit), ""))
                continue
            }
            let history = try await histories.take(instance.text("processInstanceKey"))
            guard let history, history.hasEnded else {
                report.add(instance, (Finding(history != nil || histories.isCutShort ? .limit : .notKept), ""))
                continue
            }
            do {
                report.add(instance, try await judge(try RecordedRun(history), on: bench))
            } catch let failure as ClientFailure {
                report.add(instance, (Finding(.notReplayable), failure.message))
            }
        }
        return report
    }

    /// The change is blamed only for what does not differ with the instance's own files too.
    private func judge(_ recorded: RecordedRun, on bench: TestBench) async throws -> Comparison.Outcome? {
        let new = Comparison(recorded: recorded, replay: try await Replay(recorded, on: bench))
        let (difference, changed) = (new.difference(on: bench), new.changedVariables)
        guard difference != nil || !changed.isEmpty || !new.replay.refusals.isEmpty else { return nil }
        let baseline = try await baseline(for: recorded.history)
        let old = Comparison(recorded: recorded, replay: try await Replay(recorded, on: baseline))
        if difference != nil, let own = old.difference(on: baseline) {
            return (Finding(.notReplayable), recorded.warnings.first ?? "With them, it \(own.finding.text).")
        }
        // A task that was answered comes before the difference.
        let objected = Set(old.replay.refusals.map { [$0.elementID, $0.field] })
        if let refusal = new.replay.refusals.first(where: { !objected.contains([$0.elementID, $0.field]) }) {
            let finding = Finding(refusal.isEmpty ? .newField : .formRefuses, at: refusal.elementID, refusal.field)
            return (finding, refusal.message)
        }
        if let difference { return difference }
        let unsteady = Set(old.changedVariables)
        guard let name = changed.first(where: { !unsteady.contains($0) }) else { return nil }
        let values = [recorded.variables[name], new.replay.variables[name]].map { $0?.excerpt ?? "not set" }
        return (Finding(.otherValue, at: nil, name), values.joined(separator: " → "))
    }

    private func baseline(for history: InstanceHistory) async throws -> TestBench {
        let keys = Set(history.versionKeys)
        if let known = baselines.last(where: { $0.keys.isSuperset(of: keys) }) { return known.bench }
        var choice = FileChoice(among: deployed)
        try await choice.add(versionsOf: history)
        let bench = try await choice.bench()
        baselines = baselines.suffix(Self.baselineLimit - 1) + [(choice.versionKeys, bench)]
        return bench
    }
}

extension InstanceHistory {
    fileprivate var hasEnded: Bool {
        events.reversed().contains {
            ["instance.completed", "instance.terminated"].contains($0.eventType)
                && $0.text("subject") == instance.text("processInstanceKey")
        }
    }
}
