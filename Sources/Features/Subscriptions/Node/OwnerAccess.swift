import Basics
import Gateway
import HTTPAPI
import Identity
import IdentityFeature
import Node
import OutboundHTTP
import StateMachine
import Subscriptions
import Synchronization

/// The permissions with which a node reads on behalf of a subscription's owner.
final class OwnerAccess: Sendable {
    private static let clientPrefix = "client:"

    private let row: EventSubscriptionRecord
    private let identities: (any IdentityGateway)?
    private let gate: Gatekeeper?
    private let hasTenants: Bool
    private let known = Mutex<(registry: IdentityRegistry, roots: [EntityID], access: Access)?>(nil)

    init(_ row: EventSubscriptionRecord, _ context: DeliveryContext) {
        self.row = row
        identities = context.services[(any IdentityGateway).self]
        gate = context.services[(any Gate).self] as? Gatekeeper
        hasTenants = context.node.configuration.hasTenants
    }

    /// - Returns: nil for all events of the tenant.
    /// - Throws: if they cannot be confirmed, or allow nothing. Events then wait, and are not skipped.
    func current() async throws(DeliveryFailure) -> Access? {
        guard let owner = row.owner else { return nil }
        guard let registry = await identities?.inForce(isStrict: true) else {
            throw DeliveryFailure("the owner's permissions cannot be confirmed")
        }
        let roots: [EntityID]
        switch await standing(of: owner, in: registry) {
        case nil: return row.savedAccess.first
        case .present(let entities)?: roots = entities
        case .deleted?:
            throw DeliveryFailure("the owner '\(owner)' was deleted. Have an administrator name a new owner")
        case .unknown?: throw DeliveryFailure("the directory cannot be asked about the owner '\(owner)'")
        }
        let access = known.withLock { known -> Access in
            if let known, known.registry === registry, known.roots == roots { return known.access }
            let access = registry.access(of: roots, subject: owner, hasTenants: hasTenants)
            known = (registry, roots, access)
            return access
        }
        guard access.isAdministrator || !access.grants.isEmpty && access.belongs(to: row.address.tenantID) else {
            throw DeliveryFailure("the owner '\(owner)' has no permissions in this tenant. Grant some, or name another")
        }
        return access
    }

    /// Nil if nothing is known but the permissions with which it was saved.
    private func standing(of owner: String, in registry: IdentityRegistry) async -> OwnerStanding? {
        let key = row.ownerAccountKey
        let isWebhook = row.settings.webhookURL != nil
        // A provider cannot be asked between requests, so what its token said holds.
        let saved = row.savedAccess.first?.origins.map(OwnerStanding.present)
        if owner.hasPrefix("ldap:") {
            guard let gate else { return isWebhook ? .unknown : nil }
            return await gate.standing(ofDirectoryUser: owner, key: key, in: registry)
        }
        if owner.hasPrefix("oidc:") {
            let isForgotten = registry.owner(owner, key: key)?.isGone ?? (key != nil)
            return isForgotten ? .deleted : saved
        }
        if owner.hasPrefix(Self.clientPrefix) {
            return isWebhook ? .present([EntityID(.client, String(owner.dropFirst(Self.clientPrefix.count)))]) : saved
        }
        let user = EntityID(.user, owner)
        return registry[user].map { $0.accountKey == key } == true ? .present([user]) : .deleted
    }
}
