import Glibc
import Networking

/// The users of this machine whom a server without logins serves.
package struct LocalUsers: Sendable {
    private let ids: Set<uid_t>

    /// Root and the server's own user.
    package static var owners: LocalUsers { LocalUsers(ids: [0, geteuid()]) }

    /// With the package's runner, if this is the package's server.
    package static var served: LocalUsers {
        guard getpwnam("thalweg")?.pointee.pw_uid == geteuid(), let runner = getpwnam("thalweg-runner") else {
            return owners
        }
        return LocalUsers(ids: owners.ids.union([runner.pointee.pw_uid]))
    }

    /// Whether a user namespace keeps the server from recognising the package's runner.
    package var hidesRunner: Bool { SocketOwner.hiddenUser != nil && self.ids != Self.owners.ids }

    package func contains(_ user: UInt32?) -> Bool { user.map(self.ids.contains) ?? false }

    /// Whether one of them has made the call, and not for somebody else.
    package func hasMade(_ call: Call) -> Bool { !call.isForwarded && self.contains(call.client.peer.user) }

    fileprivate func refusal(of call: Call) -> Problem {
        let remedy =
            "Start it with --auth and give each client a token (docs/guides/security.md), or with --insecure to let "
            + "everybody who reaches it do everything"
        if call.isForwarded {
            return .forbidden("This server has no logins, so it serves no request that a proxy forwards. \(remedy)")
        }
        let user = call.client.peer.user
        let who = user.map { "and not the user with the id \($0)" }
        let hidden =
            user == nil && self.hidesRunner
            ? ". For the package's runner, set PrivateUsers=no in the server's unit, and restart that"
            : ""
        return .forbidden(
            "This server has no logins, so it serves only its own user and root, "
                + "\(who ?? "and this client is not known to be either"). \(remedy)\(hidden)"
        )
    }
}

extension Call {
    /// - Throws: 403 if the server has no logins, and does not serve this caller.
    package func checkLocalUser() throws(Problem) {
        if let users = self.backend.configuration.localUsers, !users.hasMade(self) { throw users.refusal(of: self) }
    }
}
