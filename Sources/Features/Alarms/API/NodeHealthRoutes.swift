import Alarms
import Basics
import Gateway
import HTTPAPI
import JSON
import StateMachine

/// The members, as the failure detector of this node sees them.
enum NodeHealthRoutes {
    private static let nodeShape: Shape = [
        "nodeId": .integer, "site version": .text.orNull, "role state": .text,
        "sees": [["nodeId": .integer, "state": .text, "roundTripMicroseconds": .integer.orNull]],
        "groups": [["group term commitIndex appliedIndex behind commands": .integer, "leader": .boolean]],
    ]

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/nodes",
            "List all nodes as this one sees them",
            needs: .monitoring,
            gives: ["seenBy": .integer, "quorum": .boolean, "items": [nodeShape]],
            note: "As of each member's last heartbeat",
            handler: list
        )
    ]

    /// Includes the data of each member's last heartbeat.
    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        let picture = try call.health().picture
        let (leaders, commits) = (picture.leaders, picture.commitIndexes)
        return .object { writer in
            writer.member("seenBy", picture.observer.rawValue)
            writer.member("quorum", picture.hasQuorum == true)
            writer.objects("items", picture.nodes) { writer, entry in
                writer.member("nodeId", entry.node.rawValue)
                writer.optionalMember("site", entry.member.site)
                writer.member("role", entry.member.isVoter ? "voter" : "learner")
                writer.member("state", "\(entry.liveness)")
                writer.optionalMember("version", entry.heartbeat?.version)
                write(entry.heartbeat?.peers ?? [], to: &writer)
                writer.objects("groups", entry.heartbeat?.replicas ?? []) { writer, replica in
                    writer.member("group", replica.group.rawValue)
                    writer.member("leader", leaders[replica.group] == entry.node)
                    writer.member("term", replica.term.rawValue)
                    writer.member("commitIndex", replica.commitIndex.rawValue)
                    writer.member("appliedIndex", replica.appliedIndex.rawValue)
                    let newest = max(commits[replica.group] ?? .zero, replica.appliedIndex)
                    writer.member("behind", newest.rawValue - replica.appliedIndex.rawValue)
                    writer.member("commands", replica.commands)
                }
            }
        }
    }

    private static func write(_ peers: [PeerReport], to writer: inout JSONWriter) {
        writer.objects("sees", peers) { writer, peer in
            writer.member("nodeId", peer.node.rawValue)
            writer.member("state", "\(peer.liveness)")
            writer.member("roundTripMicroseconds", peer.roundTripMicroseconds.map(JSONValue.int) ?? .null)
        }
    }
}
