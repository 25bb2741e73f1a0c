import Alarms
import AlarmsFeature
import Basics
import FeatureKit
import Node
import ReplicaCore
import StateMachine
import Synchronization
import System

/// Keeps a node's copy of the settings up to date, and compares the nodes (`docs/internals/node.md`).
final class SettingsKeeper: Sendable {
    private static let roundInterval = Duration.seconds(3)
    private static let answerTimeout = Duration.seconds(5)
    /// Outside services have several timeouts of five seconds.
    private static let trialTimeout = Duration.seconds(60)

    private struct State {
        /// Whether the copy was compared with the cluster's settings since the start.
        var hasCaughtUp = false
        var isRestartDue = false
        var task: Task<Void, Never>?
    }

    let node: NodeContext
    let local: LocalSettings
    let committed: CommittedSettings
    private let state = Mutex(State())

    init(_ host: SettingsHost, on node: NodeContext) {
        self.node = node
        local = LocalSettings(host, on: node)
        committed = CommittedSettings(node.groups.cluster)
        // The cluster may have got a longer retention while this node was away.
        node.clock.holdExpiry(node.link != nil)
    }

    /// Whether the node has missed a change that needs a restart while it was down.
    var isRestartDue: Bool { state.withLock { $0.isRestartDue } }

    /// Brings the copy up to date. False without a quorum.
    @discardableResult
    func catchUp() async -> Bool {
        guard !local.awaitsCopy, await committed.confirm() else { return false }
        try? await offload { [local, committed] in local.adopt(committed.latest) }
        let needsRestart = local.report.needsRestart
        state.withLock { state in
            if !exchange(&state.hasCaughtUp, with: true) { state.isRestartDue = needsRestart }
            node.clock.holdExpiry(local.keepsLess(than: committed.latest))
        }
        return true
    }

    // MARK: Questions

    func answer(_ question: SettingsQuestion) async -> SettingsQuestion.Answer {
        let isCurrent = question.isFresh ? await catchUp() : false
        var answer = SettingsQuestion.Answer(report: local.report, isBehind: question.isFresh && !isCurrent)
        // A joining node has only defaults until it has got the settings, and serves nobody with them.
        if state.withLock({ $0.task == nil }) { answer.report.withdrawClaims() }
        if question.wantsSettings, !local.awaitsCopy {
            answer.settings = isCurrent ? committed.latest : local.layers.stored
            answer.keepsLevel = node.groups.cluster.view.withLock { $0.keepsLevel }
        }
        guard let candidate = question.candidate, !local.awaitsCopy else { return answer }
        var layers = local.layers
        layers.change(to: candidate)
        let names = question.site == nil || question.site == layers.site ? question.names ?? [] : []
        let values = layers.values
        let overridden = question.changed.filter { values[$0.name]?.entry != $0 }
        answer.deletions = local.deletions(by: names, in: layers)
        // Once only, since a directory counts wrong passwords.
        var trial = await local.trial(of: overridden.isEmpty ? names : [], in: layers)
        answer.objection = trial.refusals.first
        if !overridden.isEmpty {
            layers.trial = overridden
            trial = await local.trial(of: names, in: layers)
            answer.trialObjection = trial.refusals.first
        }
        answer.warnings = trial.warnings
        return answer
    }

    /// The answers of this node and of the members that can be reached.
    func askAll(_ question: SettingsQuestion) async -> [UInt64: SettingsQuestion.Answer] {
        async let own = answer(question)
        let members = node.members
        var answers = await askPeers(question) { members.contains($0) }
        answers[node.node.rawValue] = await own
        return answers
    }

    private func askPeers(_ question: SettingsQuestion, where isAsked: (NodeID) -> Bool) async
        -> [UInt64: SettingsQuestion.Answer]
    {
        guard let link = node.link else { return [:] }
        let timeout =
            question.names?.contains { SettingsTrial.concernsService($0, local.layers.declared) } == true
            ? Self.trialTimeout : Self.answerTimeout
        let answers = await link.askAll(question, of: link.reach.connected.filter(isAsked), timeout: timeout)
        return Dictionary(uniqueKeysWithValues: answers.map { ($0.key.rawValue, $0.value) })
    }

    /// Asks the members for a joining node's first copy. False if none has answered.
    func fetchCopy() async throws -> Bool {
        let answers = await askPeers(SettingsQuestion(isFresh: true, wantsSettings: true)) { _ in true }.values
        let members = answers.filter { $0.settings != nil }
        guard !members.isEmpty else { return false }
        let newest = members.compactMap(\.settings).max { $0.version < $1.version } ?? StoredSettings()
        try await offload { [local, node] in
            // Otherwise the level would rise once the older members have been replaced.
            if members.contains(where: { $0.keepsLevel == true }) { try node.keepLevel(true) }
            try local.receive(newest, from: members.map(\.report))
        }
        return true
    }

    // MARK: Watching

    func watch(reportingTo health: any HealthGateway) {
        let task = Task {
            guard await waitUntil(pause: .milliseconds(100), isDone: { await catchUp() }) else { return }
            var reported: Set<String> = []
            await every(Self.roundInterval) {
                if local.problem != nil || committed.latest != local.layers.stored { await catchUp() }
                let found = ownFindings + (await differences(health.picture))
                for id in reported.subtracting(found.map(\.id)) { health.report(nil, by: id) }
                for finding in found { health.report(finding, by: finding.id) }
                reported = Set(found.map(\.id))
            }
        }
        state.withLock { $0.task = task }
    }

    func stop() { state.withLock { $0.task.take() }?.cancel() }

    private var ownFindings: [Finding] {
        let report = local.report
        var found = report.items.filter { $0.value.source == .unknown }.keys.map { name in
            AlarmKind.retentionUnknown.finding(
                .warning,
                name,
                "The earlier --\(name) is not known, so nothing expires."
            )
        }
        if let problem = report.problem {
            let text = "Node \(node.node) cannot use the cluster's settings: \(problem)"
            found.append(AlarmKind.settingsUnusable.finding(.warning, "node-\(node.node)", text))
        }
        return found
    }

    /// Only the leader of group 0 compares, once all nodes know the question.
    private func differences(_ picture: ClusterHealth) async -> [Finding] {
        let isKnown = picture.nodes.allSatisfy { $0.heartbeat?.supportedLevel ?? .max >= 4 }
        guard isKnown, node.link != nil, node.groups.cluster.view.withLock({ $0.isLeader }) else { return [] }
        return NodeReport.differences(among: await askAll(SettingsQuestion()).mapValues(\.report)).map { name, text in
            // One node without logins opens the whole cluster.
            let isOpening = local.layers[name]?.traits.agreement == .all
            return AlarmKind.settingsDiffer.finding(
                isOpening ? .critical : .warning,
                name,
                "The nodes differ in --\(name): \(text)."
            )
        }
    }
}
