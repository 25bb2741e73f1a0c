import ClusterTransport
import Gateway
import HTTPAPI
import Identifiers
import Node
import RaftCore
import Records
import ReplicaCore
import StateMachine

/// Keeps pieces of logs on this node, and fetches those of the others.
struct NodeJobLogs: JobLogGateway, NodeService {
    private static let diskPatience = Duration.seconds(10)

    let base: NodeContext
    let store: JobLogStore
    let files: RunFileKeeper
    let backlog: BacklogCounter

    func register(in services: inout Services) {
        services[(any JobLogGateway).self] = self
        services[BacklogCounter.self] = backlog
        services[RunnerRestarts.self] = files.restarts
        services[(any JobRequesters).self] = LeaseRequesters()
    }

    func connect(to services: Services) { files.connect(to: services) }

    func run() async {
        async let counting: Void = backlog.run()
        await files.run()
        await counting
    }

    var metricsText: String { backlog.metricsText }

    var peerHandlers: [PeerHandler] {
        [
            backlog.peerHandler,
            PeerHandler(LogPartsRequest.self) { request, incoming in
                Task { incoming.reply(await partsAnswer(of: request.key)) }
            },
            PeerHandler(LogPartRequest.self) { request, incoming in
                Task { incoming.reply(await partAnswer(request.name, from: request.start)) }
            },
        ]
    }

    func append(_ frames: [UInt8], at place: JobLogPart, length: Int64) async throws(JobLogRefusal) {
        var place = place
        place.node = base.node.rawValue
        if let refusal = await store.append(frames, at: place, length: length) { throw refusal }
    }

    func parts(of key: Int64?) async -> (parts: [JobLogPart], silent: [UInt64]) {
        await withTaskGroup(of: (NodeID, [JobLogPart]?).self) { group in
            for node in base.groups.membership.configuration.allMembers where node != base.node {
                group.addTask {
                    let request = LogPartsRequest(key: key).encoded()
                    let parts = try? await base.ask(node, request, timeout: Self.diskPatience) {
                        try $0.list { try JobLogPart(from: &$0) }
                    }
                    return (node, parts)
                }
            }
            var (parts, silent) = (await store.parts(of: key), [UInt64]())
            for await (node, theirs) in group {
                if let theirs { parts += theirs } else { silent.append(node.rawValue) }
            }
            return (parts, silent.sorted())
        }
    }

    func read(_ name: String, of node: UInt64, from start: Int64) async throws(InspectionFailure) -> (
        part: JobLogPart, bytes: [UInt8]
    )? {
        if NodeID(node) == base.node { return await store.read(name, from: start) }
        let request = LogPartRequest(name: name, start: start).encoded()
        return try await base.ask(NodeID(node), request, timeout: Self.diskPatience) {
            try $0.optional { (part: try JobLogPart(from: &$0), bytes: try $0.byteArray()) }
        }
    }

    /// For another node.
    func partsAnswer(of key: Int64?) async -> [UInt8] {
        let parts = await store.parts(of: key)
        var writer = ByteWriter()
        writer.write(UInt64(parts.count))
        for part in parts { part.write(to: &writer) }
        return writer.bytes
    }

    /// For another node.
    func partAnswer(_ name: String, from start: Int64) async -> [UInt8] {
        var writer = ByteWriter()
        writer.write(await store.read(name, from: start)) { writer, found in
            found.part.write(to: &writer)
            writer.write(found.bytes)
        }
        return writer.bytes
    }
}

/// Asks which parts of logs a node has.
struct LogPartsRequest: Hashable {
    let key: Int64?
}

extension LogPartsRequest: PeerRequest {
    static let kind: UInt8 = 160

    func write(to writer: inout ByteWriter) { writer.write(key) }
    init(from reader: inout ByteReader, group: GroupID) throws { key = try reader.optional { try $0.int64() } }
}

/// Asks for the next bytes of one part.
struct LogPartRequest: Hashable {
    let name: String
    let start: Int64
}

extension LogPartRequest: PeerRequest {
    static let kind: UInt8 = 161

    func write(to writer: inout ByteWriter) {
        writer.write(name)
        writer.write(start)
    }

    init(from reader: inout ByteReader, group: GroupID) throws {
        (name, start) = (try reader.string(), try reader.int64())
    }
}
