import Records
package import StateMachine

/// A local user, or a user of the directory or the identity provider who has logged in.
package struct Contact: Hashable, Sendable {
    package let name: String
    package let displayName: String?
    package let email: String?
    /// Their `Access.personID`.
    package let personID: String

    fileprivate init(_ user: EntityRecord) {
        name = user.entity.name
        displayName = user.title
        email = user.email
        personID = user.personID ?? user.entity.name
    }

    fileprivate init(_ person: PersonRecord) {
        name = person.name
        displayName = person.displayName
        email = person.email
        personID = person.personID
    }
}

/// Whom names mean.
extension IdentityRegistry {
    /// Those whom a task reaches that has this assignee or candidate user.
    package func contacts(named text: String) -> [Contact] {
        let others = present.filter { row in
            guard
                ([row.name] + row.formerNames).contains(where: {
                    text.isSameName(as: $0) || text.isSameName(as: "\(row.realm):\($0)")
                })
            else { return false }
            let person = person(named: row.name, row, ignoresCase: row.realm == "ldap" || row.email == row.name)
            return Access(subject: row.subject, grants: [.person: person.entries], userName: row.name).isNamed(text)
        }
        return (self[EntityID(.user, text)].map { [Contact($0)] } ?? []) + others.map(Contact.init)
    }

    /// The members of a candidate group, as of their last login.
    package func contacts(inGroup group: String) -> [Contact] {
        let users = members.filter { $0.container == EntityID(.group, group) && $0.member.kind == .user }
        let others = present.filter { row in
            row.groups.contains { row.realm == "ldap" ? $0.isSameName(as: group) : $0 == group }
        }
        return users.compactMap { self[$0.member] }.map(Contact.init) + others.map(Contact.init)
    }

    /// A leaver is noticed only if they stay active, so of those with one subject only the latest counts.
    package var present: [PersonRecord] {
        let latest = Dictionary(people.map { ($0.subject, $0) }) { $0.seenAt > $1.seenAt ? $0 : $1 }
        return people.filter { !$0.isGone && latest[$0.subject]?.key == $0.key }
    }

    /// How a user of the directory or the provider is named.
    ///
    /// - Parameter row: nil if they are not recorded.
    package func person(named name: String, _ row: PersonRecord?, ignoresCase: Bool) -> Person {
        let namesakes = entities.filter { $0.entity.kind == .user && $0.entity.name.isSameName(as: name) }
        var person = Person()
        person.id = row?.personID
        person.firstSubject = row?.firstSubject
        person.terms = row?.terms ?? []
        person.sharesName = !namesakes.isEmpty
        // Another spelling must not lead to the tasks of a local user.
        person.ignoresCase = ignoresCase && namesakes.allSatisfy { $0.entity.name == name }
        guard let row else { return person }
        person.formerNames = ([row.name] + row.formerNames).filter { former in
            !former.hasSameBytes(as: name)
                && !entities.contains { $0.entity.kind == .user && $0.entity.name.isSameName(as: former) }
                && !people.contains { $0.key != row.key && !$0.isGone && $0.name.isSameName(as: former) }
        }
        return person
    }
}
