package import StateMachine

extension Access {
    /// Never granted. Like `roleMembership`, it travels in a form that nodes of every release can read.
    private static let account = Permission("USER", Permission.roleMembership.name)

    /// The caller's `EntityRecord.accountKey`. What a user owns records it beside the name, so that a later user of the
    /// same name inherits nothing.
    package var accountKey: Key? { grants[Self.account]?.first.flatMap { Int64($0) }.map { Key($0) } }

    package func with(accountKey: Key?) -> Access {
        accountKey.map { with(grants: grants.merging([Self.account: ["\($0)"]]) { $1 }) } ?? self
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
