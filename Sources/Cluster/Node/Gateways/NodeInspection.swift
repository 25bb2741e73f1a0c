import Basics
package import Gateway
import RaftCore
import Records
import ReplicaCore
import Synchronization

/// Serves the resource usage and recent log of this node, and fetches those of other nodes.
package struct NodeInspection: InspectionGateway {
    private static let timeout = Duration.seconds(2)

    let context: NodeContext

    package func figures(of node: UInt64) async throws(InspectionFailure) -> NodeResources {
        if NodeID(node) == context.node { return context.vitals.figures.withLock { $0 } }
        return try await context.ask(FiguresRequest(), of: NodeID(node), timeout: Self.timeout)
    }

    package func log(of node: UInt64, after number: Int) async throws(InspectionFailure) -> [LogLine] {
        if NodeID(node) == context.node { return context.configuration.recentLog.lines(after: number) }
        return try await context.ask(RecentLogRequest(after: number), of: NodeID(node), timeout: Self.timeout)
    }

    var peerHandlers: [PeerHandler] {
        [
            .atOnce(FiguresRequest.self) { _, _ in context.vitals.figures.withLock { $0 } },
            PeerHandler(RecentLogRequest.self) { request, _ in
                context.configuration.recentLog.lines(after: request.after)
            },
        ]
    }
}

struct FiguresRequest: EmptyPeerRequest {
    static let kind: UInt8 = 81

    private static var measured: [WritableKeyPath<NodeResources, Int64?>] {
        [\.certificateExpiry, \.diskAvailableBytes, \.diskTotalBytes, \.memoryResidentBytes, \.memoryLimitBytes]
    }

    func write(answer: NodeResources, to writer: inout ByteWriter) {
        writer.write(answer.startTime)
        for figure in Self.measured { writer.write(answer[keyPath: figure]) }
    }

    func answer(from reader: inout ByteReader) throws -> NodeResources {
        var answer = NodeResources(startTime: try reader.int64())
        for figure in Self.measured { answer[keyPath: figure] = try reader.optional { try $0.int64() } }
        return answer
    }
}

struct RecentLogRequest: PeerRequest {
    static let kind: UInt8 = 82
    let after: Int

    init(after: Int) { self.after = after }
    init(from reader: inout ByteReader, group: GroupID) throws { after = try reader.int() }
    func write(to writer: inout ByteWriter) { writer.write(after) }

    func write(answer: [LogLine], to writer: inout ByteWriter) {
        writer.write(UInt64(answer.count))
        for line in answer {
            writer.write(line.number)
            writer.write(line.level)
            writer.write(line.text)
        }
    }

    func answer(from reader: inout ByteReader) throws -> [LogLine] {
        try reader.list { LogLine(number: try $0.int(), level: try $0.string(), text: try $0.string()) }
    }
}
