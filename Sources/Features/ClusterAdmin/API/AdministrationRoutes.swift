import Alarms
import AlarmsFeature
import Basics
import FeatureKit
import Gateway
import HTTPAPI
import Node
import ProcessEngine
import StateMachine

/// The cluster's members and membership changes. Any node accepts a change, and the leader executes it.
enum AdministrationRoutes {
    /// Clients of Camunda 8 read node ids as 32-bit integers.
    static let nodeIDs: ClosedRange<UInt64> = 1...UInt64(Int32.max)

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/cluster/status",
            "Get this node's view of each group",
            needs: .monitoring,
            gives: ClusterStatusMessage.shape,
            handler: status
        ),
        Route(
            .GET,
            "/thalweg/v1/cluster/members",
            "List the members",
            needs: .monitoring,
            gives: ItemList<ListedClusterMember>.shape,
            handler: members
        ),
        Route(
            .POST,
            "/thalweg/v1/cluster/members",
            "Add a node as a learner",
            needs: .cluster(.updateSystem),
            takes: NewLearner.shape,
            handler: add
        ),
        Route(
            .POST,
            "/thalweg/v1/cluster/members/{nodeId}/promote",
            "Give a learner its vote",
            needs: .cluster(.updateSystem),
            takes: [:],
            note: "409 `NOT_CAUGHT_UP` if it is still behind",
            handler: promote
        ),
        Route(
            .DELETE,
            "/thalweg/v1/cluster/members/{nodeId}",
            "Remove a member, and revoke the token of the runner that set-up gave its machine",
            needs: .cluster(.updateSystem),
            note: "409 if no majority would be left",
            handler: remove
        ),
        Route(
            .POST,
            "/thalweg/v1/cluster/transfer-leadership",
            "Hand the leadership over",
            needs: .cluster(.updateSystem),
            takes: LeadershipTransferRequest.shape,
            handler: transferLeadership
        ),
        Route(
            .POST,
            "/thalweg/v1/cluster/choose-state",
            "Say whose state is right in a dispute",
            needs: .administrator,
            takes: NodeChoice.shape,
            handler: chooseState
        ),
    ]

    // MARK: Queries

    /// This node's view, which may be stale.
    @Sendable
    private static func status(_ call: Call) async throws -> Response {
        let judgement = await call.judgement()
        let status = judgement.facts.status
        let doubt = await call.backend.status.doubt()
        let hold = call.services[HoldService.self]?.hold.standing
        let message = ClusterStatusMessage(
            clusterID: status.clusterID,
            epoch: status.epoch,
            nodeID: status.nodeID,
            version: status.version,
            notReadyReason: judgement.facts.notReadyReason,
            lagReason: judgement.facts.lagReason,
            state: doubt == nil ? "sound" : "degraded",
            stateReason: doubt,
            hold: hold.map { HoldCause(cause: $0.cause, reason: $0.reason) },
            judged: ClusterVerdictMessage(judgement),
            featureLevel: status.featureLevel,
            supportedFeatureLevel: status.supportedFeatureLevel,
            isLevelKept: status.isLevelKept ? true : nil,
            heldBackBy: status.heldBackBy,
            groups: status.groups.map(Self.listed)
        )
        return .message(message)
    }

    private static func listed(_ group: GroupStatus) -> GroupStatusMessage {
        GroupStatusMessage(
            group: group.group.rawValue,
            leader: group.leader,
            role: group.role,
            isHealthy: group.isHealthy,
            term: group.term.rawValue,
            commitIndex: group.commitIndex.rawValue,
            appliedIndex: group.appliedIndex.rawValue,
            behind: group.behind,
            leaderSilenceMilliseconds: group.leaderSilenceMilliseconds,
            digest: group.digest,
            digestIndex: group.digestIndex.rawValue,
            state: group.state.rawValue,
            stateReason: group.stateReason,
            confirmedIndex: group.confirmedIndex.rawValue
        )
    }

    @Sendable
    private static func members(_ call: Call) async throws -> Response {
        let verdict = call.verdict
        return .message(ItemList(await call.backend.administration.members().map { Self.listed($0, by: verdict) }))
    }

    private static func listed(_ member: MemberStatus, by verdict: HealthVerdict?) -> ListedClusterMember {
        let judged = verdict?[NodeID(member.node)]
        let votes: [GroupID]? = member.replicas?.filter { $0.value == "voter" }.keys.sorted()
        let roles = member.roles.sorted { $0.key < $1.key }
        let lag = (judged?.lag(given: member.lag) ?? member.lag).sorted { $0.key < $1.key }
        return ListedClusterMember(
            nodeID: member.node,
            address: member.address,
            role: member.role,
            votesIn: votes?.map(\.rawValue),
            isStandby: votes == nil ? nil : member.isStandby,
            site: member.site,
            electionPriority: member.electionPriority,
            groups: roles.map { MemberGroupRole(group: $0.key.rawValue, role: $0.value) },
            isConnected: member.isConnected,
            health: judged.map { "\($0.condition)" },
            healthReason: judged?.reason,
            leads: member.leads.sorted().map(\.rawValue),
            lag: lag.map { MemberGroupLag(group: $0.key.rawValue, entries: $0.value) },
            clockOffsetMilliseconds: member.clockOffsetMilliseconds
        )
    }

    // MARK: Changes

    @Sendable
    private static func add(_ call: Call) async throws -> Response {
        let body = try call.message(NewLearner.self)
        let (node, text) = (UInt64(body.nodeID), body.address)
        guard let address = NodeAddress(text) else {
            throw Problem.invalid("'address' must be like 'host:9301' or '[::1]:9301', not \(Problem.quoted(text))")
        }
        return try await Self.change(.addLearner(node: node, address: address.description), call)
    }

    @Sendable
    private static func promote(_ call: Call) async throws -> Response {
        let node = try Self.node(call)
        _ = try call.object(isRequired: false)
        return try await Self.change(.promote(node: node), call)
    }

    @Sendable
    private static func remove(_ call: Call) async throws -> Response {
        let node = try Self.node(call)
        func removal() async throws { _ = try await Self.change(.remove(node: node), call) }
        if let followUp = call.services[(any RemovalFollowUp).self] {
            try await followUp.remove(node, call, by: removal)
        } else {
            try await removal()
        }
        return .done()
    }

    @Sendable
    private static func transferLeadership(_ call: Call) async throws -> Response {
        let node = try call.message(LeadershipTransferRequest.self, isRequired: false).nodeID.map { UInt64($0) }
        let administration = call.backend.administration
        return try Self.response(
            await administration.transferLeadership(to: node, timeout: call.limits.administrationTimeout)
        )
    }

    @Sendable
    private static func chooseState(_ call: Call) async throws -> Response {
        let node = UInt64(try call.message(NodeChoice.self).nodeID)
        let administration = call.backend.administration
        return try Self.response(await administration.chooseState(of: node, timeout: call.limits.administrationTimeout))
    }

    private static func change(_ change: ClusterChange, _ call: Call) async throws -> Response {
        let administration = call.backend.administration
        return try Self.response(await administration.change(change, timeout: call.limits.administrationTimeout))
    }

    /// The node in the path: digits without a leading zero.
    static func node(_ call: Call) throws(Problem) -> UInt64 {
        let text = call.parameter
        let isNumber = text.utf8.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        guard isNumber, text.utf8.count <= 10, let node = UInt64(text), Self.nodeIDs.contains(node) else {
            let bounds = "\(Self.nodeIDs.lowerBound) to \(Self.nodeIDs.upperBound)"
            throw .invalid("The node id in the path must be from \(bounds), not \(Problem.quoted(text))")
        }
        return node
    }

    private static func response(_ outcome: RequestOutcome) throws(Problem) -> Response {
        try check(outcome)
        return .done()
    }

    /// Throws for everything that was not done.
    static func check(_ outcome: RequestOutcome) throws(Problem) {
        guard case .rejected(let rejection) = try Call.answer(outcome) else { return }
        throw Problem(status: 409, title: "INVALID_STATE", detail: rejection.reason)
    }
}
