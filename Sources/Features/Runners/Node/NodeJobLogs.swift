import Basics
import Gateway
import HTTPAPI
import InstanceRecords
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
    let keys: KeyExpiryWatch

    func register(in services: inout Services) {
        services[(any JobLogGateway).self] = self
        services[BacklogCounter.self] = backlog
        services[RunnerRestarts.self] = files.restarts
        services[(any JobRequesters).self] = LeaseRequesters()
    }

    func connect(to services: Services) {
        files.connect(to: services)
        keys.connect(to: services)
    }

    func run() async {
        async let counting: Void = backlog.run()
        async let watching: Void = keys.run()
        await files.run()
        await counting
        await watching
    }

    var metricsText: String { backlog.metricsText }

    var peerHandlers: [PeerHandler] {
        [
            backlog.peerHandler,
            PeerHandler(LogPartsRequest.self) { request, _ in await store.parts(of: request.key) },
            PeerHandler(LogPartRequest.self) { request, _ in await store.read(request.name, from: request.start) },
        ]
    }

    func append(_ frames: [UInt8], at place: JobLogPart, length: Int64) async throws(JobLogRefusal) {
        var place = place
        place.node = base.node.rawValue
        if let refusal = await store.append(frames, at: place, length: length) { throw refusal }
    }

    func parts(of key: Int64?) async -> (parts: [JobLogPart], silent: [UInt64]) {
        async let own = store.parts(of: key)
        let others = base.groups.membership.configuration.allMembers.filter { $0 != base.node }.sorted()
        let answers = await base.link?.askAll(LogPartsRequest(key: key), of: others, timeout: Self.diskPatience) ?? [:]
        let silent = others.filter { answers[$0] == nil }
        let all = await own + others.flatMap { answers[$0] ?? [] }
        let gone = await hiddenRoots(of: all)
        return (all.filter { !gone.contains($0.rootInstanceKey) }, silent.map(\.rawValue))
    }

    func read(_ name: String, of node: UInt64, from start: Int64) async throws(InspectionFailure) -> (
        part: JobLogPart, bytes: [UInt8]
    )? {
        let found: LogPartRequest.Answer
        if NodeID(node) == base.node {
            found = await store.read(name, from: start)
        } else {
            let request = LogPartRequest(name: name, start: start)
            found = try await base.ask(request, of: NodeID(node), timeout: Self.diskPatience)
        }
        guard let found, await hiddenRoots(of: [found.part]).isEmpty else { return nil }
        return found
    }

    func purgeDeleted() async throws {
        let parts = await store.parts(of: nil)
        let gone = try await missing(Set(parts.map(\.rootInstanceKey)), .linearizable)
        await store.remove(parts.filter { gone.contains($0.rootInstanceKey) }.map(\.name))
    }

    /// The logs of an instance that a replica shows can be read without a quorum. One that it lacks may just be new.
    private func hiddenRoots(of parts: [JobLogPart]) async -> Set<Int64> {
        (try? await missing(missing(Set(parts.map(\.rootInstanceKey)), .stale), .linearizable)) ?? []
    }

    /// Those of the root instances that were deleted or have expired.
    private func missing(_ roots: Set<Int64>, _ consistency: ReadConsistency) async throws -> Set<Int64> {
        var gone = roots.filter { $0 > 0 }
        guard !gone.isEmpty else { return [] }
        let filter = SearchFilter.compare(field: 0, .in, values: gone.map { .integer($0) })
        try await base.queries.forEachPage(of: .processInstance, where: filter, size: 1_000, consistency: consistency) {
            for row in $0 { gone.remove(row.integer("processInstanceKey", of: .processInstance) ?? 0) }
        }
        return gone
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

    func write(answer: [JobLogPart], to writer: inout ByteWriter) {
        writer.write(UInt64(answer.count))
        for part in answer { part.write(to: &writer) }
    }

    func answer(from reader: inout ByteReader) throws -> [JobLogPart] {
        try reader.list { try JobLogPart(from: &$0) }
    }
}

/// Asks for the next bytes of one part.
struct LogPartRequest: Hashable {
    let name: String
    let start: Int64
}

extension LogPartRequest: PeerRequest {
    typealias Answer = (part: JobLogPart, bytes: [UInt8])?
    static let kind: UInt8 = 161

    func write(to writer: inout ByteWriter) {
        writer.write(name)
        writer.write(start)
    }

    init(from reader: inout ByteReader, group: GroupID) throws {
        (name, start) = (try reader.string(), try reader.int64())
    }

    func write(answer: Answer, to writer: inout ByteWriter) {
        writer.write(answer) { writer, found in
            found.part.write(to: &writer)
            writer.write(found.bytes)
        }
    }

    func answer(from reader: inout ByteReader) throws -> Answer {
        try reader.optional { (part: try JobLogPart(from: &$0), bytes: try $0.byteArray()) }
    }
}
