import Basics
import ClusterTransport
import Gateway
import RaftCore
import ReplicaCore
import StateMachine
import Synchronization
import System

/// Handles requests from other nodes.
struct PeerRequests: Sendable {
    let groups: NodeGroups
    let snapshots: SnapshotExchange
    let replicas: ReplicaAccess
    let sites: SiteDirectory
    let blame: CrashTracker
    let comparison: ComparisonAnswers
    let queries: PlacedQueries
    let catalogue: Catalogue
    /// The features' handlers, by request kind.
    let handlers: [UInt8: PeerHandler]
    let reports: ReportExchange
    let clock: NodeClock
    let logger: Logger

    static func table(of handlers: [PeerHandler]) -> [UInt8: PeerHandler] {
        handlers.reduce(into: [:]) { table, handler in
            let isFree = table.updateValue(handler, forKey: handler.kind) == nil
            precondition(isFree && !ForwardedRequest.kinds.contains(handler.kind), "Kind \(handler.kind) is taken.")
        }
    }

    func handle(_ incoming: IncomingRequest) {
        // Decoding on the transport's thread delays heartbeats, but a small command costs less than waking a thread.
        guard ForwardedRequest.isLargeCommand(incoming.payload) else { return carryOut(incoming) }
        Task { carryOut(incoming) }
    }

    /// Refuses whatever could make this node replace or release its data. Alarms and a recovery still work.
    func handleWithoutChange(_ incoming: IncomingRequest) {
        if let kind = incoming.payload.dropFirst().first, handlers[kind] != nil { return handle(incoming) }
        switch try? ForwardedRequest(decoding: incoming.payload, by: catalogue) {
        case .excerptWanted, .snapshotWanted, .labels: handle(incoming)
        default: incoming.refuse()
        }
    }

    private func carryOut(_ incoming: IncomingRequest) {
        let request: ForwardedRequest
        do {
            // The kind follows the version.
            if let kind = incoming.payload.dropFirst().first, let handler = handlers[kind] {
                return try handler.handle(incoming)
            }
            request = try ForwardedRequest(decoding: incoming.payload, by: catalogue)
        } catch {
            logger.warning(
                "refused a request of another node",
                metadata: ["node": "\(incoming.peer)", "error": "\(error)"]
            )
            incoming.refuse()
            return
        }
        switch request {
        case .toLeader(let group, let operation):
            guard let runner = groups[group], runner.isHosted else { return incoming.refuse() }
            runner.requests.receive(operation, from: incoming)
        case .schedule(let group, let command):
            groups.post(group, .scheduled(command))
            incoming.reply(ForwardedAnswer.encode(.done))
        case .dismiss(let group, let id):
            groups[group]?.requests.notify(.dismissed(id))
            incoming.reply(ForwardedAnswer.encode(.done))
        case .excerptWanted(let group, let request): Task { await replicas.answer(request, group, to: incoming) }
        case .labels(let labels):
            sites.note(labels, of: incoming.peer)
            incoming.reply(ForwardedAnswer.encode(.done))
        case .snapshotAnnounced(let group, let draft):
            snapshots.announced(draft, of: group, by: incoming.peer)
            incoming.reply([])
        case .snapshotFailed(let group):
            groups.post(group, .snapshotReported(incoming.peer, succeeded: false))
            incoming.reply(ForwardedAnswer.encode(.done))
        case .crashes(let marks):
            incoming.reply(ForwardedRequest.crashes(blame.own).encoded())
            blame.note(marks, of: incoming.peer)
        case .snapshotWanted(let group, let stateRequest):
            incoming.reply(answer(stateRequest, group, incoming.peer).encoded())
        case .stateReported(let group, let report):
            groups.post(group, .stateReported(incoming.peer, report))
            incoming.reply(ForwardedAnswer.encode(.done))
        case .signOfLife:
            reports.presence?.heard(incoming.peer)
            incoming.reply([])
        case .wake(let group):
            groups.post(group, .wake)
            incoming.reply([])
        case .nodeReported(let report):
            reports.heard(report, from: incoming.peer)
            incoming.reply(ForwardedAnswer.encode(.done))
        case .query(let group, let query, let isStale):
            guard let runner = groups[group] else { return incoming.refuse() }
            Task { incoming.reply(await queries.answer(query, in: runner, isStale ? .stale : .linearizable)) }
        case .membershipWanted: Task { await MemberUpkeep.answer(incoming, from: groups) }
        case .compareState(let group, let session, let question):
            Task { incoming.reply(ForwardedComparison.encode(await comparison.answer(question, group, session))) }
        }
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
