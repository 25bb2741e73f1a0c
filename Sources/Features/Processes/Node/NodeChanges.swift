import Basics
import Gateway
import Node
import Records
import StateMachine
import Synchronization

/// Reports the changes of all groups of instances, local or remote.
struct NodeChanges: ChangeGateway, NodeService {
    private let groups: NodeGroups
    /// By the number of the group.
    private let feeds: [GroupChanges]
    private let batches: BatchSupervisor

    init(_ base: NodeContext) {
        groups = base.groups
        feeds = base.groups.possible.map { GroupChanges($0, base) }
        batches = BatchSupervisor(base)
    }

    func register(in services: inout Services) {
        services[(any ChangeGateway).self] = self
        services[BatchSupervisor.self] = batches
    }

    func observer(of group: GroupID) -> (any StateObserver)? { batches.observer(of: group) }
    func run() async { await batches.run() }

    var peerHandlers: [PeerHandler] {
        [
            PeerHandler(ChangesRequest.self) { request, _ in
                try await answer(group: request.group, after: request.after)
            }
        ]
    }

    func changes(after positions: [GroupID: LogIndex]) async -> [ChangeRound] {
        var rounds: [ChangeRound] = []
        for runner in groups.instances {
            rounds += await feeds[Int(runner.group.rawValue)].changes(after: positions[runner.group])
        }
        return rounds
    }

    /// Responds to a node that has no replica of the group. The request is never forwarded again.
    private func answer(group: GroupID, after: LogIndex?) async throws -> [ChangeRound] {
        guard group != .cluster, let runner = groups[group], runner.isHosted, !runner.isElsewhere,
            (after?.rawValue ?? 0) <= UInt64(Int64.max)
        else { throw PeerHandler.Refusal() }
        return await feeds[Int(group.rawValue)].changes(after: after)
    }
}

/// Sent by a node that has listening clients but no replica of the group.
struct ChangesRequest: Hashable {
    let group: GroupID
    let after: LogIndex?
}

extension ChangesRequest: PeerRequest {
    static let kind: UInt8 = 80

    func write(to writer: inout ByteWriter) { writer.write(after) { $0.write($1) } }

    init(from reader: inout ByteReader, group: GroupID) throws {
        self.init(group: group, after: try reader.optional { try $0.logIndex() })
    }

    func write(answer: [ChangeRound], to writer: inout ByteWriter) {
        writer.write(UInt64(answer.count))
        for round in answer { round.write(to: &writer) }
    }

    func answer(from reader: inout ByteReader) throws -> [ChangeRound] {
        try reader.list { try ChangeRound(from: &$0) }
    }
}
