import Basics
import ClusterTransport
import RaftCore
import Records
import ReplicaCore
import Synchronization

/// Exchanges reports on which groups each node leads, and routes requests for remote groups to their leaders. Never
/// blocks, and is inactive while one group of instances is on every member.
final class ReportExchange: Sendable {
    /// Milliseconds between two reports; twice as many with many groups.
    private static let interval: Int64 = 500

    /// Node heartbeats, which are smaller and more frequent than reports; nil for a single server.
    let presence: PresenceExchange?
    private let groups: NodeGroups
    private let node: NodeID
    /// Nil for a single server, which reports only to itself.
    private let link: ClusterLink?
    private let clock: NodeClock
    /// Locked while a report is built and sent, so that reports stay in order.
    private let nextReport = Mutex(WallTime.min)
    /// Whether the groups that do not exist yet have been marked as remote. They stay so until they are created.
    private let areAllSeen = Atomic<Bool>(false)

    init(groups: NodeGroups, node: NodeID, link: ClusterLink?, clock: NodeClock) {
        self.groups = groups
        self.node = node
        self.link = link
        self.clock = clock
        presence = link.map { PresenceExchange(groups: groups, link: $0, clock: clock) }
    }

    /// A single server has a placement table only once groups have been added.
    var isActive: Bool { link == nil ? groups.placement.table != nil : groups.placement.isInUse }

    func tick() {
        presence?.tick()
        if clock.now >= nextReport.withLock({ $0 }) { report() }
    }

    /// Reports a change of leader or members. With many groups, hundreds change at once and each report lists all of
    /// them, so they share the next tick's report.
    func hurry() {
        if groups.areMany { nextReport.withLock { $0 = .min } } else { report() }
    }

    func report() {
        let placement = groups.placement
        guard isActive else { return }
        nextReport.withLock { next in
            let now = clock.now
            next = now + (groups.areMany ? 2 * Self.interval : Self.interval)
            let report = NodeReport(
                version: placement.table?.version ?? 0,
                visibleGroups: placement.keptCount.load(ordering: .relaxed),
                isFull: groups.cluster.view.withLock { $0.trouble != nil },
                led: groups.hosted.compactMap(Self.report),
                copies: placement.copies.withLock { Array($0.values) }
            )
            let members = groups.membership.configuration.allMembers
            update { directory in
                directory.note(report, from: node, now: now)
                directory.tick(members: members, now: now)
            }
            guard let link else { return }
            link.tell(NodeReportNotice(report: report), to: link.reach.connected, timeout: .seconds(2))
        }
    }

    func heard(_ report: NodeReport, from node: NodeID) {
        groups.placement.update(groups: report.visibleGroups)
        update { $0.note(report, from: node, now: clock.now) }
    }

    func died(_ node: NodeID) { update { $0.died(node) } }

    private static func report(of runner: GroupRunner) -> GroupReport? {
        let view = runner.view.withLock { $0 }
        guard view.isLeader, runner.group != .cluster else { return nil }
        return GroupReport(
            runner.group,
            term: view.term,
            index: view.appliedIndex,
            members: view.membership.configuration,
            lags: Dictionary(view.peers.map { ($0.id, view.commitIndex.distance(from: $0.match)) }) { $1 }
        )
    }

    private func update(_ change: (inout GroupDirectory) -> Void) {
        guard isActive else { return }
        let table = groups.placement.table
        groups.placement.directory.withLock { directory in
            change(&directory)
            let existing = max(table?.rows.count ?? 0, groups.placement.visibleCount, groups.threads.highestGroup)
            let count = areAllSeen.exchange(true, ordering: .relaxed) ? existing : groups.possible.count
            for runner in groups.possible.dropFirst().prefix(count) {
                let (isLeader, voters) = runner.view.withLock { ($0.isLeader, $0.membership.configuration.voters) }
                let members = directory[runner.group]?.members
                // A replica that is being added or removed may be far behind and never hear from a leader.
                let lists = [voters, table?[runner.group]?.voters, members?.voters]
                let isHere = isLeader || lists.allSatisfy { $0?.contains(node) ?? true }
                let leader = directory.leader(of: runner.group).flatMap { $0 == node ? nil : $0 }
                let known = members ?? ClusterConfiguration(voters: table?[runner.group]?.voters ?? [])
                runner.update(elsewhere: isHere ? nil : GroupTopology(leader: leader, members: known))
            }
        }
    }
}

/// The groups that the sender leads.
struct NodeReportNotice: PeerRequest {
    typealias Answer = PeerReceipt
    static let kind: UInt8 = 10

    let report: NodeReport

    func write(to writer: inout ByteWriter) { report.write(to: &writer) }
}

extension NodeReportNotice {
    init(from reader: inout ByteReader, group: GroupID) throws {
        self.init(report: try NodeReport(from: &reader))
    }
}
