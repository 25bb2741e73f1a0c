import Basics
import Gateway
import HTTPAPI
import Runners
import StateMachine

/// Which runners there are, and whether they may take jobs.
enum RunnerListRoutes {
    private static let root = "/thalweg/v1/runners"
    private static let nameBytes = 256
    private static let settingsBytes = 16 << 10

    static let routes: [Route] = [
        Route.search("\(root)/search", .runner, needs: .login, audit: .cluster, note: "Needs `READ` on `SYSTEM`"),
        Route(
            .POST,
            "\(root)/heartbeat",
            "Report that a runner is there, or that it ends",
            needs: .oneOf([.work]),
            audit: .job.readOnly,
            takes: RunnerHeartbeatRequest.shape,
            gives: RunnerHeartbeatAnswer.shape,
            note: "For runners. `token` is a random text that identifies the process",
            handler: heartbeat
        ),
        RunnerBacklog.route,
        pause("pause", "Have a runner finish its jobs and take no more", isPaused: true),
        pause("resumption", "Have a paused runner take jobs again", isPaused: false),
    ]

    private static func pause(_ action: String, _ summary: String, isPaused: Bool) -> Route {
        Route(
            .POST,
            "\(root)/{name}/\(action)",
            summary,
            needs: .cluster(.updateSystem),
            audit: .cluster.action(isPaused ? "SUSPEND" : "RESUME"),
            body: .ignored
        ) { try await $0.perform(Command(PauseRunner(PercentEncoding.decode($0.parameter.utf8), isPaused: isPaused))) }
    }

    @Sendable
    private static func heartbeat(_ call: Call) async throws -> Response {
        let body = try call.message(RunnerHeartbeatRequest.self)
        guard max(body.token.utf8.count, body.name.utf8.count) <= nameBytes else {
            throw Problem.invalid("'token' and 'name' must have at most \(nameBytes) bytes")
        }
        guard body.settings.count <= settingsBytes, body.settings.first == UInt8(ascii: "{") else {
            throw Problem.invalid("'settings' must be an object of at most \(settingsBytes) bytes")
        }
        let command = ReportRunner(
            token: body.token,
            runner: body.name,
            settings: body.settings,
            isEnding: body.isEnding
        )
        let isPaused = if case .made = try await call.submitFurther(Command(command)) { true } else { false }
        let restartKey = call.services[RunnerRestarts.self]?.key(for: body.name)
        return .message(RunnerHeartbeatAnswer(isPaused: isPaused, restartKey: restartKey))
    }
}
