import Basics
package import HTTPAPI
import Objects
import StateMachine

/// A logged-in client of a protocol other than HTTP. Every operation is admitted anew, so revoked tokens, changed
/// permissions and rate limits take effect at once.
package struct ShareSession: Sendable {
    /// How the audit log treats an operation.
    package enum Effect: Sendable {
        /// Logged only if it is denied.
        case reads
        case writes
        case deletes
    }

    private let client: ProtocolClient
    private let protocolName: String
    private let headers: HeaderList

    /// A server without login accepts any name and password from the users that it serves.
    ///
    /// - Parameters:
    ///   - protocolName: for the audit log, such as `FTPS`.
    ///   - password: the user's password, or one of their API tokens.
    /// - Throws: `unauthorized`, `throttled`, `unavailable`, or `forbidden` for a user without any permission on files.
    package static func logIn(
        _ client: ProtocolClient,
        protocolName: String,
        user: String,
        password: String
    ) async throws(ShareError) -> ShareSession {
        let session = ShareSession(
            client: client,
            protocolName: protocolName,
            headers: ["Authorization": "Basic \(Base64.encode(Array("\(user):\(password)".utf8)))"]
        )
        try await session.perform("LOGIN", .reads) { _ in }
        return session
    }

    /// Runs one operation of the client, and audits it.
    ///
    /// - Parameter verb: the protocol's name for it. Never text that the client has chosen.
    package func perform<Value>(_ verb: String, _ effect: Effect, _ operation: (Share) async throws -> Value)
        async throws(ShareError) -> Value
    {
        var call = client.call(headers: headers)
        let result: Result<Value, ShareError>
        var status = 200
        do {
            try call.checkLocalUser()
            let caller = try await call.backend.gate?.admit(call, to: Share.need)
            call.caller = caller
            result = .success(try await operation(Share(call)))
        } catch {
            let failure = ShareError(error)
            (result, status) = (.failure(failure), failure.status)
        }
        let audit: RouteAudit =
            switch effect {
            case .reads: RouteAudit.resource.readOnly
            case .writes: .resource
            case .deletes: RouteAudit.resource.action("DELETE")
            }
        let route = Route(RequestMethod(rawValue: protocolName), verb, "", needs: Share.need, audit: audit) { _ in
            .init(status: 0)
        }
        await call.backend.gate?.auditor(for: route)(call, status)
        return try result.get()
    }
}
