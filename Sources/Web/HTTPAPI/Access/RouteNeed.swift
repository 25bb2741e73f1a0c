package import StateMachine

/// What a route needs on a server with login.
package enum RouteNeed: Hashable, Sendable {
    /// No credentials.
    case open
    /// Any valid credentials. What the route reads is filtered, and it shows nothing else that needs a right.
    case login
    /// One of these permissions on some resource. On which, the group checks when it executes the command.
    case oneOf([Permission])
    /// What concerns all tenants: the permission, and membership in the default tenant.
    case cluster(Permission)
    case administrator

    /// - Throws: `Problem` (403).
    package func check(_ access: Access) throws {
        guard !access.isAdministrator else { return }
        do {
            switch self {
            case .open, .login: break
            case .oneOf(let permissions):
                guard !permissions.contains(where: access.allowsSome) else { return }
                let first = permissions.first
                throw access.refusal(first == .work ? "a worker's role" : "the permission \(first?.description ?? "")")
            case .cluster(let permission):
                try access.require(permission)
                try access.require(tenant: defaultTenantID)
            case .administrator: throw access.refusal("the role 'admin'")
            }
        } catch let rejection as Rejection {
            throw Problem.forbidden(rejection.reason)
        }
    }
}
