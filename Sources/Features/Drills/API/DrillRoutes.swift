import Basics
import DrillsModel
import Gateway
import HTTPAPI
import StateMachine

/// The records and reports of drills. `thalweg drill` writes them.
enum DrillRoutes {
    private static let reportBytes = 128 << 10

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/drills",
            "Record that a drill begins",
            needs: .administrator,
            audit: .cluster.action("CREATE"),
            takes: DrillBeginning.shape,
            gives: BegunDrill.shape,
            note: "409 while another runs. `username` counts only on a server without login",
            handler: begin
        ),
        Route(
            .POST,
            "/thalweg/v1/drills/{drillKey}/renewal",
            "Extend the lease of a running drill",
            needs: .administrator,
            audit: .cluster.folded,
            takes: DrillLease.shape
        ) { call in
            let lease = try call.message(DrillLease.self, isRequired: false).milliseconds
            return try await call.perform(Command(RenewDrill(try call.key("drillKey"), lease: lease)))
        },
        Route(
            .POST,
            "/thalweg/v1/drills/{drillKey}/report",
            "End a drill, and store its report",
            needs: .administrator,
            takes: DrillEnding.shape,
            handler: end
        ),
        Route.search("/thalweg/v1/drills/search", .drill, needs: .cluster(.readSystem)),
        Route.row("/thalweg/v1/drills/{drillKey}", .drillReport, needs: .cluster(.readSystem)),
    ]

    @Sendable
    private static func begin(_ call: Call) async throws -> Response {
        let body = try call.message(DrillBeginning.self)
        let status = await call.backend.status.clusterStatus()
        let claimed = body.username.map { Problem.shortened($0, to: 100) }
        let command = BeginDrill(
            scenario: body.scenario,
            runID: body.runID,
            username: call.access.map { $0.userName ?? $0.subject } ?? claimed,
            clusterID: status.clusterID,
            version: status.version,
            lease: body.lease.milliseconds
        )
        guard case .made(let key, _) = try await call.submit(Command(command)) else {
            throw Call.unexpectedAnswer(BeginDrill.name)
        }
        return .message(BegunDrill(drillKey: key))
    }

    @Sendable
    private static func end(_ call: Call) async throws -> Response {
        let body = try call.message(DrillEnding.self)
        let word = body.state
        guard let state = DrillEnding.states.first(where: { $0.word == word }) else {
            throw Problem.invalid("'state' must be PASSED, FAILED or ABORTED, not \(Problem.quoted(word))")
        }
        let report = body.report
        guard report.first == UInt8(ascii: "{"), report.count <= reportBytes else {
            throw Problem.invalid("'report' must be an object of at most \(reportBytes >> 10) KiB")
        }
        var command = EndDrill(try call.key("drillKey"), as: state)
        command.longestPauseMilliseconds = body.longestPauseMilliseconds
        command.lost = body.lost
        command.doubled = body.doubled
        command.report = String(decoding: report, as: UTF8.self)
        return try await call.perform(Command(command))
    }
}
