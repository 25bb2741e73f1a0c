import Alarms
import Basics
import ClusterTransport
import Gateway
import Node
import RaftCore
import ReplicaCore
import StateMachine
import StateStore
import Synchronization
import System

/// Measures the `NodeFacts`. Whatever needs the disk is measured on a thread of its own, so that a node whose disk
/// hangs can still say so.
final class HealthSensors: Sendable {
    /// The pause between backlog counts: at least this many milliseconds, and this multiple of the last count's
    /// duration.
    private static let countInterval: Int64 = 10_000
    private static let countRestFactor: Int64 = 200

    private let base: NodeContext
    private let measured = Mutex(NodeFacts())
    private let groupMembers = Mutex<(lists: [GroupID: [NodeFacts.Member]], until: WallTime)>(([:], .min))
    private let probe = DiskProbe()
    private let signal = StopSignal()

    init(_ base: NodeContext) { self.base = base }

    func start() {
        startThread("health-sensors") { [self] in run() }
        base.configuration.shares.start(until: signal)
        startThread("disk-probe") { [self] in
            probe.run(in: "\(base.folder.path)/log", until: signal) {
                base.groups.hosted.reduce(0) { $0 &+ $1.vitals.writeMark.load(ordering: .relaxed) }
            }
        }
    }

    func stop() { signal.stop() }

    /// When the certificates in use stop working, in seconds since 1970.
    var certificateExpiry: Int64? { base.vitals.certificateExpiry }
    var clientCertificateExpiry: Int64? { base.vitals.clientCertificateExpiry }

    /// Everything but the links.
    var facts: NodeFacts {
        var facts = measured.withLock { $0 }
        let (members, level) = base.groups.cluster.view.withLock { ($0.membership.configuration, $0.supportedLevel) }
        let sites = base.sites
        func list(_ members: ClusterConfiguration) -> [NodeFacts.Member] {
            let voters = members.allVoters
            return members.allMembers.sorted().map {
                NodeFacts.Member(node: $0, isVoter: voters.contains($0), site: sites[$0])
            }
        }
        facts.members = list(members)
        // Those of many groups are listed once a second.
        var listed = groupMembers.withLock { $0 }
        if !base.groups.areMany || base.clock.now >= listed.until {
            listed = ([:], base.clock.now + 1_000)
            for runner in base.groups.instances { listed.lists[runner.group] = list(runner.topology.members) }
            groupMembers.withLock { [listed] in $0 = listed }
        }
        facts.groups = listed.lists
        facts.backupAgeSeconds = base.vitals.backupAgeSeconds
        if let status = base.vitals.backupStatus {
            facts.backupTrouble = status.verificationFailure
            facts.goneBackups = status.areGone ? status.goneText : nil
            facts.otherHistory = base.otherHistoryText(of: status)
            facts.backupLocation = status.directory
            facts.backupFailure = status.failure ?? status.archiveFailure
            facts.archiveDelaySeconds = status.archiveDelay?.components.seconds
            facts.archiveFailure = status.archiveFailure ?? status.failure
        }
        if let hold = base.hold.standing {
            facts.isHeld = true
            facts.isHoldAnnounced = hold.isAnnounced
            facts.isHoldUrgent = hold.isUrgent
            facts.holdReason = hold.isBrief ? nil : hold.reason
            facts.backupAgeSeconds = nil
        }
        facts.holdSaveFailure = base.hold.saveFailure
        facts.version = base.configuration.version
        facts.supportedLevel = UInt64(level.rawValue)
        let seconds = NodeClock.wall.rawValue / 1_000
        facts.certificateSecondsLeft = certificateExpiry.map { $0 - seconds }
        facts.clientCertificateSecondsLeft = clientCertificateExpiry.map { $0 - seconds }
        facts.openProbe = probe.openWrite
        facts.shareTrouble = base.configuration.shares.trouble()
        facts.oldCopy = base.oldCopy
        facts.fileDamage = base.fileDamage
        facts.timeTrouble = base.timeTrouble
        facts.strayClock = base.strayClock
        facts.clockJump = base.clockJump
        for runner in base.groups.hosted { add(runner, to: &facts) }
        return facts
    }

    private func add(_ runner: GroupRunner, to facts: inout NodeFacts) {
        let view = runner.view.withLock { $0 }
        var replica = ReplicaProgress(group: runner.group)
        replica.isLeader = view.isLeader
        replica.term = view.term
        replica.commitIndex = view.commitIndex
        replica.appliedIndex = view.readableIndex
        replica.commands = view.statistics.commands
        if view.isLeader {
            replica.followers = followers(of: runner.group, view)
            replica.isChangingVoters = view.membership.configuration.isJoint
        }
        // A replica that is arriving or leaving is behind without anything being wrong.
        if view.isLeader || !runner.isElsewhere { facts.replicas.append(replica) }
        let mark = runner.vitals.writeMark.load(ordering: .relaxed)
        if !mark.isMultiple(of: 2) { facts.openWrites[runner.group] = mark }
        if view.trouble != nil { facts.isRefusingCommands = true }
        if runner.vitals.isReplicationPaused.load(ordering: .relaxed) { facts.isReplicationPaused = true }
        facts.stateTrouble = facts.stateTrouble ?? NodeStatus.standing(view, group: runner.group).reason
    }

    private func followers(of group: GroupID, _ view: GroupView) -> [FollowerReport] {
        let reports = view.peers.map { FollowerReport($0, commitIndex: view.commitIndex) }
        guard !reports.isEmpty, let standby = base.standbyNodes(of: group) else { return reports }
        // A move reduces no redundancy, but a standby lacks the data even before it has become a learner.
        let awaited = standby.filter { node in !reports.contains { $0.node == node } }
        return reports.filter { $0.isVoter || standby.contains($0.node) }
            + awaited.map { FollowerReport(node: $0, isVoter: false, match: .zero, state: .catchingUp) }
    }

    /// The nodes that respond to an extra heartbeat, which every release does.
    func responders(among nodes: [NodeID], with picture: ClusterHealth, timeout: Duration) async -> Set<NodeID> {
        guard let own = picture[picture.observer]?.heartbeat, let link = base.link else { return [] }
        let members = nodes.filter(base.members.contains)
        return Set(await link.askAll(HeartbeatRequest(heartbeat: own), of: members, timeout: timeout).keys)
    }

    /// Waits for the transport's thread: for as long as that is blocked, this node counts as paused.
    func links() -> [NodeID: NodeFacts.Link] {
        guard let transport = base.link?.files else { return [:] }
        let peers = Mutex<[TransportPeerStatus]>([])
        let answered = MonotonicSemaphore(value: 0)
        transport.status { found in
            peers.withLock { $0 = found }
            answered.signal()
        }
        _ = answered.wait(seconds: 5)
        var links: [NodeID: NodeFacts.Link] = [:]
        for peer in peers.withLock({ $0 }) {
            var link = NodeFacts.Link()
            link.receivedBytes = peer.receivedBytes
            link.isRefused = peer.isPortRefused
            link.hasSaidGoodbye = peer.hasSaidGoodbye
            link.roundTripMicroseconds = peer.roundTripMicroseconds
            link.clockOffsetMilliseconds = peer.clockOffsetMicroseconds.map { $0 / 1_000 }
            links[peer.node] = link
        }
        return links
    }

    // MARK: Slow measurements

    private func run() {
        let clock = NodeClock()
        var nextCount = clock.now + 1_000
        var counted: [GroupID] = []
        repeat {
            let disk = base.folder.space()
            let memory = ProcessUsage.residentBytes.map { (resident: $0, limit: ProcessUsage.memoryLimitBytes) }
            measured.withLock { ($0.disk, $0.memory) = (disk, memory) }
            let start = clock.now
            let led = base.groups.views.filter { $0.view.isLeader && $0.group != .cluster }.map { $0.group }
            // Of many groups some change their leaders all the time, and a count opens the files of all.
            guard start >= nextCount || led != counted && (counted.isEmpty || !base.groups.areMany) else { continue }
            counted = led
            do {
                let backlog = try countBacklog(of: led)
                measured.withLock { $0.backlog = backlog }
            } catch {
                // Damage is reported by the scan. A state that was just replaced is counted next time.
                base.logger.info("the backlog cannot be counted now", metadata: ["error": "\(error)"])
                measured.withLock { $0.backlog = nil }
            }
            let rest = min((clock.now - start) * Self.countRestFactor, 6 * Self.countInterval)
            nextCount = clock.now + max(Self.countInterval, rest)
        } while signal.rest(seconds: 1)
    }

    /// Each group is counted by its leader: once, and in a state that is not behind.
    private func countBacklog(of groups: [GroupID]) throws -> NodeFacts.Backlog {
        var backlog = NodeFacts.Backlog()
        var inWork: Set<String> = []
        let now = GroupTime(by: base.clock.date)
        func age(_ time: GroupTime) -> Int64 { now.rawValue / 1_000 - time.rawValue / 1_000 }
        let led = Set(groups)
        for (group, file) in base.savedStates where led.contains(group) {
            let work = try WaitingWork(in: file, now: now, admitsJobs: group == 1) { [signal] in !signal.isStopping }
            backlog.openIncidents += work.openIncidents
            backlog.dueTimers += work.dueTimers
            backlog.timerDelaySeconds = max(backlog.timerDelaySeconds, age(work.earliestTimer ?? now))
            backlog.scheduleDelaySeconds = max(backlog.scheduleDelaySeconds, age(work.earliestSchedule ?? now))
            backlog.brokenSchedules += work.brokenSchedules
            backlog.lostRuns += work.lostRuns
            backlog.failedRuns += work.failedRuns.map { run in
                let tenant = run.tenant == defaultTenantID ? nil : run.tenant
                return NodeFacts.FailedRuns(
                    schedule: run.schedule,
                    tenant: tenant,
                    count: run.count,
                    latestInstance: run.instance
                )
            }
            backlog.lapses += work.lapses.map { Self.lapse($0, age: age) }
            inWork.formUnion(work.typesInWork)
            for (type, count, since) in work.jobs {
                var queue = backlog.jobs[type] ?? NodeFacts.JobQueue()
                queue.waiting += count
                queue.oldestSeconds = max(queue.oldestSeconds, age(since))
                backlog.jobs[type] = queue
            }
        }
        if base.hold.isHeld {
            backlog.scheduleDelaySeconds = 0
            backlog.lapses = []
        }
        for type in inWork { backlog.jobs[type]?.isWorkedOn = true }
        return backlog
    }

    private static func lapse(_ found: WaitingWork.Lapse, age: (GroupTime) -> Int64) -> ScheduleLapse {
        let kind: ScheduleLapse.Kind =
            switch found.kind {
            case .skipped(let count): .skipped(count: count)
            case .overdue(let since, let isPaused): .overdue(seconds: age(since), isPaused: isPaused)
            case .slow(let since, let run): .slow(seconds: age(since), run: run)
            case .queued(let count, let since, let isPaused):
                .queued(count: count, seconds: age(since), isPaused: isPaused)
            case .deadLetters(let count): .deadLetters(count: count)
            }
        let tenant = found.tenant == defaultTenantID ? nil : found.tenant
        return ScheduleLapse(schedule: found.schedule, tenant: tenant, kind: kind)
    }
}
