import Basics
import Gateway
import HTTPAPI

enum TimeRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/cluster/confirm-time",
            "Confirm that the machines' clocks are right",
            needs: .administrator,
            takes: [:],
            gives: TimeConfirmation.shape,
            note: "409 if no majority has the time of this node's machine",
            handler: confirm
        )
    ]

    @Sendable
    private static func confirm(_ call: Call) async throws -> Response {
        _ = try call.object(isRequired: false)
        guard let clocks = call.services[(any ClockGateway).self] else { throw Problem.unsupported("Confirming time") }
        guard let confirmed = await clocks.confirmTime() else {
            let detail =
                "No majority of the voters has the time of this node's machine. Correct the clocks, start the missing "
                + "nodes, or ask a node whose clock is right"
            throw Problem(status: 409, title: "INVALID_STATE", detail: detail)
        }
        return .message(TimeConfirmation(time: DateTime.text(confirmed.time), nodes: confirmed.nodes))
    }
}
