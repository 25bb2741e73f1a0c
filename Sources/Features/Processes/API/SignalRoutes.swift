import JSON
import NIOHTTP1
import ProcessEngine

/// Signals, and who waits for them.
enum SignalRoutes {
    static let routes = [
        Route(.POST, "/v2/signals/broadcast", broadcast),
        Route.search("/v2/signal-subscriptions/search", .signalSubscription),
    ]

    @Sendable
    private static func broadcast(_ call: Call) async throws -> Response {
        let body = try call.object(allowed: ["signalName", "variables", "tenantId"])
        let command = Command.broadcastSignal(
            try body.requiredString("signalName"),
            variables: try body.variables(),
            tenantID: try body.tenantID()
        )
        return try await call.make(command, keyName: "signalKey")
    }
}
