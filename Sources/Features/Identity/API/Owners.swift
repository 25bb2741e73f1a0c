import Authentication
package import HTTPAPI
package import Identity
package import StateMachine

/// Where the owner of a subscription, trigger or link has their permissions from, while they send no request.
package enum OwnerStanding: Sendable {
    /// The entities to compute them from.
    case present([EntityID])
    case deleted
    /// The directory cannot be asked.
    case unknown
}

extension Gatekeeper {
    /// Of whoever had these permissions. A provider cannot be asked between requests, so what its token said holds.
    func standing(of saved: Access, in registry: IdentityRegistry) async -> OwnerStanding {
        let (subject, key) = (saved.subject, saved.accountKey)
        if subject.hasPrefix(DirectoryLogin.realm + ":") {
            return await self.standing(ofDirectoryUser: subject, key: key, in: registry)
        }
        if let origins = saved.origins {
            let isGone = saved.userName != nil && registry.owner(subject, key: key)?.isGone ?? (key != nil)
            return isGone ? .deleted : .present(origins)
        }
        let user = EntityID(.user, subject)
        return registry[user].map { $0.accountKey == key } == true ? .present([user]) : .deleted
    }

    /// For a subject that begins with `ldap:`.
    package func standing(ofDirectoryUser subject: String, key: Key?, in registry: IdentityRegistry) async
        -> OwnerStanding
    {
        let row = registry.owner(subject, key: key)
        if row?.stableID == "" || key != nil && row == nil { return .deleted }
        let name = String(subject.dropFirst(DirectoryLogin.realm.count + 1))
        switch await self.people.presence(of: row?.stableID, named: name, fallback: nil) {
        case .gone: return .deleted
        case .unknown: return .unknown
        case .present(let claims):
            guard let registry = try? await self.people.record(claims, in: registry),
                let principal = self.principal(.provider(claims), registry)
            else { return .unknown }
            return .present(principal.roots)
        }
    }
}

extension Call {
    /// Whether the user or the person with this key still exists.
    package func hasAccount(_ key: Key) async throws -> Bool {
        let registry = try await self.identityRegistry()
        guard let row = registry.owner("", key: key) else { return registry.entities.contains { $0.key == key } }
        guard row.realm == DirectoryLogin.realm, let gate = self.gatekeeper else { return !row.isGone }
        if case .deleted = await gate.standing(ofDirectoryUser: row.subject, key: key, in: registry) { return false }
        return true
    }

    /// The key of whoever has a subject such as `ldap:mia` now; nil if they cannot be recorded.
    package func personKey(of subject: String) async throws -> Key? {
        let registry = try await self.identityRegistry()
        let prefix = DirectoryLogin.realm + ":"
        guard subject.hasPrefix(prefix), let gate = self.gatekeeper, let directory = gate.settings.directory else {
            return registry.present.last { $0.subject == subject }?.key
        }
        guard let standing = await directory.standing(of: nil, named: String(subject.dropFirst(prefix.count))) else {
            throw Problem.directoryUnavailable
        }
        guard let claims = standing.claims else {
            throw Problem.invalid("The directory has no user \(Problem.quoted(subject)). Correct the name")
        }
        let updated = try await gate.people.record(claims, in: registry)
        return claims.stableID.flatMap(updated.person)?.key
    }
}
