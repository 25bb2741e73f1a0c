import Basics
import Gateway
import HTTPAPI
import JSON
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
            takes: ["token name": .name, "settings?": .variables, "isEnding?": .boolean],
            gives: ["isPaused": .boolean, "restartKey?": .text],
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
        let body = try call.object()
        let (token, name) = (try body.requiredString("token"), try body.requiredString("name"))
        guard max(token.utf8.count, name.utf8.count) <= nameBytes else {
            throw Problem.invalid("'token' and 'name' must have at most \(nameBytes) bytes")
        }
        let settings = body.has("settings") ? try body.requiredValue("settings") : Array("{}".utf8)
        guard settings.count <= settingsBytes, settings.first == UInt8(ascii: "{") else {
            throw Problem.invalid("'settings' must be an object of at most \(settingsBytes) bytes")
        }
        let isEnding = try body.bool("isEnding") ?? false
        let command = ReportRunner(token: token, runner: name, settings: settings, isEnding: isEnding)
        let isPaused = if case .made = try await call.submitFurther(Command(command)) { true } else { false }
        return .object { writer in
            writer.member("isPaused", isPaused)
            if let key = call.services[RunnerRestarts.self]?.key(for: name) { writer.member("restartKey", key) }
        }
    }
}
