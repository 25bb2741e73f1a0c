import Basics
import Gateway
import HTTPAPI
import ProcessEngine

/// Work that is no longer executed because it crashed the server, hit an internal error, or would never finish.
enum QuarantineRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/quarantine",
            "List what is not executed any more",
            needs: .cluster(.readSystem),
            gives: QuarantineListing.shape,
            note: "`unknownGroups` lists the groups that could not be read",
            handler: list
        ),
        Route(
            .POST,
            "/thalweg/v1/quarantine/lift",
            "Let something in quarantine be executed again",
            needs: .cluster(.updateSystem),
            takes: QuarantineLiftRequest.shape,
            handler: lift
        ),
    ]

    /// From this node's local state.
    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        let (items, unknown) = await call.backend.status.quarantines()
        let listed = items.map { item in
            ListedQuarantine(
                group: item.group.rawValue,
                subject: item.record.subject,
                title: item.record.title,
                reason: item.record.reason,
                liftedBy: item.record.liftedBy,
                incidentKey: item.record.incidentKey.map { String($0.rawValue) },
                quarantinedAt: DateTime.text(item.record.at.rawValue)
            )
        }
        return .message(
            QuarantineListing(items: listed, unknownGroups: unknown.isEmpty ? nil : unknown.map(\.rawValue))
        )
    }

    @Sendable
    private static func lift(_ call: Call) async throws -> Response {
        let body = try call.message(QuarantineLiftRequest.self)
        let groups = await call.backend.status.clusterStatus().groups.map(\.group)
        let group = body.group.map { GroupID(UInt32($0)) } ?? EngineGroups.instances
        guard groups.contains(group) else {
            let known = groups.map(\.description).joined(separator: ", ")
            throw Problem.invalid("'group' must be a group of this cluster (\(known)), not \(group)")
        }
        let command = Command.liftQuarantine(group: group, subject: body.subject)
        return try await call.perform(command)
    }
}
