import Authentication
import Basics
import HTTPAPI
import Identity

extension Request {
    /// The scheme of an `Authorization` field, in lower case, and what follows it.
    static func credentials(in field: String) -> (scheme: String, value: String) {
        let scheme = field.utf8.prefix { $0 != UInt8(ascii: " ") }
        let value = field.utf8.dropFirst(scheme.count).drop { $0 == UInt8(ascii: " ") }
        return (String(decoding: scheme, as: UTF8.self).lowercased(), String(decoding: value, as: UTF8.self))
    }

    func cookie(_ name: String) -> String? {
        let pairs = self.headers["Cookie"].flatMap { $0.split(whereSeparator: { $0 == ";" || $0 == " " }) }
        return pairs.first { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
    }
}

extension Problem {
    static func unauthorized(_ detail: String) -> Problem {
        Problem(status: 401, title: "UNAUTHORIZED", detail: detail)
    }

    static let tooManyLogins = Problem.tooMany("Too many logins have failed. Retry in a few seconds")

    static let directoryUnavailable = Problem(
        status: 503,
        title: "UNAVAILABLE",
        detail: "The directory cannot be asked now. Try again, or see the server's log"
    )

    static let identitiesUnsure = Problem(
        status: 503,
        title: "UNAVAILABLE",
        detail: "This node cannot confirm that its users and permissions are current. Use another node"
    )
}

extension IdentityRegistry {
    /// Why claims would give fewer permissions than their user has; nil if they are complete.
    func omission(in claims: ProviderClaims) -> String? {
        guard claims.omitsGroups,
            claims.lacksGroups || self.entities.contains(where: { ["groups", "$.groups"].contains($0.claimName) })
        else { return nil }
        return "'\(claims.name)' is in too many groups, so the provider has sent none. In Entra ID, send only the "
            + "groups that are assigned to the application, or use app roles"
    }
}
