package import Gateway
import Identifiers
import RaftCore
import Records
import ReplicaCore

/// Keeps pieces of logs on this node, and fetches those of the others.
extension NodeInspection: JobLogGateway {
    private static let diskPatience = Duration.seconds(10)

    package func append(_ frames: [UInt8], at place: JobLogPart, length: Int64) async throws(JobLogRefusal) {
        var place = place
        place.node = base.node.rawValue
        if let refusal = await base.jobLogs.append(frames, at: place, length: length) { throw refusal }
    }

    package func parts(of key: Int64?) async -> (parts: [JobLogPart], silent: [UInt64]) {
        await withTaskGroup(of: (NodeID, [JobLogPart]?).self) { group in
            for node in base.groups.membership.configuration.allMembers where node != base.node {
                group.addTask {
                    let parts = try? await ask(node, .logPartsWanted(key: key), patience: Self.diskPatience) {
                        try $0.list { try JobLogPart(from: &$0) }
                    }
                    return (node, parts)
                }
            }
            var (parts, silent) = (await base.jobLogs.parts(of: key), [UInt64]())
            for await (node, theirs) in group {
                if let theirs { parts += theirs } else { silent.append(node.rawValue) }
            }
            return (parts, silent.sorted())
        }
    }

    package func read(_ name: String, of node: UInt64, from start: Int64) async throws(InspectionFailure) -> (
        part: JobLogPart, bytes: [UInt8]
    )? {
        if NodeID(node) == base.node { return await base.jobLogs.read(name, from: start) }
        return try await ask(NodeID(node), .logPartWanted(name: name, start: start), patience: Self.diskPatience) {
            try $0.optional { (part: try JobLogPart(from: &$0), bytes: try $0.byteArray()) }
        }
    }

    /// For another node.
    func partsAnswer(of key: Int64?) async -> [UInt8] {
        let parts = await base.jobLogs.parts(of: key)
        var writer = ByteWriter()
        writer.write(UInt64(parts.count))
        for part in parts { part.write(to: &writer) }
        return writer.bytes
    }

    /// For another node.
    func partAnswer(_ name: String, from start: Int64) async -> [UInt8] {
        var writer = ByteWriter()
        writer.write(await base.jobLogs.read(name, from: start)) { writer, found in
            found.part.write(to: &writer)
            writer.write(found.bytes)
        }
        return writer.bytes
    }
}
