import Basics
import RaftCore
import ReplicaCore
import Synchronization
import System

/// Transfers groups to their preferred leaders.
final class LeadershipMonitor: Sendable {
    private let link: ClusterLink
    private let groups: NodeGroups
    private let clock: NodeClock
    private let logger: Logger
    private let spread: Mutex<LeaderSpread>
    private let task = Mutex<Task<Void, Never>?>(nil)

    init(link: ClusterLink, groups: NodeGroups, clock: NodeClock, logger: Logger) {
        self.link = link
        self.groups = groups
        self.clock = clock
        self.logger = logger
        spread = Mutex(LeaderSpread(node: link.node))
    }

    func start() {
        task.withLock { $0 = Task { [self] in await run() } }
    }

    func stop() { task.withLock { $0 }?.cancel() }

    private func run() async {
        await every(.milliseconds(500)) { await spreadLeaders() }
    }

    private func spreadLeaders() async {
        let survey = groups.survey
        // The preferred leaders change with every replica move.
        guard survey.map({ $0.isCurrent && $0.movesInProgress.isEmpty }) ?? !groups.placement.isInUse else { return }
        let leaders = survey.map { groups.placement.plannedLeaders(of: $0.table) } ?? [:]
        let led = groups.all.compactMap { runner -> LeaderSpread.LedGroup? in
            let view = runner.view.withLock { $0 }
            guard view.isLeader, view.isReady else { return nil }
            var led = LeaderSpread.LedGroup(
                runner.group,
                members: view.membership.configuration,
                commitIndex: view.commitIndex,
                matches: Dictionary(view.peers.map { ($0.id, $0.match) }) { $1 }
            )
            let byPriority = NodeLabels.preferredLeader(
                of: led.group,
                voters: led.members.voters,
                labels: link.sites.labels,
                reach: link.reach
            )
            led.preferred = byPriority ?? leaders[runner.group]
            return led.preferred == nil ? nil : led
        }
        let step = spread.withLock { [link, clock] in $0.next(led, reach: link.reach, now: clock.now) }
        guard let step, let runner = groups[step.group] else { return }
        logger.info("hands a group over", metadata: ["group": "\(step.group)", "node": "\(step.to)"])
        _ = await runner.requests.ask(.transferLeadership(to: step.to), timeout: .seconds(2))
    }
}
