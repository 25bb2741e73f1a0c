import Gateway
import Identifiers
import Identity
import JSON
import NIOHTTP1
import ProcessEngine

/// What clients ask about the cluster, the licence and themselves.
enum ClusterRoutes {
    static let routes = [
        Route(.GET, "/v2/topology", topology),
        Route(.GET, "/v2/status", status),
        Route(.GET, "/v2/license", license),
        Route(.GET, "/v2/authentication/me", user),
        Route(.GET, "/v2/system/configuration", configuration),
        Route(.PUT, "/v2/clock", moveClock),
        // It ticks all the time, also after it was moved, and never goes back.
        Route(.POST, "/v2/clock/reset") { _ in .done() },
    ]

    /// All members, with what this node knows of them; a node that has no members yet tells of itself.
    @Sendable
    private static func topology(_ call: Call) async throws -> Response {
        let status = await call.backend.status.clusterStatus()
        var members = await call.backend.administration.members()
        if members.isEmpty {
            members = [MemberStatus(node: status.nodeID, address: "", role: "voter", isConnected: true)]
        }
        // Group 0 keeps the cluster's own state; what clients call partitions are the groups with instances.
        let partitions = status.groups.filter { $0.group > 0 }
        var writer = JSONWriter()
        writer.beginObject()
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
                Self.write(partition, of: replica, status, to: &writer)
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
        writer.member("lastCompletedChangeId", "-1")
        writer.endObject()
        return .json(writer)
    }

    /// One replica in the words clients know: a node without a vote is `inactive`, one that is away `dead`.
    private static func write(
        _ partition: GroupStatus,
        of member: MemberStatus,
        _ status: ClusterStatus,
        to writer: inout JSONWriter
    ) {
        let isThisNode = member.node == status.nodeID
        let isLeader = isThisNode ? partition.isLeader : partition.leader == member.node
        let isWithoutVote = member.role == "learner" || member.role == "joining"
        let health: String
        if isThisNode {
            health = partition.isHealthy ? "healthy" : "unhealthy"
        } else {
            health = member.isConnected ? "healthy" : "dead"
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

    /// For tests: the time goes on from there.
    @Sendable
    private static func moveClock(_ call: Call) async throws -> Response {
        let time = try call.object(allowed: ["timestamp"]).requiredInteger("timestamp", in: Int64(0)...Self.lastTime)
        try AdministrationRoutes.check(await call.backend.administration.moveClock(to: time))
        return .done()
    }

    /// The end of the year 9999, in milliseconds.
    private static let lastTime: Int64 = 253_402_300_799_999

    @Sendable
    private static func license(_ call: Call) async throws -> Response {
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("validLicense", true)
        writer.member("licenseType", "thalweg")
        writer.member("isCommercial", false)
        writer.nullMember("expiresAt")
        writer.endObject()
        return .json(writer)
    }

    /// Without login everybody is the same one, who may use everything.
    @Sendable
    private static func user(_ call: Call) async throws -> Response {
        let book = call.caller == nil ? IdentityBook.empty : try await call.book()
        let user = call.caller?.proof.username.flatMap { book[EntityID(.user, $0)] }
        let components = call.access?.resources(Permission("COMPONENT", "ACCESS"))
        var isSession = false
        if case .token(let token)? = call.caller?.proof { isSession = token.isSession }
        var writer = JSONWriter()
        writer.beginObject()
        writer.member("username", call.access.map { $0.userName ?? $0.subject } ?? "anonymous")
        writer.optionalMember("displayName", user?.title)
        writer.optionalMember("email", user?.email)
        writer.stringsMember("authorizedComponents", components ?? ["*"])
        writer.key("tenants")
        writer.beginArray()
        for tenant in (call.access?.tenants ?? [defaultTenantID]).compactMap({ book[EntityID(.tenant, $0)] }) {
            writer.beginObject()
            writer.optionalMember("name", tenant.title)
            writer.member("tenantId", tenant.entity.name)
            writer.optionalMember("description", tenant.details)
            writer.endObject()
        }
        writer.endArray()
        writer.stringsMember("groups", call.access?.groups ?? [])
        writer.stringsMember("roles", (call.caller?.principal.entities ?? []).filter { $0.kind == .role }.map(\.name))
        writer.nullMember("salesPlanType")
        writer.key("c8Links")
        writer.beginObject()
        writer.endObject()
        writer.member("canLogout", isSession)
        writer.endObject()
        return .json(writer)
    }

    @Sendable
    private static func configuration(_ call: Call) async throws -> Response {
        var writer = JSONWriter()
        writer.beginObject()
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
        writer.member("isMultiTenancyEnabled", call.backend.gate?.settings.hasTenants ?? false)
        writer.member("maxRequestSize", call.limits.multipartBodyBytes)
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
        writer.endObject()
        return .json(writer)
    }
}
