import Gateway
import Health
import Identifiers
import JSON
import NIOHTTP1

/// The members: how the node that is asked sees them, and what each says of itself.
enum NodeRoutes {
    static let routes = [
        Route(.GET, "/thalweg/v1/nodes", list),
        Route(.GET, "/thalweg/v1/nodes/{nodeId}", figures),
        // Lines name things of all tenants.
        Route(.GET, "/thalweg/v1/nodes/{nodeId}/log", log).needing(.administrator),
    ]

    @Sendable
    private static func figures(_ call: Call) async throws -> Response {
        let node = try AdministrationRoutes.node(call)
        let figures = try await Self.inspect(node, call) { try await $0.figures(of: node) }
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("nodeId", node)
        writer.member("startedAt", DateTime.text(figures.startTime))
        writer.optionalMember("certificatesExpireAt", figures.certificateExpiry.map { DateTime.text($0) })
        for (name, bytes) in [
            ("diskAvailableBytes", figures.diskAvailableBytes), ("diskTotalBytes", figures.diskTotalBytes),
            ("memoryResidentBytes", figures.memoryResidentBytes), ("memoryLimitBytes", figures.memoryLimitBytes),
        ] {
            writer.member(name, bytes.map(JSONValue.int) ?? .null)
        }
        writer.endObject()
        return .json(writer)
    }

    @Sendable
    private static func log(_ call: Call) async throws -> Response {
        let node = try AdministrationRoutes.node(call)
        try call.checkQuery(["after"])
        let given = call.queryValues("after").first ?? "0"
        guard let after = Int(given), after >= 0 else {
            throw Problem.invalid("Expected the number of a line for 'after', but got \(Problem.quoted(given))")
        }
        let items = try await Self.inspect(node, call) { try await $0.log(of: node, after: after) }.map {
            JSONValue(members: ["number": .int(Int64($0.number)), "level": .string($0.level), "text": .string($0.text)])
        }
        return .json(JSONValue(members: ["items": .array(items)]))
    }

    private static func inspect<Value>(
        _ node: UInt64,
        _ call: Call,
        ask: (any InspectionGateway) async throws -> Value
    ) async throws -> Value {
        guard let inspection = call.backend.console.inspection else { throw Problem.unsupported("Looking at nodes") }
        return try await asking(node) { try await ask(inspection) }
    }

    /// Says in the API's words why a node has not answered.
    static func asking<Value>(_ node: UInt64, _ ask: () async throws -> Value) async throws -> Value {
        do {
            return try await ask()
        } catch InspectionFailure.noMember {
            throw Problem.notFound("Expected a member of this cluster, but node \(node) is none")
        } catch InspectionFailure.unreachable(let reason) {
            throw Problem(status: 502, title: "BAD_GATEWAY", detail: "Node \(node) does not answer: \(reason).")
        }
    }

    /// With what each has said in its last heartbeat.
    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        let picture = try call.health().picture
        let (leaders, commits) = (picture.leaders, picture.commitIndexes)
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("seenBy", picture.observer.rawValue)
        writer.member("quorum", picture.hasQuorum == true)
        writer.key("items")
        writer.beginArray()
        for entry in picture.nodes {
            writer.beginObject()
            writer.member("nodeId", entry.node.rawValue)
            writer.optionalMember("site", entry.member.site)
            writer.member("role", entry.member.isVoter ? "voter" : "learner")
            writer.member("state", "\(entry.liveness)")
            writer.optionalMember("version", entry.heartbeat?.version)
            write(entry.heartbeat?.peers ?? [], to: &writer)
            writer.key("groups")
            writer.beginArray()
            for replica in entry.heartbeat?.replicas ?? [] {
                writer.beginObject()
                writer.member("group", replica.group.rawValue)
                writer.member("leader", leaders[replica.group] == entry.node)
                writer.member("term", replica.term.rawValue)
                writer.member("commitIndex", replica.commitIndex.rawValue)
                writer.member("appliedIndex", replica.appliedIndex.rawValue)
                let newest = max(commits[replica.group] ?? .zero, replica.appliedIndex)
                writer.member("behind", newest.rawValue - replica.appliedIndex.rawValue)
                writer.member("commands", replica.commands)
                writer.endObject()
            }
            writer.endArray()
            writer.endObject()
        }
        writer.endArray()
        writer.endObject()
        return .json(writer)
    }

    private static func write(_ peers: [PeerReport], to writer: inout JSONWriter) {
        writer.key("sees")
        writer.beginArray()
        for peer in peers {
            writer.beginObject()
            writer.member("nodeId", peer.node.rawValue)
            writer.member("state", "\(peer.liveness)")
            writer.member("roundTripMicroseconds", peer.roundTripMicroseconds.map(JSONValue.int) ?? .null)
            writer.endObject()
        }
        writer.endArray()
    }
}
