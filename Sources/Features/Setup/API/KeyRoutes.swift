import Basics
import Gateway
package import HTTPAPI
import IdentityFeature

/// The recovery kit, and the replacement of the CA.
enum KeyRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/cluster/recovery-kit",
            "Get a recovery kit, which holds the cluster's keys",
            needs: .administrator,
            audit: .cluster.action("CREATE"),
            takes: [:],
            gives: .variables
        ) { call in
            _ = try call.object(isRequired: false)
            let keeper = try call.keeper()
            try call.requireFullLogin()
            return try await .keys(keeper.kit())
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/recovery-kit/confirmation",
            "Record which keys the newest recovery kit holds",
            needs: .administrator,
            takes: KitConfirmation.shape
        ) { call in
            let ids = try call.message(KitConfirmation.self).keyIDs
            try await call.keeper().noteKit(ids)
            return .done()
        },
        Route(
            .POST,
            "/thalweg/v1/cluster/ca-replacement",
            "Announce a new CA or, with `clientsReady`, switch to it",
            needs: .administrator,
            takes: AuthorityReplacementRequest.shape,
            gives: AuthorityReplacement.shape,
            note: "409 unless every member responds",
            handler: replaceAuthority
        ),
    ]

    @Sendable
    private static func replaceAuthority(_ call: Call) async throws -> Response {
        let isReady = try call.message(AuthorityReplacementRequest.self, isRequired: false).areClientsReady
        call.note?.set(description: isReady ? "switch to the new CA" : "announce a new CA")
        do {
            let keyring = try await call.keeper().replaceAuthority(areClientsReady: isReady)
            return .message(
                AuthorityReplacement(isReplaced: keyring.stage == .settled, certificates: keyring.certificates)
            )
        } catch let failure as SetupFailure {
            throw Problem.conflict(failure.description)
        }
    }
}

extension Call {
    /// Nil unless set-up manages this node's keys.
    package func isRecoveryKitCurrent() async -> Bool? { await services[KeyKeeper.self]?.isKitCurrent }

    func keeper() throws(Problem) -> KeyKeeper {
        guard let keeper = services[KeyKeeper.self] else {
            throw .conflict(
                "This server was not made by 'thalweg cluster setup'. To adopt a node whose certificates you manage, "
                    + "run that command there with --ca, and restart the node. See docs/reference/certificates.md"
            )
        }
        guard isSecure else { throw .conflict("The cluster's keys are handled only over HTTPS") }
        return keeper
    }
}

extension Response {
    static func keys(_ document: some KeyDocument) throws -> Response {
        var response = Response.bytes(Array(try document.json().utf8), contentType: "application/json")
        response.fields.append(("Cache-Control", "no-store"))
        return response
    }
}

extension Problem {
    fileprivate static func conflict(_ detail: String) -> Problem {
        Problem(status: 409, title: "INVALID_STATE", detail: detail)
    }
}
