import BackupCore
import Basics
import ClusterTransport
import Comparison
import RaftCore
import Records
import ReplicaCore
import StateMachine

/// A request from one node to another, usually to a group's leader. Times are durations, since clocks differ.
enum ForwardedRequest: Hashable, Sendable {
    /// A request for the leader; answered with a `ForwardedAnswer`.
    case toLeader(group: GroupID, ForwardedLeaderRequest)
    /// An internal command from another group's leader; has no result.
    case schedule(group: GroupID, InternalCommand)
    /// The caller of a forwarded request has left; has no result.
    case dismiss(group: GroupID, RequestID)
    /// The sender takes a backup; answered with a `ReplicaExcerpt`.
    case excerptWanted(group: GroupID, ExcerptRequest)
    /// The sender's site and election priority; has no result.
    case labels(NodeLabels)
    /// The leader is making a snapshot for the receiver. Carries a `SnapshotOffer` of its draft; has no result.
    case snapshotAnnounced(group: GroupID, draft: [UInt8])
    /// The snapshot that the leader offered could not be fetched.
    case snapshotFailed(group: GroupID)
    /// The sender's crash records; answered with the receiver's.
    case crashes([CrashRecord])
    /// The sender needs a replacement for its state; answered with a `StateResponse`.
    case snapshotWanted(group: GroupID, StateRequest)
    /// A report on the sender's state; has no result.
    case stateReported(group: GroupID, StateReport)
    /// The sender compares states; answered with a `ComparisonAnswer`.
    case compareState(group: GroupID, session: UInt64, ComparisonQuestion)
    /// A node heartbeat, which stands in for those of sleeping groups; has no result.
    case signOfLife
    /// Wakes a sleeping group; has no result.
    case wake(group: GroupID)
    /// The groups that the sender leads; has no result.
    case nodeReported(NodeReport)
    /// The sender has no replica of the group; answered by `PlacedQueries`.
    case query(group: GroupID, GroupQuery, isStale: Bool)
    /// The sender has no leader, and asks whether it is still a member; answered by `MemberUpkeep`.
    case membershipWanted

    static let version = PeerProtocol.version

    /// Whether these bytes are a client's command of more than 4 KiB. Commands may overtake each other.
    static func isLargeCommand(_ bytes: [UInt8]) -> Bool { bytes.count > 4 << 10 && bytes.starts(with: [version, 0]) }

    /// The kind numbers of the cases above. Features use the others: see `PeerRequest`.
    static let kinds = Set<UInt8>(0...13).union([50, 51, 110, 187, 188])

    func encoded() -> [UInt8] {
        var writer = ByteWriter(reserving: 512)
        writer.write(ForwardedRequest.version)
        switch self {
        case .toLeader(let group, let forwarded): ForwardedRequest.write(forwarded, group, to: &writer)
        case .schedule(let group, let command):
            writer.write(UInt8(1))
            writer.write(group)
            command.write(to: &writer)
        case .dismiss(let group, let id):
            writer.write(UInt8(12))
            writer.write(group)
            id.write(to: &writer)
        case .excerptWanted(let group, let request):
            writer.write(UInt8(50))
            writer.write(group)
            writer.write(request.encoded())
        case .labels(let labels):
            ForwardedRequest.begin(51, &writer)
            writer.write(labels.text)
        case .snapshotAnnounced(let group, let draft):
            writer.write(UInt8(13))
            writer.write(group)
            writer.write(draft)
        case .snapshotFailed(let group):
            writer.write(UInt8(4))
            writer.write(group)
        case .crashes(let records):
            ForwardedRequest.begin(5, &writer)
            ForwardedRequest.write(records, to: &writer)
        case .snapshotWanted(let group, let stateRequest):
            writer.write(UInt8(6))
            writer.write(group)
            writer.write(stateRequest.atLeast)
            writer.write(stateRequest.source.rawValue)
        case .stateReported(let group, let report):
            writer.write(UInt8(7))
            writer.write(group)
            report.write(to: &writer)
        case .compareState(let group, let session, let question):
            writer.write(UInt8(9))
            writer.write(group)
            writer.write(session)
            question.write(to: &writer)
        case .signOfLife: ForwardedRequest.begin(187, &writer)
        case .wake(let group):
            writer.write(UInt8(188))
            writer.write(group)
        case .nodeReported(let report):
            ForwardedRequest.begin(10, &writer)
            report.write(to: &writer)
        case .query(let group, let query, let isStale):
            writer.write(UInt8(11))
            writer.write(group)
            query.write(to: &writer)
            writer.write(isStale)
        case .membershipWanted: ForwardedRequest.begin(110, &writer)
        }
        return writer.bytes
    }

    /// Writes the header of a request that concerns no group of instances.
    private static func begin(_ kind: UInt8, _ writer: inout ByteWriter) {
        writer.write(kind)
        writer.write(GroupID.cluster)
    }

    private static func write(_ records: [CrashRecord], to writer: inout ByteWriter) {
        writer.write(UInt64(records.count))
        for record in records {
            writer.write(record.group)
            record.mark.write(to: &writer)
            writer.write(record.times)
        }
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
        case 13: self = .snapshotAnnounced(group: group, draft: try reader.byteArray())
        case 4: self = .snapshotFailed(group: group)
        case 5:
            self = .crashes(
                try reader.list {
                    CrashRecord(group: try $0.group(), mark: try ExecutionMark(from: &$0), times: try $0.byte())
                }
            )
        case 6:
            let index = try reader.logIndex()
            let source = try reader.byte()
            guard let source = StateRequest.Source(rawValue: source) else {
                throw DecodingFailure("Expected a source of the state of 0 or 1, but got \(source)")
            }
            self = .snapshotWanted(group: group, StateRequest(atLeast: index, from: source))
        case 7: self = .stateReported(group: group, try StateReport(from: &reader))
        case 8:
            let id = try RequestID(from: &reader)
            let operation = LeaderRequest.chooseState(NodeID(try reader.unsigned()))
            let timeout = try reader.int64()
            self = .toLeader(group: group, ForwardedLeaderRequest(id: id, operation: operation, timeout: timeout))
        case 9:
            self = .compareState(group: group, session: try reader.unsigned(), try ComparisonQuestion(from: &reader))
        case 187: self = .signOfLife
        case 188: self = .wake(group: group)
        case 10: self = .nodeReported(try NodeReport(from: &reader))
        case 11: self = .query(group: group, try GroupQuery(from: &reader, catalogue), isStale: try reader.bool())
        case 110: self = .membershipWanted
        case 12: self = .dismiss(group: group, try RequestID(from: &reader))
        case 50: self = .excerptWanted(group: group, try ExcerptRequest(decoding: reader.byteArray()))
        case 51: self = .labels(try NodeLabels(from: &reader))
        default: throw DecodingFailure("Unknown kind of request: \(kind)")
        }
        guard reader.isAtEnd else { throw DecodingFailure("There are extra bytes after the request") }
    }
}

extension NodeLabels {
    fileprivate init(from reader: inout ByteReader) throws {
        guard let labels = NodeLabels(text: try reader.string()) else {
            throw DecodingFailure("Expected an election priority and a site, but got other text")
        }
        self = labels
    }
}

extension StateReport {
    fileprivate func write(to writer: inout ByteWriter) {
        writer.write(index)
        switch finding {
        case .inapplicable: writer.write(UInt8(0))
        case .digest(let digest):
            writer.write(UInt8(1))
            digest.write(to: &writer)
        case .supports(let level):
            writer.write(UInt8(2))
            level.write(to: &writer)
        }
    }

    fileprivate init(from reader: inout ByteReader) throws {
        let index = try reader.logIndex()
        switch try reader.byte() {
        case 0: self.init(index: index, finding: .inapplicable)
        case 1: self.init(index: index, finding: .digest(try StateDigest(from: &reader)))
        case 2: self.init(index: index, finding: .supports(try FeatureLevel(from: &reader)))
        case let other: throw DecodingFailure("Unknown kind of report: \(other)")
        }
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
