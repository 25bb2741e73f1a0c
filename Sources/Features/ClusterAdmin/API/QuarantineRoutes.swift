import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// Work that is no longer executed because it crashed the server, hit an internal error, or would never finish.
enum QuarantineRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/quarantine",
            "List what is not executed any more",
            needs: .cluster(.readSystem),
            gives: [
                "items": [
                    [
                        "group": .integer, "subject title reason": .text, "liftedBy": .text.orNull,
                        "incidentKey": .key.orNull, "quarantinedAt": .date,
                    ]
                ],
                "unknownGroups?": [.integer],
            ],
            note: "`unknownGroups` lists the groups that could not be read",
            handler: list
        ),
        Route(
            .POST,
            "/thalweg/v1/quarantine/lift",
            "Let something in quarantine be executed again",
            needs: .cluster(.updateSystem),
            takes: ["group?": .integer(in: 0...4_095), "subject": .name],
            handler: lift
        ),
    ]

    /// From this node's local state.
    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        let (items, unknown) = await call.backend.status.quarantines()
        var writer = JSONWriter()
        writer.beginObject()
        writer.objects("items", items) { writer, item in
            writer.member("group", item.group.rawValue)
            writer.member("subject", item.record.subject)
            writer.member("title", item.record.title)
            writer.member("reason", item.record.reason)
            writer.optionalMember("liftedBy", item.record.liftedBy)
            if let incident = item.record.incidentKey {
                writer.keyMember("incidentKey", incident)
            } else {
                writer.nullMember("incidentKey")
            }
            writer.member("quarantinedAt", DateTime.text(item.record.at.rawValue))
        }
        if !unknown.isEmpty { writer.array("unknownGroups", unknown) { writer, group in writer.int(group.rawValue) } }
        writer.endObject()
        return .json(writer)
    }

    @Sendable
    private static func lift(_ call: Call) async throws -> Response {
        let body = try call.object()
        let groups = await call.backend.status.clusterStatus().groups.map(\.group)
        let group = try body.integer("group", in: 0...UInt32(4_095)).map { GroupID($0) } ?? EngineGroups.instances
        guard groups.contains(group) else {
            let known = groups.map(\.description).joined(separator: ", ")
            throw Problem.invalid("'group' must be a group of this cluster (\(known)), not \(group)")
        }
        let command = Command.liftQuarantine(group: group, subject: try body.requiredString("subject"))
        return try await call.perform(command)
    }
}
