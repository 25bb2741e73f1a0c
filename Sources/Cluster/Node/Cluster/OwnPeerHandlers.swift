import Basics
import RaftCore
import ReplicaCore
import StateMachine
import Synchronization

/// Answers the `PeerRequest`s that belong to no feature.
struct OwnPeerHandlers: Sendable {
    let groups: NodeGroups
    let snapshots: SnapshotExchange
    let replicas: ReplicaAccess
    let sites: SiteDirectory
    let blame: CrashTracker
    let comparison: ComparisonAnswers
    let reports: ReportExchange

    /// A node that must not replace or release its data answers these too.
    var harmless: [PeerHandler] {
        [
            PeerHandler(ReplicaExcerptRequest.self) { request, _ in
                try await replicas.answer(request.wanted, request.group)
            },
            .atOnce(ReplacementStateRequest.self) { request, peer in answer(request.wanted, request.group, peer) },
            .acknowledging(LabelsNotice.self) { notice, peer in sites.note(notice.labels, of: peer) },
        ]
    }

    var others: [PeerHandler] {
        [
            .acknowledging(DismissalNotice.self) { notice, _ in
                groups[notice.group]?.requests.notify(.dismissed(notice.id))
            },
            .atOnce(SnapshotAnnouncement.self) { notice, peer in
                snapshots.announced(notice.draft, of: notice.group, by: peer)
            },
            .acknowledging(SnapshotFailureNotice.self) { notice, peer in
                groups.post(notice.group, .snapshotReported(peer, succeeded: false))
            },
            .atOnce(CrashExchange.self) { request, peer in
                defer { blame.note(request.records, of: peer) }
                return blame.own
            },
            .acknowledging(StateReportNotice.self) { notice, peer in
                groups.post(notice.group, .stateReported(peer, notice.report))
            },
            .atOnce(SignOfLife.self) { _, peer in reports.presence?.heard(peer) },
            .atOnce(WakeNotice.self) { notice, _ in groups.post(notice.group, .wake) },
            .acknowledging(NodeReportNotice.self) { notice, peer in reports.heard(notice.report, from: peer) },
            PeerHandler(MembershipRequest.self) { _, _ in try await MemberUpkeep.confirmedMembership(of: groups) },
            PeerHandler(ComparisonPeerRequest.self) { request, _ in
                await comparison.answer(request.question, request.group, request.session)
            },
        ]
    }

    /// Responds to a node that needs a replacement state.
    private func answer(_ stateRequest: StateRequest, _ group: GroupID, _ peer: NodeID) -> StateResponse {
        guard let known = groups[group]?.view.withLock({ $0 }) else { return .notLeader }
        defer { if known.membership.configuration.allVoters.contains(peer) { snapshots.hurry(group) } }
        return stateRequest.answer(
            isLeader: known.isLeader,
            isDamaged: known.damage != nil,
            applied: known.appliedIndex
        ) {
            snapshots.snapshot(of: group, atLeast: stateRequest.atLeast)
        }
    }
}
