import Alarms
import AlarmsFeature
import Basics
import FeatureKit
import Gateway
import HTTPAPI
import JSON
import Node
import ProcessEngine
import StateMachine

/// The cluster's members and membership changes. Any node accepts a change, and the leader executes it.
enum AdministrationRoutes {
    /// Clients of Camunda 8 read node ids as 32-bit integers.
    static let nodeIDs: ClosedRange<UInt64> = 1...UInt64(Int32.max)

    private static let statusShape: Shape = [
        "clusterId version state": .text, "nodeId epoch featureLevel supportedFeatureLevel": .integer,
        "notReadyReason lagReason stateReason": .text.orNull, "heldBackBy": [.integer], "isLevelKept?": .boolean,
        "hold?": ["cause reason": .text], "verdict": HealthRoutes.verdictShape,
        "findings": [HealthRoutes.findingShape],
        "groups": [
            [
                "group term commitIndex appliedIndex behind digestIndex confirmedIndex": .integer, "role state": .text,
                "isHealthy": .boolean, "leader leaderSilenceMilliseconds": .integer.orNull,
                "digest stateReason": .text.orNull,
            ]
        ],
    ]
    private static let memberShape: Shape = [
        "nodeId electionPriority?": .integer, "address role site?": .text, "votesIn? leads": [.integer],
        "groups": [["group": .integer, "role": .text]], "isConnected": .boolean, "lag": [["group entries": .integer]],
        "clockOffsetMilliseconds": .integer.orNull, "health?": .words(["healthy", "unknown", "behind", "down"]),
        "healthReason?": .text, "isStandby?": .boolean,
    ]

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/cluster/status",
            "Get this node's view of each group",
            needs: .monitoring,
            gives: statusShape,
            handler: status
        ),
        Route(
            .GET,
            "/thalweg/v1/cluster/members",
            "List the members",
            needs: .monitoring,
            gives: ["items": [memberShape]],
            handler: members
        ),
        Route(
            .POST,
            "/thalweg/v1/cluster/members",
            "Add a node as a learner",
            needs: .cluster(.updateSystem),
            takes: ["nodeId": .node, "address": .name],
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
            takes: ["nodeId?": .node],
            handler: transferLeadership
        ),
        Route(
            .POST,
            "/thalweg/v1/cluster/choose-state",
            "Say whose state is right in a dispute",
            needs: .administrator,
            takes: ["nodeId": .node],
            handler: chooseState
        ),
    ]

    // MARK: Queries

    /// This node's view, which may be stale.
    @Sendable
    private static func status(_ call: Call) async throws -> Response {
        let judgement = await call.judgement()
        let status = judgement.facts.status
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("clusterId", status.clusterID)
        writer.member("epoch", status.epoch)
        writer.member("nodeId", status.nodeID)
        writer.member("version", status.version)
        writer.optionalMember("notReadyReason", judgement.facts.notReadyReason)
        writer.optionalMember("lagReason", judgement.facts.lagReason)
        let doubt = await call.backend.status.doubt()
        writer.member("state", doubt == nil ? "sound" : "degraded")
        writer.optionalMember("stateReason", doubt)
        if let hold = call.services[HoldService.self]?.hold.standing {
            writer.member("hold", JSONValue(members: ["cause": .string(hold.cause), "reason": .string(hold.reason)]))
        }
        judgement.write(to: &writer)
        writer.member("featureLevel", status.featureLevel)
        writer.member("supportedFeatureLevel", status.supportedFeatureLevel)
        if status.isLevelKept { writer.member("isLevelKept", true) }
        writer.array("heldBackBy", status.heldBackBy) { writer, node in writer.int(node) }
        writer.objects("groups", status.groups) { writer, group in
            writer.member("group", group.group.rawValue)
            if let leader = group.leader { writer.member("leader", leader) } else { writer.nullMember("leader") }
            writer.member("role", group.role)
            writer.member("isHealthy", group.isHealthy)
            writer.member("term", group.term.rawValue)
            writer.member("commitIndex", group.commitIndex.rawValue)
            writer.member("appliedIndex", group.appliedIndex.rawValue)
            writer.member("behind", group.behind)
            if let silence = group.leaderSilenceMilliseconds {
                writer.member("leaderSilenceMilliseconds", silence)
            } else {
                writer.nullMember("leaderSilenceMilliseconds")
            }
            writer.optionalMember("digest", group.digest)
            writer.member("digestIndex", group.digestIndex.rawValue)
            writer.member("state", group.state.rawValue)
            writer.optionalMember("stateReason", group.stateReason)
            writer.member("confirmedIndex", group.confirmedIndex.rawValue)
        }
        writer.endObject()
        return .json(writer)
    }

    @Sendable
    private static func members(_ call: Call) async throws -> Response {
        let verdict = call.verdict
        var writer = JSONWriter()
        writer.beginObject()
        writer.objects("items", await call.backend.administration.members()) { writer, member in
            writer.member("nodeId", member.node)
            writer.member("address", member.address)
            writer.member("role", member.role)
            if let replicas = member.replicas {
                writer.key("votesIn")
                writer.beginArray()
                for group in replicas.keys.sorted() where replicas[group] == "voter" { writer.int(group.rawValue) }
                writer.endArray()
                writer.member("isStandby", member.isStandby)
            }
            if let site = member.site { writer.member("site", site) }
            if let priority = member.electionPriority { writer.member("electionPriority", priority) }
            writer.objects("groups", member.roles.sorted(by: { $0.key < $1.key })) { writer, entry in
                let (group, role) = entry
                writer.member("group", group.rawValue)
                writer.member("role", role)
            }
            writer.member("isConnected", member.isConnected)
            if let judged = verdict?[NodeID(member.node)] {
                writer.member("health", "\(judged.condition)")
                if let reason = judged.reason { writer.member("healthReason", reason) }
            }
            writer.array("leads", member.leads.sorted()) { writer, group in writer.int(group.rawValue) }
            let lag = verdict?[NodeID(member.node)]?.lag(given: member.lag) ?? member.lag
            writer.objects("lag", lag.sorted(by: { $0.key < $1.key })) { writer, entry in
                let (group, entries) = entry
                writer.member("group", group.rawValue)
                writer.member("entries", entries)
            }
            if let offset = member.clockOffsetMilliseconds {
                writer.member("clockOffsetMilliseconds", offset)
            } else {
                writer.nullMember("clockOffsetMilliseconds")
            }
        }
        writer.endObject()
        return .json(writer)
    }

    // MARK: Changes

    @Sendable
    private static func add(_ call: Call) async throws -> Response {
        let body = try call.object()
        let node = try body.requiredInteger("nodeId", in: Self.nodeIDs)
        let text = try body.requiredString("address")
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
        let body = try call.object(isRequired: false)
        let node = try body.integer("nodeId", in: Self.nodeIDs)
        let administration = call.backend.administration
        return try Self.response(
            await administration.transferLeadership(to: node, timeout: call.limits.administrationTimeout)
        )
    }

    @Sendable
    private static func chooseState(_ call: Call) async throws -> Response {
        let node = try call.object().requiredInteger("nodeId", in: Self.nodeIDs)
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
