import Authentication
import Basics
import BuiltInJobs
import HTTPAPI
import JSON
import ProcessEngine
import Runners

/// What a runner sees of a file or a database, for the editor. A dry run could show the same caller as much.
enum InspectionRoutes {
    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/inspections/file",
            "Have a runner show a file's format, types and first rows",
            needs: .oneOf([.deploy]),
            audit: .resource,
            takes: FileInspectionRequest.shape,
            gives: InspectionResult.shape,
            note: "`from` is that of a `transform`. `found` is what `thalweg files inspect --json` prints, "
                + "with a `proposedEncoding` if the file is not in UTF-8"
        ) { call in
            let body = try call.message(FileInspectionRequest.self)
            let tenantID = try await tenant(body.tenantID, call)
            return try await ask(.file, JSONValue(members: ["from": body.from]), nil, tenantID, call)
        },
        Route(
            .POST,
            "/thalweg/v1/inspections/tables",
            "Have a runner list a database's tables, and one table's columns",
            needs: .oneOf([.deploy]),
            audit: .resource,
            takes: TableInspectionRequest.shape,
            gives: InspectionResult.shape,
            note: "`found` has `tables`, `columns` and `primaryKey`. For a missing `table`, its `statement` "
                + "would create one with the request's `columns`"
        ) { call in
            let body = try call.message(TableInspectionRequest.self)
            let tenantID = try await tenant(body.tenantID, call)
            let connection = try await ConnectionRoutes.stored(body.connection, tenantID: tenantID, call)
            return try await ask(.tables, JSONValue(body), connection, tenantID, call)
        },
    ]

    private static func tenant(_ given: String?, _ call: Call) async throws -> String {
        let tenantID = given ?? defaultTenantID
        try call.authorize { try $0.require(tenant: tenantID) }
        try await call.checkQuota(of: tenantID, startsInstance: true)
        return tenantID
    }

    private static func ask(
        _ kind: BuiltInJobs.InspectionKind,
        _ arguments: JSONValue,
        _ connection: ConnectionRecord?,
        _ tenantID: String,
        _ call: Call
    ) async throws -> Response {
        switch try await RunnerErrand(kind.rawValue, with: arguments, using: connection, in: tenantID, call).outcome() {
        case .result(let found): .message(InspectionResult(found: found))
        case .problem(let text): .message(InspectionResult(problem: text))
        }
    }
}
