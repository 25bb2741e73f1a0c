import Basics
import Gateway
import Identity
import IdentityFeature
import Node
import Records
import Schedules
import StateMachine
import System

/// Whether the server isolates tenants. Otherwise a tenant's id need not name a tenant that exists.
package struct TenantIsolation: Sendable {
    let isOn: Bool

    package init(isOn: Bool) { self.isOn = isOn }
}

/// Applies what group 0 knows about tenants to their schedules, on the node that leads those.
struct TenantMonitor {
    private static let pace = Duration.milliseconds(250)
    /// The most starts that one measurement allows.
    private static let largestGrant: Int64 = 1_000

    private let node: NodeContext
    private let identities: any IdentityGateway
    /// The tenants that existed at the last review of schedules, and those with a quota that the group knows of.
    private var reviewed: [String]?
    private var limited: [String]?

    init(node: NodeContext, identities: any IdentityGateway) {
        self.node = node
        self.identities = identities
    }

    /// Until its task is cancelled.
    mutating func run(isLeader: () -> Bool) async {
        var rest = Duration.zero
        await every(rest) {
            let registry = identities.lastKnown
            guard isLeader(), registry.isSetUp, !node.hold.isHeld else {
                reviewed = nil
                limited = nil
                rest = .seconds(1)
                return
            }
            let start = ContinuousClock.now
            let tenants = registry.entities.filter { $0.entity.kind == .tenant && $0.entity.name != defaultTenantID }
            let names = tenants.map(\.entity.name)
            if names != reviewed, await pauseSchedulesOfDeletedTenants() { reviewed = names }
            await applyQuotas(of: tenants)
            // Measuring a large tenant is expensive.
            rest = min(max(Self.pace, (ContinuousClock.now - start) * 4), .seconds(10))
        }
    }

    /// - Returns: false if it has to be repeated.
    private func pauseSchedulesOfDeletedTenants() async -> Bool {
        guard node.configuration.options[TenantIsolation.self]?.isOn == true else { return true }
        let view = View.schedule
        var active: [ScheduleAddress] = []
        do {
            try await node.queries.forEachPage(of: view, size: 1_000, consistency: .linearizable) { rows in
                for row in rows where row.text("state", of: view) != "PAUSED" {
                    active.append(ScheduleAddress(row.text("name", of: view), tenantID: row.text("tenantId", of: view)))
                }
            }
        } catch {
            return false
        }
        // Read after the schedules, so that it has the tenant of a new one.
        guard let registry = await identities.inForce(isStrict: true) else { return false }
        for schedule in active where registry.lacks(schedule.tenantID) {
            let pause = PauseSchedule(schedule, reason: "its tenant was deleted", dropsQueued: false)
            guard case .answered = await node.commands.submit(Command(pause), options: RequestOptions()) else {
                return false
            }
        }
        return true
    }

    private mutating func applyQuotas(of tenants: [EntityRecord]) async {
        let bounded = tenants.filter { $0.quota?.runningInstances != nil || $0.quota?.storedBytes != nil }
        let names = bounded.map(\.entity.name)
        guard !names.isEmpty || limited != names else { return }
        let waiting = await node.commands.texts(answering: ReviewQuotas(limited: names))
        // Without quotas, there is no need to ask until the cluster has the feature level.
        if waiting != nil || limited == nil { limited = names }
        for tenant in bounded where waiting?.contains(tenant.entity.name) == true {
            guard let quota = tenant.quota, let usage = try? await node.queries.usage(of: tenant.entity.name),
                usage.storedBytes < (quota.storedBytes ?? .max)
            else { continue }
            let room = min((quota.runningInstances ?? .max) - usage.runningInstances, Self.largestGrant)
            guard room > 0 else { continue }
            let grant = ReviewQuotas(limited: names, granting: room, to: tenant.entity.name)
            _ = await node.commands.texts(answering: grant)
        }
    }
}

extension IdentityRegistry {
    func lacks(_ tenantID: String) -> Bool { tenantID != defaultTenantID && self[EntityID(.tenant, tenantID)] == nil }
}
