import Records
package import StateMachine

extension Access {
    /// Never granted. Like `roleMembership`, they travel in a form that nodes of every release can read.
    private static let account = Permission("USER", Permission.roleMembership.name)
    private static let origin = Permission("ORIGIN", Permission.roleMembership.name)

    /// The key of the caller's account or `PersonRecord`. What they own records it beside the name, so that they keep
    /// it when they are renamed, and a namesake inherits nothing.
    package var accountKey: Key? { grants[Self.account]?.first.flatMap { Int64($0) }.map { Key($0) } }

    /// The client, groups and mapping rules from which a provider's account has its permissions. Nil for other
    /// accounts, and in what release 0.3.0 has stored.
    package var origins: [EntityID]? {
        grants[Self.origin]?.compactMap { text in
            let parts = text.split(separator: " ", maxSplits: 1)
            return UInt8(parts[0]).flatMap { EntityKind(rawValue: $0) }.map { EntityID($0, String(parts[1])) }
        }
    }

    /// Whether the caller is the owner that was recorded so.
    package func isOwner(_ owner: String, accountKey key: Key?) -> Bool {
        guard hasOtherNames, accountKey != nil else { return owner.hasSameBytes(as: subject) && key == accountKey }
        return key == nil ? person.firstSubject?.hasSameBytes(as: owner) == true : key == accountKey
    }

    package func with(accountKey: Key?, person: Person = Person(), origins: [EntityID]? = nil) -> Access {
        var all = grants
        all[Self.account] = accountKey.map { ["\($0)"] }
        all[.person] = person == Person() ? nil : person.entries
        all[Self.origin] = origins?.map { "\($0.kind.rawValue) \($0.name)" }
        return with(grants: all)
    }

    package func with(grants: [Permission: [String]]) -> Access {
        Access(
            subject: subject,
            isAdministrator: isAdministrator,
            grants: grants,
            tenants: tenants,
            isConfined: isConfined,
            userName: userName,
            groups: groups
        )
    }
}
