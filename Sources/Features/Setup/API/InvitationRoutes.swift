import Basics
import Gateway
import HTTPAPI
import IdentityFeature
import Invitations
import StateMachine

/// Lists and withdraws invitations.
enum InvitationRoutes {
    private static let path = "/thalweg/v1/cluster/invitations"

    static let routes: [Route] = [
        Route(
            .GET,
            path,
            "List the invitations that are still valid",
            needs: .administrator,
            gives: ItemList<ListedInvitation>.shape,
            handler: list
        ),
        Route(.DELETE, path + "/{invitationKey}", "Withdraw an invitation", needs: .administrator) {
            try await $0.perform(Command(WithdrawInvitation($0.key("invitationKey"))))
        },
    ]

    @Sendable
    private static func list(_ call: Call) async throws -> Response {
        var items: [ListedInvitation] = []
        for row in try await unexpired(call) {
            guard try await call.isStillAdministrator(row.invitedBy, issuer: row.issuer) else { continue }
            items.append(
                ListedInvitation(
                    invitationKey: "\(row.id)",
                    invitedBy: row.invitedBy,
                    nodesLeft: Int(row.nodes),
                    expiresAt: DateTime.text(row.expiresAt.rawValue)
                )
            )
        }
        return .message(ItemList(items))
    }

    private static func unexpired(_ call: Call) async throws -> [InvitationRecord] {
        let answer = try await call.submitAsNode(ListInvitations())
        if case .rejected(let rejection) = answer { throw Call.rejected(rejection, ListInvitations.name) }
        guard let open = answer.as(OpenInvitations.self) else { throw Call.unexpectedAnswer(ListInvitations.name) }
        return open.rows
    }

    /// Refuses an invitation that has ended with its issuer. All else is for `AdmitNode` to judge.
    static func checkIssuer(of secretDigest: String, _ call: Call) async throws {
        guard let row = try await unexpired(call).first(where: { $0.secretDigest == secretDigest }),
            try await !call.isStillAdministrator(row.invitedBy, issuer: row.issuer)
        else { return }
        throw Problem.forbidden(
            "The token has ended, because its issuer is no administrator any more or their API token was revoked. "
                + "Make another with 'thalweg cluster invite'"
        )
    }
}
