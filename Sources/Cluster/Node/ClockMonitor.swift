import Basics
import ClusterCertificates
import ClusterTransport
import Gateway
import RaftCore
import ReplicaCore
import Synchronization
import System

/// Drives the node's `ClockKeeper`: corrects the date, allows expiry, and bars a node with a wrong date from leading.
final class ClockMonitor: NodeService, ClockGateway {
    /// Passes an operator's confirmation on; the answer is whether the node has accepted it.
    private struct ConfirmRequest: EmptyPeerRequest {
        typealias Answer = Bool
        static let kind: UInt8 = 120
    }

    private let base: NodeBase
    private let right: LeadershipGate
    private let file: ClockFile
    /// Nil until the groups are open.
    private let keeper = Mutex<ClockKeeper?>(nil)
    private let task = Mutex<Task<Void, Never>?>(nil)

    init(_ base: NodeBase, right: LeadershipGate) {
        self.base = base
        self.right = right
        file = ClockFile(folder: base.folder.path, logger: base.logger)
    }

    private var clock: NodeClock { base.clock }

    /// A step of the machine's clock that the others do not share.
    var strayTrouble: String? {
        guard case .strayMachine(let step) = keeper.withLock({ $0?.finding }) else { return nil }
        return Self.text(.strayMachine(step: step))
    }

    /// A leap or a gap, which an operator may confirm.
    var jumpTrouble: (text: String, isLeap: Bool)? {
        switch keeper.withLock({ $0?.finding }) {
        case .leap(let step): (Self.text(.leap(step: step)), true)
        case .gap(let length, let waitLeft): (Self.text(.gap(length: length, waitLeft: waitLeft)), false)
        case .strayMachine, nil: nil
        }
    }

    // MARK: The service

    func register(in services: inout Services) { services[(any ClockGateway).self] = self }

    func start() {
        // A restored folder, or one of an earlier release, has no record.
        let stored = base.groups.hosted.map { $0.view.withLock { $0.timeAtOpening } }.max() ?? 0
        let record = file.read() ?? ClockKeeper.Record(trusted: stored > 0 ? WallTime(reaching: stored) : nil)
        keeper.withLock { $0 = ClockKeeper(record, now: clock.unshifted) }
        compare(with: [])
        task.withLock { $0 = Task { [self] in await watch() } }
    }

    func stop() { task.withLock { $0 }?.cancel() }

    private func watch() async {
        var wasHeld = clock.isExpiryHeld
        // Often at first: the node may not lead until its clock is checked.
        await every(.milliseconds(right.isClockKnown ? 500 : 20)) {
            compare(with: await base.link?.status() ?? [])
            // By itself, a history may not look for expired partitions again for a minute.
            let isHeld = clock.isExpiryHeld
            if wasHeld, !isHeld { for runner in base.groups.hosted { runner.history?.wake() } }
            wasHeld = isHeld
            if let record = keeper.withLock({ $0?.record }) { file.keep(record) }
        }
    }

    private func compare(with links: [TransportPeerStatus]) {
        guard let (steady, machine) = clock.beside() else { return }
        var readings = ClockKeeper.Readings(steady: steady, machine: machine)
        if let reach = base.link?.reach {
            let voters = base.groups.membership.configuration.allVoters
            readings.voterCount = voters.count
            readings.isVoter = voters.contains(base.node)
            readings.peers = links.filter { reach.includes($0.node) }.compactMap { link in
                guard let known = link.clock else { return nil }
                var peer = ClockKeeper.Peer(offset: known.steadyOffsetMicroseconds / 1_000)
                peer.step = known.report.stepMilliseconds
                peer.isConfirmed = known.report.isConfirmed
                peer.hasGap = known.report.hasGap
                peer.isVoter = voters.contains(link.node)
                return peer
            }
        }
        update { $0.take(readings) }
    }

    /// Changes the keeper and publishes its decisions under one lock, so that they take effect in order.
    private func update(_ change: (inout ClockKeeper) -> Void) {
        keeper.withLock { keeper in
            guard let before = keeper else { return }
            var after = before
            change(&after)
            keeper = after
            clock.adopt(after)
            if let verdict = right.compareClocks(after.offsets, yields: after.yields), verdict.isNews { log(verdict) }
            log(from: before, to: after)
            if after.hasLeapt(since: before) { for runner in base.groups.hosted { runner.mailbox.post(.renewTerm) } }
            guard after.standing != before.standing else { return }
            for runner in base.groups.hosted {
                runner.mailbox.wake()
                runner.history?.wake()
            }
        }
    }

    // MARK: Confirmation

    func confirmTime() async -> ConfirmedTime? {
        guard confirmOwn() else { return nil }
        var nodes = [base.node]
        for member in base.groups.membership.configuration.allMembers where member != base.node {
            guard let link = base.link, link.reach.includes(member) else { continue }
            let isAccepted = try? await link.ask(ConfirmRequest(), of: member, timeout: .seconds(2))
            if isAccepted == true { nodes.append(member) }
        }
        return ConfirmedTime(time: clock.date.rawValue, nodes: nodes.sorted().map(\.rawValue))
    }

    var peerHandlers: [PeerHandler] { [.atOnce(ConfirmRequest.self) { [self] _, _ in confirmOwn() }] }

    private func confirmOwn() -> Bool {
        var isAccepted = false
        update { isAccepted = $0.confirm() }
        if isAccepted { base.logger.notice("an operator has confirmed the time") }
        return isAccepted
    }

    // MARK: Messages

    private func log(_ verdict: LeaderEligibility.ClockVerdict) {
        let metadata: Logger.Metadata = ["clock.offset_ms": "\(verdict.offset)"]
        if verdict.agrees {
            base.logger.notice("the clock agrees with the others again; this node may lead", metadata: metadata)
        } else {
            base.logger.critical(
                "the clock is wrong, so this node does not lead: check its time service (chronyc tracking)",
                metadata: metadata
            )
        }
    }

    private func log(from before: ClockKeeper, to after: ClockKeeper) {
        let step = after.standing.correction - before.standing.correction
        if step != 0 { base.logger.notice("follows a step of the clock", metadata: ["clock.step_ms": "\(step)"]) }
        switch (before.finding, after.finding) {
        case (.leap, .leap), (.gap, .gap), (.strayMachine, .strayMachine), (_, nil): break
        case (_, let finding?): base.logger.warning("\(Self.text(finding))")
        }
    }

    private static func text(_ finding: ClockKeeper.Finding) -> String {
        let shown = UTCTime.text(NodeClock.wall.rawValue / 1_000)
        let advice = "If \(shown) is right, run 'thalweg cluster confirm-time'; else correct the clock"
        switch finding {
        case .strayMachine(let step):
            return "the clock is wrong: the machine's has moved \(TimeCheck.words(abs(step))) "
                + "\(step > 0 ? "forward" : "back"), and no majority agrees with it. The node keeps its time"
        case .leap(let step):
            return "the clock has jumped \(TimeCheck.words(step)) forward, and the node keeps its time. \(advice)"
        case .gap(let length, let waitLeft):
            return "the clock shows \(TimeCheck.words(length)) more than when the node last ran, so it deletes nothing "
                + "by age for \(TimeCheck.words(waitLeft)). \(advice)"
        }
    }
}
