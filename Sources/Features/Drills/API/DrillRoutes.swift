import Basics
import DrillsModel
import Gateway
import HTTPAPI
import JSON
import StateMachine

/// The records and reports of drills. `thalweg drill` writes them.
enum DrillRoutes {
    private static let leaseBounds: ClosedRange<Int64> = 1...600
    private static let leaseShape: Shape = ["leaseSeconds?": .integer(in: leaseBounds)]
    private static let nameShape = Shape.matching("^[a-z0-9-]{1,64}$")
    private static let endings: [DrillState] = [.passed, .failed, .aborted]
    private static let reportBytes = 128 << 10

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/drills",
            "Record that a drill begins",
            needs: .administrator,
            audit: .cluster.action("CREATE"),
            takes: leaseShape.and(["scenario runId": nameShape, "username?": .text]),
            gives: ["drillKey": .key],
            note: "409 while another runs. `username` counts only on a server without login",
            handler: begin
        ),
        Route(
            .POST,
            "/thalweg/v1/drills/{drillKey}/renewal",
            "Extend the lease of a running drill",
            needs: .administrator,
            audit: .cluster.folded,
            takes: leaseShape
        ) { call in
            let lease = try lease(in: call.object(isRequired: false))
            return try await call.perform(Command(RenewDrill(try call.key("drillKey"), lease: lease)))
        },
        Route(
            .POST,
            "/thalweg/v1/drills/{drillKey}/report",
            "End a drill, and store its report",
            needs: .administrator,
            takes: [
                "state": .words(endings.map(\.word)), "longestPauseMilliseconds? lost? doubled?": .integer(from: 0),
                "report": .variables,
            ],
            handler: end
        ),
        Route.search("/thalweg/v1/drills/search", .drill, needs: .cluster(.readSystem)),
        Route.row("/thalweg/v1/drills/{drillKey}", .drillReport, needs: .cluster(.readSystem)),
    ]

    /// In milliseconds.
    private static func lease(in body: RequestObject) throws -> Int64 {
        try (body.integer("leaseSeconds", in: leaseBounds) ?? 30) * 1_000
    }

    private static func name(_ property: String, in body: RequestObject) throws -> String {
        let name = try body.requiredString(property)
        let isPlain = name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") }
        guard isPlain, (1...64).contains(name.count) else {
            let found = Problem.quoted(name)
            throw Problem.invalid("'\(property)' must have 1 to 64 lower-case letters, digits and '-', not \(found)")
        }
        return name
    }

    @Sendable
    private static func begin(_ call: Call) async throws -> Response {
        let body = try call.object()
        let status = await call.backend.status.clusterStatus()
        let claimed = try body.string("username").map { Problem.shortened($0, to: 100) }
        let command = BeginDrill(
            scenario: try name("scenario", in: body),
            runID: try name("runId", in: body),
            username: call.access.map { $0.userName ?? $0.subject } ?? claimed,
            clusterID: status.clusterID,
            version: status.version,
            lease: try lease(in: body)
        )
        guard case .made(let key, _) = try await call.submit(Command(command)) else {
            throw Call.unexpectedAnswer(BeginDrill.name)
        }
        return .object { $0.keyMember("drillKey", key) }
    }

    @Sendable
    private static func end(_ call: Call) async throws -> Response {
        let body = try call.object()
        let word = try body.requiredString("state")
        guard let state = endings.first(where: { $0.word == word }) else {
            throw Problem.invalid("'state' must be PASSED, FAILED or ABORTED, not \(Problem.quoted(word))")
        }
        let report = try body.requiredValue("report")
        guard report.first == UInt8(ascii: "{"), report.count <= reportBytes else {
            throw Problem.invalid("'report' must be an object of at most \(reportBytes >> 10) KiB")
        }
        var command = EndDrill(try call.key("drillKey"), as: state)
        command.longestPauseMilliseconds = try body.integer("longestPauseMilliseconds", in: 0...Int64.max)
        command.lost = try body.integer("lost", in: 0...Int64.max)
        command.doubled = try body.integer("doubled", in: 0...Int64.max)
        command.report = String(decoding: report, as: UTF8.self)
        return try await call.perform(Command(command))
    }
}
