import Basics
import HTTPAPI
import JSON
import ProcessEngine

/// Signals and their subscriptions.
enum SignalRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/v2/signals/broadcast",
            "Broadcast a signal",
            needs: .oneOf([.createInstance]),
            audit: .processInstance.action("CREATE"),
            takes: Shape.payload.and(["signalName": .name]),
            gives: ["tenantId": .text, "signalKey": .key],
            handler: broadcast
        ),
        Route.search("/v2/signal-subscriptions/search", .signalSubscription, needs: .login),
    ]

    @Sendable
    private static func broadcast(_ call: Call) async throws -> Response {
        let body = try call.object()
        let command = Command.broadcastSignal(
            try body.requiredString("signalName"),
            variables: try body.variables(),
            tenantID: try body.tenantID()
        )
        return try await call.make(command, keyName: "signalKey")
    }
}
