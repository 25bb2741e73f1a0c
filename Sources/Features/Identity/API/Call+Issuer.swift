import Authentication
import Basics
import Gateway
package import HTTPAPI
import Identity
import JSON
import StateMachine

/// For what an administrator issues, and what must end when they are no administrator any more.
extension Call {
    /// Describes the caller's login without a secret, to be stored with what they issue.
    package var issuer: String {
        var writer = JSONWriter()
        writer.beginObject()
        if let key = self.access?.accountKey { writer.member("accountKey", key.rawValue) }
        // The end of a session is no sign of distrust, but a revoked API token is.
        if case .token(let token)? = self.login?.proof, !token.isSession { writer.member("tokenId", token.tokenID) }
        writer.objects("origins", self.access?.origins ?? []) { writer, origin in
            writer.member("kind", Int64(origin.kind.rawValue))
            writer.member("name", origin.name)
        }
        writer.endObject()
        return String(decoding: writer.bytes, as: UTF8.self)
    }

    /// Whether the account still exists and has the role `admin`, and its token is still valid.
    ///
    /// - Parameter issuer: nil if only the name was stored.
    package func isStillAdministrator(_ subject: String, issuer: String?) async throws -> Bool {
        let registry = try await self.identityRegistry()
        let stored = try issuer.flatMap { try JSONParser.parse(Array($0.utf8)).objectValue }
        let key = stored?["accountKey"]?.int64Value.map { Key($0) }
        if let id = stored?["tokenId"]?.stringValue, registry.token(id)?.hasExpired(at: SystemClock.now) != false {
            return false
        }
        var roots = [EntityID(.user, subject)]
        if subject.hasPrefix(DirectoryLogin.realm + ":") {
            switch await self.gatekeeper?.standing(ofDirectoryUser: subject, key: key, in: registry) {
            case .present(let present)?: roots = present
            case .deleted?, nil: return false
            case .unknown?: throw Problem.directoryUnavailable
            }
        } else if let key, try await !self.hasAccount(key) {
            return false
        } else if subject.contains(":") {
            // A provider cannot be asked, so what it said at the login stands.
            guard let origins = stored?["origins"]?.arrayValue else { return true }
            roots = origins.compactMap(\.objectValue).compactMap { origin in
                let kind = origin["kind"]?.int64Value.flatMap { EntityKind(rawValue: UInt8(clamping: $0)) }
                return kind.map { EntityID($0, origin["name"]?.stringValue ?? "") }
            }
        }
        return registry.closure(of: roots).contains(ReadyRoles.admin)
    }
}
