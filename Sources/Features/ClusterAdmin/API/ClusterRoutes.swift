import Alarms
import AlarmsFeature
import Basics
import Gateway
import HTTPAPI
import JSON
import ProcessEngine

/// Cluster topology and licence.
enum ClusterRoutes {
    static let routes: [Route] = [
        Route(
            .GET,
            "/v2/topology",
            "Get the cluster's nodes and groups",
            needs: .login,
            gives: [
                "brokers": [
                    [
                        "nodeId port": .integer, "brokerId host version": .text,
                        "partitions": [["partitionId": .integer, "role health state": .text]],
                    ]
                ],
                "clusterId gatewayVersion lastCompletedChangeId": .text,
                "clusterSize partitionsCount replicationFactor": .integer,
            ],
            handler: topology
        ),
        Route(
            .GET,
            "/v2/status",
            "Ask whether this node takes commands",
            needs: .open,
            isRateLimited: false,
            handler: status
        ),
        Route(
            .GET,
            "/cluster/v2/status",
            "Ask whether the cluster works with all its nodes",
            needs: .open,
            isRateLimited: false,
            answers: [200, 503].map { .json(["status": .words(["HEALTHY", "DEGRADED", "DOWN"])], status: $0) },
            handler: clusterStatus
        ),
        Route(
            .GET,
            "/v2/license",
            "Get the license, of which Thalweg needs none",
            needs: .login,
            gives: ["validLicense isCommercial": .boolean, "licenseType": .text, "expiresAt": .null],
            handler: license
        ),
        Route(
            .GET,
            "/v2/system/configuration",
            "Get how the server is set up",
            needs: .login,
            gives: [
                "jobMetrics": [
                    "enabled": .boolean, "exportInterval": .text,
                    "maxWorkerNameLength maxJobTypeLength maxTenantIdLength maxUniqueKeys": .integer,
                ],
                "components": ["active": [.text]],
                "deployment": ["isMultiTenancyEnabled": .boolean, "maxRequestSize": .integer],
                "authentication": ["canLogout isLoginDelegated": .boolean], "cloud": ["stage": .null],
            ],
            handler: configuration
        ),
        Route(
            .PUT,
            "/v2/clock",
            "Move the time on, on a server with --test-clock",
            needs: .cluster(.updateSystem),
            takes: ["timestamp": .integer(from: 0)],
            handler: moveClock
        ),
        // The clock keeps running after it was moved, and never goes back.
        Route(
            .POST,
            "/v2/clock/reset",
            "Does nothing: the clock goes on from where it was moved",
            needs: .cluster(.updateSystem)
        ) { _ in .done() },
    ]

    /// All members, with what this node knows of them; a node that has no members yet reports only itself.
    @Sendable
    private static func topology(_ call: Call) async throws -> Response {
        let judgement = await call.judgement()
        let status = judgement.facts.status
        var members = judgement.facts.members
        if members.isEmpty {
            members = [MemberStatus(node: status.nodeID, address: "", role: "voter", isConnected: true)]
        }
        // Group 0 keeps the cluster's own state; what clients call partitions are the groups with instances.
        let partitions = status.groups.filter { $0.group > 0 }
        return .object { writer in
            writer.key("brokers")
            writer.beginArray()
            for member in members {
                let address = NodeAddress(member.address)
                writer.beginObject()
                writer.member("nodeId", member.node)
                writer.member("brokerId", String(member.node))
                writer.member("host", address?.host ?? status.host)
                writer.member("port", address?.port ?? status.port)
                writer.key("partitions")
                writer.beginArray()
                for partition in partitions {
                    guard let role = member.replicas == nil ? member.role : member.replicas?[partition.group] else {
                        continue
                    }
                    var replica = member
                    replica.role = role
                    Self.write(partition, of: replica, judgement, to: &writer)
                }
                writer.endArray()
                writer.member("version", status.version)
                writer.endObject()
            }
            writer.endArray()
            writer.member("clusterId", status.clusterID)
            writer.member("clusterSize", members.count)
            writer.member("partitionsCount", partitions.count)
            let roles = members.compactMap { $0.replicas == nil ? $0.role : $0.replicas?[EngineGroups.instances] }
            writer.member("replicationFactor", max(1, roles.count { $0 != "learner" && $0 != "joining" }))
            writer.member("gatewayVersion", call.backend.configuration.compatibleVersion)
            writer.member("lastCompletedChangeId", String(call.backend.configuration.lastChangeID ?? -1))
        }
    }

    /// One replica in Camunda's terms: a learner is `inactive`, and an unreachable node is `dead`.
    private static func write(
        _ partition: GroupStatus,
        of member: MemberStatus,
        _ judgement: Judgement,
        to writer: inout JSONWriter
    ) {
        let isThisNode = member.node == judgement.facts.status.nodeID
        let isLeader = isThisNode ? partition.isLeader : partition.leader == member.node
        let isWithoutVote = member.role == "learner" || member.role == "joining"
        let health: String
        if isThisNode || member.isConnected {
            health = judgement.isHealthy(partition, on: member.node, isLeader: isLeader) ? "healthy" : "unhealthy"
        } else {
            health = "dead"
        }
        let state: String
        switch member.role {
        case "learner", "joining": state = "joining"
        case "leaving": state = "leaving"
        default: state = "active"
        }
        writer.beginObject()
        writer.member("partitionId", partition.group.rawValue)
        writer.member("role", isLeader ? "leader" : isWithoutVote ? "inactive" : "follower")
        writer.member("health", health)
        writer.member("state", state)
        writer.endObject()
    }

    @Sendable
    private static func status(_ call: Call) async throws -> Response {
        if let reason = await call.backend.status.notReadyReason() {
            throw Problem(status: 503, title: "UNAVAILABLE", detail: reason)
        }
        return .done()
    }

    @Sendable
    private static func clusterStatus(_ call: Call) async throws -> Response {
        let judgement = await call.judgement()
        // For Camunda's clients, a cluster of which some groups work is not down.
        let isDown = judgement.facts.notReadyReason != nil
        let word = isDown ? "DOWN" : judgement.verdict == .healthy ? "HEALTHY" : "DEGRADED"
        var response = Response.json(JSONValue(members: ["status": .string(word)]))
        if isDown { response.status = 503 }
        return response
    }

    /// For tests. The clock continues from the new time.
    @Sendable
    private static func moveClock(_ call: Call) async throws -> Response {
        let time = try call.object().requiredInteger("timestamp", in: Int64(0)...Self.lastTime)
        try AdministrationRoutes.check(await call.backend.administration.moveClock(to: time))
        return .done()
    }

    /// The end of the year 9999, in milliseconds.
    private static let lastTime: Int64 = 253_402_300_799_999

    @Sendable
    private static func license(_ call: Call) async throws -> Response {
        return .object { writer in
            writer.member("validLicense", true)
            writer.member("licenseType", "thalweg")
            writer.member("isCommercial", false)
            writer.nullMember("expiresAt")
        }
    }

    @Sendable
    private static func configuration(_ call: Call) async throws -> Response {
        return .object { writer in
            writer.key("jobMetrics")
            writer.beginObject()
            writer.member("enabled", false)
            writer.member("exportInterval", "PT5M")
            writer.member("maxWorkerNameLength", 100)
            writer.member("maxJobTypeLength", 100)
            writer.member("maxTenantIdLength", 30)
            writer.member("maxUniqueKeys", 0)
            writer.endObject()
            writer.key("components")
            writer.beginObject()
            writer.stringsMember("active", [])
            writer.endObject()
            writer.key("deployment")
            writer.beginObject()
            writer.member("isMultiTenancyEnabled", call.backend.gate?.hasTenants ?? false)
            writer.member("maxRequestSize", call.limits.deploymentBytes)
            writer.endObject()
            writer.key("authentication")
            writer.beginObject()
            writer.member("canLogout", call.caller != nil)
            writer.member("isLoginDelegated", false)
            writer.endObject()
            writer.key("cloud")
            writer.beginObject()
            writer.nullMember("stage")
            writer.endObject()
        }
    }
}
