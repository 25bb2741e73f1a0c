import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// The placement of groups on nodes. A change responds when it is decided, not when it is complete.
enum PlacementRoutes {
    private static let placementShape: Shape = [
        "version replicationFactor slotsToMove leadersToMove": .integer, "isSettled isPaused": .boolean,
        "replaceAfterMilliseconds": .integer.orNull, "obstacles missingData": [.text],
        "groups": [
            [
                "group slots": .integer, "state": .text, "leader": .integer.orNull, "voters learners": [.integer],
                "isPinned": .boolean,
            ]
        ],
        "nodes": [["nodeId replicas leads": .integer, "state": .text]],
        "moves": [
            [
                "group": .integer, "from to": [.integer], "state": .text,
                "behind copiedBytes totalBytes": .integer.orNull,
            ]
        ],
        "slotMoves": [["firstSlot slots from to": .integer, "state": .text]],
    ]
    private static let groupShape = Shape.integer(in: 1...Int64(GroupCounts.limit))

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/cluster/placement",
            "Get which nodes have which groups",
            needs: .monitoring,
            gives: placementShape,
            note: "`isSettled` covers where replicas and slots are, not leaders or `missingData`",
            handler: show
        ),
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/groups",
            "Raise the number of groups",
            needs: .cluster(.updateSystem),
            takes: ["total": groupShape]
        ) { call in
            let total = try call.object().requiredInteger("total", in: 1...GroupCounts.limit)
            return try await change(.grow(total: total), call)
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/move",
            "Move a replica",
            needs: .cluster(.updateSystem),
            takes: ["group": groupShape, "from to": .node]
        ) { call in
            let body = try call.object()
            let group = GroupID(try body.requiredInteger("group", in: 1...UInt32(GroupCounts.limit)))
            return try await change(.move(group, from: node("from", body), to: node("to", body)), call)
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/drain",
            "Move all replicas off a node, or stop that",
            needs: .cluster(.updateSystem),
            takes: ["nodeId": .node, "isDraining?": .boolean]
        ) { call in
            let body = try call.object()
            return try await change(.drain(node("nodeId", body), isOn: body.bool("isDraining") ?? true), call)
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/drain-group",
            "Empty a group and retire it",
            needs: .cluster(.updateSystem),
            takes: ["group": groupShape]
        ) { call in
            let body = try call.object()
            let group = GroupID(try body.requiredInteger("group", in: 1...UInt32(GroupCounts.limit)))
            return try await change(.drainGroup(group), call)
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/balance",
            "Spread the replicas evenly",
            needs: .cluster(.updateSystem),
            takes: ["replicationFactor?": .integer(in: 3...5), "replaceAfterMilliseconds?": .integer(from: 0)]
        ) { call in
            let body = try call.object(isRequired: false)
            let factor = try body.integer("replicationFactor", in: 3...5)
            let delay = try body.integer("replaceAfterMilliseconds", in: 0...Int64.max)
            return try await change(.balance(replicationFactor: factor, replaceAfterMilliseconds: delay), call)
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/pause",
            "Pause all moves, or let them go on",
            needs: .cluster(.updateSystem),
            takes: ["isPaused?": .boolean]
        ) { call in
            let body = try call.object(isRequired: false)
            return try await change(.pause(isOn: body.bool("isPaused") ?? true), call)
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/standby",
            "Make a learner a node of the standby site",
            needs: .cluster(.updateSystem),
            takes: ["nodeId": .node]
        ) { try await change(.addStandby(node("nodeId", $0.object())), $0) },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/switch-over",
            "Switch over to the standby site",
            needs: .cluster(.updateSystem),
            takes: ["sites": [.text]],
            note: "Responds when that site serves; repeat it after a 503, or a 409 with the title `NOT_CAUGHT_UP`"
        ) { call in
            guard let sites = try call.object().strings("sites", limit: 64), !sites.isEmpty else {
                throw Problem.invalid("'sites' is empty. Name the standby site")
            }
            return try await change(.switchOver(sites: sites), call)
        },
    ]

    private static func node(_ name: String, _ body: RequestObject) throws -> NodeID {
        NodeID(try body.requiredInteger(name, in: AdministrationRoutes.nodeIDs))
    }

    private static func change(_ change: PlacementChange, _ call: Call) async throws -> Response {
        let timeout = call.limits.administrationTimeout
        try AdministrationRoutes.check(await call.backend.administration.changePlacement(change, timeout: timeout))
        return .done()
    }

    @Sendable
    private static func show(_ call: Call) async throws -> Response {
        let view = await call.backend.administration.placement()
        return .object { writer in
            writer.member("version", view.version)
            writer.member("isSettled", view.isSettled)
            writer.member("isPaused", view.isPaused)
            writer.member("replicationFactor", view.replicationFactor)
            writer.numberOrNull("replaceAfterMilliseconds", view.replaceAfterMilliseconds)
            writer.objects("groups", view.groups) { writer, group in
                writer.member("group", group.group.rawValue)
                writer.member("state", group.state.rawValue)
                writer.member("slots", group.slots)
                writer.numberOrNull("leader", group.leader?.rawValue)
                writer.nodes("voters", group.voters)
                writer.nodes("learners", group.learners)
                writer.member("isPinned", group.isPinned)
            }
            writer.objects("nodes", view.nodes) { writer, node in
                writer.member("nodeId", node.node.rawValue)
                writer.member("state", node.state)
                writer.member("replicas", view.groups.count { ($0.voters + $0.learners).contains(node.node) })
                writer.member("leads", view.groups.count { $0.leader == node.node })
            }
            writer.objects("moves", view.moves) { writer, move in
                writer.member("group", move.group.rawValue)
                writer.nodes("from", move.from)
                writer.nodes("to", move.to)
                writer.member("state", move.isInProgress ? "moving" : "planned")
                writer.numberOrNull("behind", move.behind)
                writer.numberOrNull("copiedBytes", move.copiedBytes)
                writer.numberOrNull("totalBytes", move.totalBytes)
            }
            writer.member("leadersToMove", view.leadersToMove)
            writer.member("slotsToMove", view.slotsToMove)
            writer.objects("slotMoves", view.slotMoves) { writer, move in
                writer.member("firstSlot", move.slots.lowerBound)
                writer.member("slots", move.slots.count)
                writer.member("from", move.from.rawValue)
                writer.member("to", move.to.rawValue)
                writer.member("state", move.isInProgress ? "moving" : "planned")
            }
            writer.stringsMember("obstacles", view.obstacles)
            writer.stringsMember("missingData", call.verdict?.missingData ?? [])
        }
    }
}

extension JSONWriter {
    fileprivate mutating func numberOrNull(_ name: String, _ number: (some FixedWidthInteger)?) {
        if let number { member(name, number) } else { nullMember(name) }
    }

    fileprivate mutating func nodes(_ name: String, _ nodes: [NodeID]) {
        array(name, nodes) { writer, node in writer.int(node.rawValue) }
    }
}
