import ClusterTransport
package import Gateway
import Identifiers
import RaftCore
import Records
import ReplicaCore
import Synchronization

/// Serves the resource usage and recent log of this node, and fetches those of other nodes.
package struct NodeInspection: InspectionGateway {
    let context: NodeContext

    package func figures(of node: UInt64) async throws(InspectionFailure) -> NodeResources {
        if NodeID(node) == context.node { return context.vitals.figures.withLock { $0 } }
        return try await ask(NodeID(node), .figuresWanted) { try NodeResources(from: &$0) }
    }

    package func log(of node: UInt64, after number: Int) async throws(InspectionFailure) -> [LogLine] {
        if NodeID(node) == context.node { return context.configuration.recentLog.lines(after: number) }
        return try await ask(NodeID(node), .logWanted(after: number)) { reader in
            try reader.list { LogLine(number: try $0.int(), level: try $0.string(), text: try $0.string()) }
        }
    }

    /// The encoded response to another node.
    var figuresAnswer: [UInt8] {
        var writer = ByteWriter()
        context.vitals.figures.withLock { $0 }.write(to: &writer)
        return writer.bytes
    }

    /// The encoded response to another node.
    func logAnswer(after number: Int) -> [UInt8] {
        let lines = context.configuration.recentLog.lines(after: number)
        var writer = ByteWriter()
        writer.write(UInt64(lines.count))
        for line in lines {
            writer.write(line.number)
            writer.write(line.level)
            writer.write(line.text)
        }
        return writer.bytes
    }

    private func ask<Value>(
        _ node: NodeID,
        _ request: ForwardedRequest,
        read: (inout ByteReader) throws -> Value
    ) async throws(InspectionFailure) -> Value {
        try await context.ask(node, request.encoded(), timeout: .seconds(2), read: read)
    }
}

extension NodeResources {
    private static var measured: [WritableKeyPath<NodeResources, Int64?>] {
        [\.certificateExpiry, \.diskAvailableBytes, \.diskTotalBytes, \.memoryResidentBytes, \.memoryLimitBytes]
    }

    fileprivate func write(to writer: inout ByteWriter) {
        writer.write(startTime)
        for figure in Self.measured { writer.write(self[keyPath: figure]) }
    }

    fileprivate init(from reader: inout ByteReader) throws {
        self.init(startTime: try reader.int64())
        for figure in Self.measured { self[keyPath: figure] = try reader.optional { try $0.int64() } }
    }
}
