import ClusterTransport
import Identifiers
import Logs
import RaftCore
import ReplicaCore
import Synchronization

/// Bars this node from leading while its wall clock differs from its peers', because timers and deadlines would be
/// wrong. Also transfers groups to their preferred leaders.
final class LeadershipMonitor: Sendable {
    private let link: ClusterLink
    private let right: LeadershipGate
    private let groups: NodeGroups
    private let clock: NodeClock
    private let logger: Logger
    private let spread: Mutex<LeaderSpread>
    private let task = Mutex<Task<Void, Never>?>(nil)

    init(link: ClusterLink, right: LeadershipGate, groups: NodeGroups, clock: NodeClock, logger: Logger) {
        self.link = link
        self.right = right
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
        while !Task.isCancelled {
            let links: [TransportPeerStatus] = await link.status()
            let offsets = links.compactMap(\.clockOffsetMicroseconds).map { $0 / 1_000 }
            if let verdict = right.compareClocks(offsets), verdict.isNews { note(verdict) }
            await spreadLeaders()
            // Poll often at first: the node may not lead until its clock is checked.
            try? await Task.sleep(for: .milliseconds(right.isClockKnown ? 500 : 20))
        }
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

    private func note(_ verdict: LeaderEligibility.ClockVerdict) {
        let metadata: Logger.Metadata = ["clock.offset_ms": "\(verdict.offset)"]
        if verdict.agrees {
            logger.notice("the clock agrees with the others again; this node may lead", metadata: metadata)
        } else {
            logger.critical(
                "the clock is wrong, so this node does not lead: check its time service (chronyc tracking)",
                metadata: metadata
            )
        }
    }
}
