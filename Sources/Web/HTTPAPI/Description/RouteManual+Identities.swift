import Identity
import ProcessEngine

/// Accounts, rights, tokens and quotas.
extension RouteManual {
    static let identities = EntityRoutes.kinds.map(entities).reduce(rights) { $0.merging($1) { $1 } }

    private static func properties(of kind: EntityKind) -> Shape {
        switch kind {
        case .user: ["name? password? email?": .text]
        case .mappingRule: ["name claimName claimValue": .name]
        default: ["name": .name, "description?": .text]
        }
    }

    private static func creation(of kind: EntityKind) -> Shape {
        Shape([(kind.idName, .matching("^[A-Za-z0-9_.@+~-]{1,256}$"))]).and(properties(of: kind))
    }

    private static func entities(_ kind: EntityKind) -> [String: RouteManual] {
        let (base, noun, item) = (kind.collection, kind.noun, Shape.item(kind.view))
        var rows: [String: RouteManual] = [
            "POST \(base)": .init("Create a \(noun)", takes: creation(of: kind), gives: item, status: 201),
            "POST \(base)/search": .search(kind.view),
            "GET \(base)/{id}": .init("Get a \(noun)", gives: item),
            "PUT \(base)/{id}": .init("Change a \(noun)", takes: properties(of: kind), gives: item),
            "DELETE \(base)/{id}": .init("Delete a \(noun), with its memberships and rights"),
        ]
        for member in kind.memberKinds {
            let path = "\(base)/{id}/\(member.collection)"
            rows["PUT \(path)/{member}"] = .init("Add a \(member.noun) to a \(noun)")
            rows["DELETE \(path)/{member}"] = .init("Remove a \(member.noun) from a \(noun)")
            rows["POST \(path)/search"] = .search(member.memberView, "Search the \(member.noun)s of a \(noun)")
        }
        return rows
    }

    private static let authorization: Shape = [
        "ownerId": .name, "ownerType": .words(AuthorizationRoutes.ownerKinds.map(\.word)),
        "resourceType": .words(ResourceTypes.all.map(\.name)), "resourceId?": .name,
        "resourcePropertyName?": .words(ResourceTypes.taskProperties), "permissionTypes": [.name],
    ]

    private static let authorizationSearch = Shape.search(
        .of(AuthorizationRoutes.view),
        filter: Shape.filter(.of(AuthorizationRoutes.view)).and(["resourceIds? resourcePropertyNames?": [.text]])
    )

    private static let authorizations = Shape.page(of: .item(AuthorizationRoutes.view))

    private static let rights: [String: RouteManual] = [
        "POST groups/{id}/roles/search": .search(EntityKind.role.view, "Search the roles of a group"),
        "POST authorizations": .init(
            "Grant permissions, on either a resource id or a property of user tasks",
            takes: authorization,
            gives: ["authorizationKey": .key],
            status: 201
        ),
        "PUT authorizations/{authorizationKey}": .init("Change an authorization", takes: authorization),
        "DELETE authorizations/{authorizationKey}": .init("Withdraw an authorization"),
        "GET authorizations/{authorizationKey}": .init("Get an authorization", gives: .item(AuthorizationRoutes.view)),
        "POST authorizations/search": .init("Search authorizations", takes: authorizationSearch, gives: authorizations),
        "POST authentication/me/authorizations/search": .init(
            "Search the caller's own authorizations",
            takes: authorizationSearch,
            gives: authorizations.and(["authorizationsEnabled": .boolean])
        ),
        "GET authentication/me": .init(
            "Get who the caller is",
            gives: [
                "username": .text, "displayName email": .text.orNull, "authorizedComponents groups roles": [.text],
                "tenants": [["tenantId": .text, "name description": .text.orNull]], "salesPlanType": .null,
                "c8Links": .variables, "canLogout": .boolean,
            ]
        ),
        "POST setup/user": .init(
            "Create the first administrator, who needs a password",
            takes: creation(of: .user),
            gives: .item(EntityKind.user.view),
            status: 201
        ),
        "POST ~/session": .init("Log a browser in; the answer sets a cookie", takes: ["username password": .name]),
        "DELETE ~/session": .init("Log a browser out"),
        "POST ~/tokens": .init(
            "Create an API token, which is shown only here",
            takes: ["username? name?": .text, "expiresInSeconds?": .integer(from: 1)],
            gives: .item(LoginRoutes.newTokenView),
            status: 201
        ),
        "POST ~/tokens/search": .search(LoginRoutes.tokenView),
        "DELETE ~/tokens/{tokenId}": .init("Revoke a token"),
        "PUT ~/tenants/{id}/quota": .init(
            "Set a tenant's quota; what is left out has no limit",
            takes: [
                "requestsPerSecond?": .integer(in: 1...10_000_000), "runningInstances? storedBytes?": .integer(from: 1),
            ]
        ),
        "GET ~/tenants/{id}/quota": .init(
            "Get a tenant's quota, and what it uses",
            gives: [
                "tenantId": .text, "requestsPerSecond runningInstances storedBytes": .integer.orNull,
                "usage": .anyOf([["runningInstances storedBytes": .integer], .null]),
            ]
        ),
        "GET ~/audit/verification": .init(
            "Follow the chains of the audit log",
            gives: ["items": [["trail hash": .text, "firstSequence lastSequence": .integer, "fault": .text.orNull]]]
        ),
    ]
}
