import Authentication
import Basics
package import Identity
package import StateMachine

/// The present permissions of people who are not sending a request.
extension Gatekeeper {
    package func access(ofUser name: String, in registry: IdentityRegistry) -> Access {
        Principal(.password(username: name, hash: []), registry, hasTenants: self.settings.hasTenants).access
    }

    /// Only a local user's tenants are certain without a login.
    package func isOutsider(_ userName: String, to tenantID: String) async -> Bool {
        guard self.hasTenants, let registry = await self.identities.inForce(isStrict: true),
            registry[EntityID(.user, userName)] != nil, registry.contacts(named: userName).count == 1
        else { return false }
        return !self.access(ofUser: userName, in: registry).belongs(to: tenantID)
    }

    /// The directory is asked. An identity provider cannot be, so the groups of the person's latest request count.
    ///
    /// - Parameter saved: from an earlier request of theirs.
    /// - Returns: nil if they have left.
    package func access(of row: PersonRecord, saved: Access, in registry: IdentityRegistry) async -> Access? {
        var roots = registry.roots(of: row, saved: saved)
        if row.realm == DirectoryLogin.realm {
            switch await self.standing(ofDirectoryUser: row.subject, key: row.key, in: registry) {
            case .present(let entities): roots = entities
            case .deleted: return nil
            case .unknown: break
            }
        }
        var person = registry.person(named: row.name, row, ignoresCase: saved.person.ignoresCase)
        person.groupsIgnoreCase = saved.person.groupsIgnoreCase
        let all = registry.closure(of: roots)
        let hasTenants = self.settings.hasTenants
        return registry.access(ofClosure: all, subject: row.subject, userName: row.name, hasTenants: hasTenants)
            .with(roles: all.filter { $0.kind == .role }.map(\.name))
            .with(accountKey: row.key, person: person)
    }
}

extension IdentityRegistry {
    /// Of a person's claims only the groups are recorded. A mapping rule that has matched therefore still counts,
    /// unless its value is a group that they have left.
    fileprivate func roots(of row: PersonRecord, saved: Access) -> [EntityID] {
        let left = Set(saved.groups).subtracting(row.groups)
        let rules = (saved.origins ?? []).filter { origin in
            guard let rule = self[origin], let value = rule.claimValue else { return false }
            // A rule may also be what made them a member of the group of that name.
            let givesGroup = self.closure(of: [origin]).contains(EntityID(.group, value))
            return !left.contains(value) || givesGroup && rule.claimName != "groups"
        }
        return row.groups.map { EntityID(.group, $0) } + rules
    }
}
