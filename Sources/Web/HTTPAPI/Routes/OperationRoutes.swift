import Basics
import Gateway
import StateMachine

/// Endpoints for operators and their tools.
enum OperationRoutes {

    static let routes: [Route] = [
        Route(
            .GET,
            "/thalweg/v1/live",
            "Ask whether the process answers",
            needs: .open,
            isRateLimited: false,
            answers: [.other("text/plain")]
        ) { _ in .text("live\n") },
        Route(
            .GET,
            "/thalweg/v1/ready",
            "Ask whether this node takes commands",
            needs: .open,
            isRateLimited: false,
            answers: [.other("text/plain")],
            note: "503 with the reason if it does not",
            handler: ready
        ),
        Route(
            .GET,
            "/metrics",
            "Get the metrics for Prometheus",
            needs: .monitoring,
            answers: [.other("text/plain")],
            handler: metrics
        ),
        Route(
            .POST,
            "/thalweg/v1/echo",
            "Read a body and do nothing, for benchmarks",
            needs: .login,
            audit: .cluster.action("CREATE").readOnly,
            takes: .anything,
            handler: echo
        ),
    ]

    @Sendable
    private static func ready(_ call: Call) async throws -> Response {
        if let reason = await call.backend.status.notReadyReason() {
            throw Problem(status: 503, title: "UNAVAILABLE", detail: reason)
        }
        // A lagging node still accepts commands, which other nodes execute. Only its own searches wait.
        if let reason = await call.backend.status.lagReason() { return .text("ready, but behind: \(reason)\n") }
        return .text("ready\n")
    }

    /// Reads the body and does nothing. Benchmarks use it to measure the cost of a request without a command.
    @Sendable
    private static func echo(_ call: Call) async throws -> Response {
        _ = try call.jsonBody()
        return .done()
    }

    @Sendable
    private static func metrics(_ call: Call) async throws -> Response {
        let (node, others) = (await call.backend.status.metricsText(), call.backend.configuration.metrics.map { $0() })
        let judged = await call.services[(any CallMetrics).self]?.text(for: call) ?? ""
        return .text(
            node + judged + others.joined() + call.backend.metrics.text(),
            contentType: "text/plain; version=0.0.4; charset=utf-8"
        )
    }
}

/// Metrics that need the node's gateways.
package protocol CallMetrics: Sendable {
    func text(for call: Call) async -> String
}
