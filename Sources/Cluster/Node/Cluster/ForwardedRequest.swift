import Basics
import ClusterTransport
import RaftCore
import Records
import ReplicaCore
import StateMachine

/// Carries a command or a search to another node. Times are durations, since clocks differ.
///
/// These are no `PeerRequest`s, because only the catalogue can decode commands and searches. A request for the leader
/// also has one of four kinds, and is answered by its group's `RequestDispatcher`, without a task.
enum ForwardedRequest: Hashable, Sendable {
    /// A request for the leader; answered with a `ForwardedAnswer`.
    case toLeader(group: GroupID, ForwardedLeaderRequest)
    /// An internal command from another group's leader; has no result.
    case schedule(group: GroupID, InternalCommand)
    /// The sender has no replica of the group; answered by `PlacedQueries`.
    case query(group: GroupID, GroupQuery, isStale: Bool)

    static let version = PeerProtocol.version

    /// Whether these bytes are a client's command of more than 4 KiB. Commands may overtake each other.
    static func isLargeCommand(_ bytes: [UInt8]) -> Bool { bytes.count > 4 << 10 && bytes.starts(with: [version, 0]) }

    /// The kind numbers of the cases above, which no `PeerRequest` may have.
    static let kinds: Set<UInt8> = [0, 1, 2, 3, 8, 11]

    func encoded() -> [UInt8] {
        var writer = ByteWriter(reserving: 512)
        writer.write(ForwardedRequest.version)
        switch self {
        case .toLeader(let group, let forwarded): ForwardedRequest.write(forwarded, group, to: &writer)
        case .schedule(let group, let command):
            writer.write(UInt8(1))
            writer.write(group)
            command.write(to: &writer)
        case .query(let group, let query, let isStale):
            writer.write(UInt8(11))
            writer.write(group)
            query.write(to: &writer)
            writer.write(isStale)
        }
        return writer.bytes
    }

    private static func write(_ forwarded: ForwardedLeaderRequest, _ group: GroupID, to writer: inout ByteWriter) {
        let kind: UInt8 =
            switch forwarded.operation {
            case .command: 0
            case .changeMembers: 2
            case .transferLeadership: 3
            case .chooseState: 8
            }
        writer.write(kind)
        writer.write(group)
        forwarded.id.write(to: &writer)
        switch forwarded.operation {
        case .command(let command):
            writer.write(forwarded.lowestOpen)
            writer.write(forwarded.waits)
            writer.write(forwarded.timeout)
            command.write(to: &writer)
        case .changeMembers(let change):
            writer.write(forwarded.timeout)
            change.write(to: &writer)
        case .chooseState(let node):
            writer.write(node.rawValue)
            writer.write(forwarded.timeout)
        case .transferLeadership(let node):
            writer.write(node?.rawValue ?? 0 as UInt64)
            writer.write(forwarded.timeout)
        }
    }

    /// - Throws: `DecodingFailure`.
    init(decoding bytes: [UInt8], by catalogue: Catalogue) throws {
        var reader = ByteReader(bytes)
        try PeerProtocol.checkVersion(of: "a request", &reader)
        let kind = try reader.byte()
        let group = try reader.group()
        switch kind {
        case 0:
            let id = try RequestID(from: &reader)
            let lowestOpen = try reader.positive("the number of a request")
            let waits = try reader.optional { try $0.int64() }
            let timeout = try reader.int64()
            let operation = LeaderRequest.command(try catalogue.command(from: &reader))
            let forwarded = ForwardedLeaderRequest(
                id: id,
                operation: operation,
                lowestOpen: lowestOpen,
                waits: waits,
                timeout: timeout
            )
            self = .toLeader(group: group, forwarded)
        case 1: self = .schedule(group: group, try catalogue.internalCommand(from: &reader))
        case 2:
            let id = try RequestID(from: &reader)
            let timeout = try reader.int64()
            let operation = LeaderRequest.changeMembers(try MemberChange(from: &reader))
            self = .toLeader(group: group, ForwardedLeaderRequest(id: id, operation: operation, timeout: timeout))
        case 3:
            let id = try RequestID(from: &reader)
            let node = try reader.unsigned()
            let operation = LeaderRequest.transferLeadership(to: node == 0 ? nil : NodeID(node))
            let timeout = try reader.int64()
            self = .toLeader(group: group, ForwardedLeaderRequest(id: id, operation: operation, timeout: timeout))
        case 8:
            let id = try RequestID(from: &reader)
            let operation = LeaderRequest.chooseState(NodeID(try reader.unsigned()))
            let timeout = try reader.int64()
            self = .toLeader(group: group, ForwardedLeaderRequest(id: id, operation: operation, timeout: timeout))
        case 11: self = .query(group: group, try GroupQuery(from: &reader, catalogue), isStale: try reader.bool())
        default: throw DecodingFailure("Unknown kind of request: \(kind)")
        }
        guard reader.isAtEnd else { throw DecodingFailure("There are extra bytes after the request") }
    }
}

extension MemberChange {
    fileprivate func write(to writer: inout ByteWriter) {
        switch self {
        case .addLearner(let node, let address):
            writer.write(UInt8(0))
            writer.write(node.rawValue)
            writer.write(address)
        case .promote(let node):
            writer.write(UInt8(1))
            writer.write(node.rawValue)
        case .remove(let node):
            writer.write(UInt8(2))
            writer.write(node.rawValue)
        case .replaceVoter(let old, let new):
            writer.write(UInt8(3))
            writer.write(old.rawValue)
            writer.write(new.rawValue)
        case .setAddress(let node, let address):
            writer.write(UInt8(6))
            writer.write(node.rawValue)
            writer.write(address)
        case .leaveJoint: writer.write(UInt8(4))
        case .exchange(let promoted, let demoted):
            writer.write(UInt8(5))
            for nodes in [promoted, demoted] { writer.write(nodes: nodes) }
        }
    }

    fileprivate init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .addLearner(NodeID(try reader.unsigned()), address: try reader.string())
        case 1: self = .promote(NodeID(try reader.unsigned()))
        case 2: self = .remove(NodeID(try reader.unsigned()))
        case 3: self = .replaceVoter(NodeID(try reader.unsigned()), by: NodeID(try reader.unsigned()))
        case 4: self = .leaveJoint
        case 5: self = .exchange(promoted: try Membership.nodes(&reader), demoted: try Membership.nodes(&reader))
        case 6: self = .setAddress(NodeID(try reader.unsigned()), address: try reader.string())
        case let other: throw DecodingFailure("Unknown kind of change of members: \(other)")
        }
    }
}

/// Encodes a replica's response for the node that forwarded the request.
enum ForwardedAnswer {
    static func encode(_ answer: RequestOutcome) -> [UInt8] {
        var writer = ByteWriter(reserving: 128)
        writer.write(ForwardedRequest.version)
        switch answer {
        case .answered(let answer):
            writer.write(UInt8(0))
            answer.write(to: &writer)
        case .refused(let reason): write(1, reason, &writer)
        case .misdirected(let reason): write(2, reason, &writer)
        case .unknown(let reason, let instance):
            write(3, reason, &writer)
            writer.write(instance)
        case .failed(let reason): write(4, reason, &writer)
        case .impossible(let reason): write(5, reason, &writer)
        case .tooEarly(let reason): write(6, reason, &writer)
        }
        return writer.bytes
    }

    private static func write(_ kind: UInt8, _ reason: String, _ writer: inout ByteWriter) {
        writer.write(kind)
        writer.write(reason)
    }

    /// Converts the result of a request to another node into an outcome.
    static func outcome(_ result: Result<[UInt8], TransportError>, of node: NodeID, by catalogue: Catalogue)
        -> RequestOutcome
    {
        do {
            return try decode(try result.get(), by: catalogue)
        } catch let error as TransportError {
            // Retrying with another leader would fail too.
            if error.code == .invalid { return .failed(reason: "node \(node): \(error)") }
            if error.isSurelyNotExecuted { return .misdirected(reason: "node \(node): \(error)") }
            return unanswered(by: node, error)
        } catch {
            return unanswered(by: node, error)
        }
    }

    private static func unanswered(by node: NodeID, _ error: any Error) -> RequestOutcome {
        .unknown(reason: "the request went to the leader, node \(node), and may have been executed: \(error)")
    }

    /// - Throws: `DecodingFailure`.
    static func decode(_ bytes: [UInt8], by catalogue: Catalogue) throws -> RequestOutcome {
        var reader = ByteReader(bytes)
        try PeerProtocol.checkVersion(of: "an answer", &reader)
        switch try reader.byte() {
        case 0: return .answered(try catalogue.answer(from: &reader))
        case 1: return .refused(reason: try reader.string())
        case 2: return .misdirected(reason: try reader.string())
        case 3: return .unknown(reason: try reader.string(), instance: try reader.optionalKey())
        case 4: return .failed(reason: try reader.string())
        case 5: return .impossible(reason: try reader.string())
        case 6: return .tooEarly(reason: try reader.string())
        case let other: throw DecodingFailure("Unknown kind of answer: \(other)")
        }
    }
}
