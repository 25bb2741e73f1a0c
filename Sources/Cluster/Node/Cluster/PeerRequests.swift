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
    let reports: ReportExchange
    private let groups: NodeGroups
    private let queries: PlacedQueries
    private let catalogue: Catalogue
    /// By request kind.
    private let handlers: [UInt8: PeerHandler]
    /// The kinds that cannot make this node replace or release its data.
    private let harmlessKinds: Set<UInt8>
    private let logger: Logger

    init(base: NodeBase, own: OwnPeerHandlers, features: [PeerHandler], catalogue: Catalogue, logger: Logger) {
        let harmless = own.harmless + features
        reports = base.reports
        groups = base.groups
        queries = PlacedQueries(base: base)
        self.catalogue = catalogue
        handlers = Self.table(of: harmless + own.others)
        harmlessKinds = Set(harmless.map(\.kind))
        self.logger = logger
    }

    private static func table(of handlers: [PeerHandler]) -> [UInt8: PeerHandler] {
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
        guard let kind = incoming.payload.dropFirst().first, harmlessKinds.contains(kind) else {
            return incoming.refuse()
        }
        handle(incoming)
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
        case .query(let group, let query, let isStale):
            guard let runner = groups[group] else { return incoming.refuse() }
            Task { incoming.reply(await queries.answer(query, in: runner, isStale ? .stale : .linearizable)) }
        }
    }
}
