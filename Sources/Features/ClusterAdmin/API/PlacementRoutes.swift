import Basics
import Gateway
import HTTPAPI
import StateMachine

/// The placement of groups on nodes. A change responds when it is decided, not when it is complete.
enum PlacementRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/cluster/placement",
            "Get which nodes have which groups",
            needs: .monitoring,
            gives: PlacementMessage.shape,
            note: "`isSettled` covers where replicas and slots are, not leaders or `missingData`",
            handler: show
        ),
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/groups",
            "Raise the number of groups",
            needs: .cluster(.updateSystem),
            takes: GroupGrowthRequest.shape
        ) { call in
            try await change(.grow(total: call.message(GroupGrowthRequest.self).total), call)
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/move",
            "Move a replica",
            needs: .cluster(.updateSystem),
            takes: ReplicaMoveRequest.shape
        ) { call in
            let body = try call.message(ReplicaMoveRequest.self)
            return try await change(.move(GroupID(UInt32(body.group)), from: node(body.from), to: node(body.to)), call)
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/drain",
            "Move all replicas off a node, or stop that",
            needs: .cluster(.updateSystem),
            takes: NodeDrainRequest.shape
        ) { call in
            let body = try call.message(NodeDrainRequest.self)
            return try await change(.drain(node(body.nodeID), isOn: body.isDraining), call)
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/drain-group",
            "Empty a group and retire it",
            needs: .cluster(.updateSystem),
            takes: GroupDrainRequest.shape
        ) { call in
            let group = GroupID(UInt32(try call.message(GroupDrainRequest.self).group))
            return try await change(.drainGroup(group), call)
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/balance",
            "Spread the replicas evenly",
            needs: .cluster(.updateSystem),
            takes: BalanceRequest.shape
        ) { call in
            let body = try call.message(BalanceRequest.self, isRequired: false)
            let (factor, delay) = (body.replicationFactor, body.replaceAfterMilliseconds)
            return try await change(.balance(replicationFactor: factor, replaceAfterMilliseconds: delay), call)
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/pause",
            "Pause all moves, or let them go on",
            needs: .cluster(.updateSystem),
            takes: MovesPauseRequest.shape
        ) { call in
            let body = try call.message(MovesPauseRequest.self, isRequired: false)
            return try await change(.pause(isOn: body.isPaused), call)
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/standby",
            "Make a learner a node of the standby site",
            needs: .cluster(.updateSystem),
            takes: NodeChoice.shape
        ) { try await change(.addStandby(node($0.message(NodeChoice.self).nodeID)), $0) },
        Route(
            .POST,
            "/thalweg/v1/cluster/placement/switch-over",
            "Switch over to the standby site",
            needs: .cluster(.updateSystem),
            takes: SwitchOverRequest.shape,
            note: "Responds when that site serves; repeat it after a 503, or a 409 with the title `NOT_CAUGHT_UP`"
        ) { call in
            let sites = try call.message(SwitchOverRequest.self).sites
            guard !sites.isEmpty else {
                throw Problem.invalid("'sites' is empty. Name the standby site")
            }
            return try await change(.switchOver(sites: sites), call)
        },
    ]

    private static func node(_ id: Int) -> NodeID { NodeID(UInt64(id)) }

    private static func change(_ change: PlacementChange, _ call: Call) async throws -> Response {
        let timeout = call.limits.administrationTimeout
        try AdministrationRoutes.check(await call.backend.administration.changePlacement(change, timeout: timeout))
        return .done()
    }

    @Sendable
    private static func show(_ call: Call) async throws -> Response {
        let view = await call.backend.administration.placement()
        return .message(PlacementMessage(view, missingData: call.verdict?.missingData ?? []))
    }
}

extension PlacementMessage {
    fileprivate init(_ view: PlacementView, missingData: [String]) {
        let groups = view.groups.map { group in
            PlacedGroup(
                group: Int(group.group.rawValue),
                state: group.state.rawValue,
                slots: group.slots,
                leader: group.leader?.rawValue,
                voters: group.voters.map(\.rawValue),
                learners: group.learners.map(\.rawValue),
                isPinned: group.isPinned
            )
        }
        let nodes = view.nodes.map { node in
            let replicas = view.groups.count { ($0.voters + $0.learners).contains(node.node) }
            let leads = view.groups.count { $0.leader == node.node }
            return PlacedNode(nodeID: node.node.rawValue, state: node.state, replicas: replicas, leads: leads)
        }
        let moves = view.moves.map { move in
            ListedReplicaMove(
                group: Int(move.group.rawValue),
                from: move.from.map(\.rawValue),
                to: move.to.map(\.rawValue),
                state: move.isInProgress ? "moving" : "planned",
                behind: move.behind,
                copiedBytes: move.copiedBytes,
                totalBytes: move.totalBytes
            )
        }
        let slotMoves = view.slotMoves.map { move in
            ListedSlotMove(
                firstSlot: move.slots.lowerBound,
                slots: move.slots.count,
                from: move.from.rawValue,
                to: move.to.rawValue,
                state: move.isInProgress ? "moving" : "planned"
            )
        }
        self.init(
            version: view.version,
            isSettled: view.isSettled,
            isPaused: view.isPaused,
            replicationFactor: view.replicationFactor,
            replaceAfterMilliseconds: view.replaceAfterMilliseconds,
            groups: groups,
            nodes: nodes,
            moves: moves,
            leadersToMove: view.leadersToMove,
            slotsToMove: view.slotsToMove,
            slotMoves: slotMoves,
            obstacles: view.obstacles,
            missingData: missingData
        )
    }
}
