import Basics
import Gateway
import RaftCore
import Records
package import ReplicaCore
import StateMachine
import Synchronization
import System

/// Gives members their roles, and adds groups under load (`docs/internals/groups.md`). Only the leader of group 0 acts.
/// `VoterPlanner` and `GroupGrowth` decide; a failed step is retried in a later pass.
package struct GrowthKeeper: Sendable {
    /// Before it, nodes of the previous release may be members, and every node that joins gets a vote.
    static let level: FeatureLevel = 6
    private static let interval = Duration.milliseconds(250)
    private static let timeout = Duration.seconds(10)
    /// In milliseconds: how long the members must stay the same, and the time between two measurements of the load.
    private static let steadiness: Int64 = 10_000
    private static let sampling: Int64 = 2_000

    private struct Situation: Equatable {
        var members: ClusterConfiguration
        var connected: Set<NodeID>
        var policy: GrowthPolicy
    }

    /// What this node has seen since it began to lead.
    private struct Memory {
        var situation: (value: Situation, since: WallTime)?
        /// Members that are known to have their role. A node joins only once.
        var settled: Set<NodeID> = []
        var growth = GroupGrowth()
        var answers: [NodeID: GrowthAnswer] = [:]
        var nextSample = WallTime.min
    }

    private let base: NodeBase
    private let administration: NodeAdministration
    private var memory = Memory()

    init(_ base: NodeBase, _ administration: NodeAdministration) {
        self.base = base
        self.administration = administration
    }

    /// Until the task is cancelled.
    ///
    /// - Parameters:
    ///   - isWaiting: whether an upgrade or a drill may be under way.
    ///   - announce: gets a sentence about groups that were added.
    package mutating func run(isWaiting: () async -> Bool, announce: (String) -> Void) async {
        guard let link = base.link else { return }
        await every(Self.interval, sleepsFirst: true) {
            guard base.groups.cluster.view.withLock({ $0.isReady }), base.groups.clusterLevel >= Self.level else {
                memory = Memory()
                return
            }
            await arrangeVoters(link)
            if let text = await addGroups(link, isWaiting) { announce(text) }
        }
    }

    private func ask(_ nodes: [NodeID], _ link: ClusterLink) async -> [NodeID: GrowthAnswer] {
        let reached = nodes.filter { link.reach.includes($0) }
        let own = reached.contains(base.node) ? base.growthAnswer : nil
        let others = reached.filter { $0 != base.node }
        var answers = await link.askAll(GrowthAnswers.Question(), of: others, timeout: .seconds(2))
        answers[base.node] = own
        return answers
    }

    // MARK: Voters

    private mutating func arrangeVoters(_ link: ClusterLink) async {
        let unsettled = base.groups.membership.configuration.allMembers.filter { !memory.settled.contains($0) }
        let answers = await ask(unsettled, link)
        memory.settled.formUnion(answers.filter { !$0.value.isJoining }.keys)
        guard var planner = administration.voterPlanner else { return }
        let situation = Situation(
            members: base.groups.membership.configuration,
            connected: Set(link.reach.connected),
            policy: base.groups.placement.policy.withLock { $0 }
        )
        let now = base.clock.now
        if memory.situation?.value != situation { memory.situation = (situation, now) }
        planner.joining = Set(answers.filter(\.value.isJoining).keys)
        planner.isSteady = now - (memory.situation?.since ?? now) >= Self.steadiness
        guard let step = planner.nextStep, await perform(step) == .done else { return }
        let voters = base.groups.membership.configuration.voters
        if voters != situation.members.voters {
            base.logger.notice(
                "changed the voters",
                metadata: ["from": "\(situation.members.voters)", "to": "\(voters)"]
            )
        }
    }

    private func perform(_ step: VoterPlanner.Step) async -> RequestOutcome {
        switch step {
        case .promote(let node): return await administration.apply(.promote(node: node.rawValue), timeout: Self.timeout)
        case .exchange(let promoted, let demoted):
            let change = MemberChange.exchange(promoted: promoted, demoted: demoted)
            return await base.groups.cluster.requests.ask(.changeMembers(change), timeout: Self.timeout)
        case .beginPlacing(let standby):
            guard let table = base.groups.firstPlacement(standby: standby) else { return .done }
            return await base.groups.store(table, timeout: Self.timeout)
        case .store(let table): return await base.groups.store(table, timeout: Self.timeout)
        }
    }

    // MARK: Groups

    /// - Returns: what to announce.
    private mutating func addGroups(_ link: ClusterLink, _ isWaiting: () async -> Bool) async -> String? {
        guard base.clock.now >= memory.nextSample else { return nil }
        memory.nextSample = base.clock.now + Self.sampling
        let policy = base.groups.placement.policy.withLock { $0 }
        guard let members = base.groups.survey.flatMap({ GroupGrowth.hasRoom($0, policy) ? $0.members : nil }) else {
            (memory.growth, memory.answers) = (GroupGrowth(), [:])
            return nil
        }
        let answers = await ask(members, link)
        let waits = await isWaiting() || answers.values.contains(where: \.isHeld)
        let earlier = exchange(&memory.answers, with: answers)
        guard let survey = base.groups.survey else { return nil }
        var loads: [GroupID: Int] = [:]
        // A member that does not answer may be held.
        for (node, answer) in answers where answers.count == members.count {
            loads.merge(earlier[node].map(answer.loads) ?? [:], uniquingKeysWith: max)
        }
        let now = base.clock.now
        guard let total = memory.growth.observe(survey, loads: loads, isWaiting: waits, policy: policy, now: now)
        else { return nil }
        let outcome = await administration.changePlacement(.grow(total: total), timeout: .seconds(60))
        if outcome != .done { base.logger.warning("cannot add all groups", metadata: ["outcome": "\(outcome)"]) }
        let (before, after) = (survey.table.rows.count, base.groups.placement.table?.rows.count ?? 0)
        guard after > before else { return nil }
        base.logger.notice("added groups because of the load", metadata: ["from": "\(before)", "to": "\(after)"])
        return "The cluster has \(after) groups now instead of \(before), because one was busy while a node led none."
    }
}

extension NodeContext {
    /// Puts the settings of growth in force.
    package func follow(_ policy: GrowthPolicy) { groups.placement.policy.withLock { $0 = policy } }
}
