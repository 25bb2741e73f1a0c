import Basics
import HTTPAPI
import ProcessEngine
import ProcessesFeature

/// Sets limits, and shows how much of each is used (docs/guides/runners.md).
enum JobLimitRoutes {
    private static let root = "/thalweg/v1/job-limits"
    private static let nameBytes = 256

    static let routes: [Route] =
        [
            Route(
                .GET,
                root,
                "List the job limits, with the jobs that run and wait",
                needs: .oneOf([.readInstance, .updateSystem]),
                audit: .resource,
                query: .inTenant,
                gives: ItemList<ListedJobLimit>.shape,
                note: "`reached` is `CONCURRENCY`, `RATE` or null"
            ) { call in
                let tenantID = try call.queriedTenantID()
                try call.authorize { access in
                    try access.require(tenant: tenantID)
                    if !access.allows(.updateSystem) { try access.require(.readInstance) }
                }
                return try await report(ReadJobLimits(tenantID: tenantID, job: nil), call)
            },
            Route(
                .GET,
                "/thalweg/v1/jobs/{jobKey}/limits",
                "List the limits that keep a job waiting",
                needs: .login,
                audit: .job,
                gives: ItemList<ListedJobLimit>.shape,
                note: "Needs permission to read the job"
            ) { call in
                let key = try call.key("jobKey")
                let tenantID = try await call.existingRow(.job, key).text("tenantId", of: .job)
                return try await report(ReadJobLimits(tenantID: tenantID, job: key), call)
            },
        ] + changes(.jobType, "job-types", "a job type") + changes(.connection, "connections", "a connection")

    private static func changes(_ kind: JobLimitRecord.Kind, _ segment: String, _ noun: String) -> [Route] {
        let (path, need) = ("\(root)/\(segment)/{name}", RouteNeed.oneOf([.updateSystem]))
        return [
            Route(
                .PUT,
                path,
                "Set the limit of \(noun)",
                needs: need,
                audit: .resource,
                takes: JobLimitSettings.shape,
                query: .inTenant,
                note: "`rate` is like `10/s` or `500/15m`"
            ) { try await save(try limit(kind, $0), $0) },
            Route(.DELETE, path, "Remove the limit of \(noun)", needs: need, audit: .resource, query: .inTenant) {
                try await $0.perform(Command(ChangeJobLimit(try limit(kind, $0))))
            },
        ]
    }

    private static func limit(_ kind: JobLimitRecord.Kind, _ call: Call) throws -> JobLimitRecord {
        var limit = JobLimitRecord.blank
        (limit.kind, limit.name, limit.tenantID) = (
            kind, PercentEncoding.decode(call.parameter.utf8), try call.queriedTenantID()
        )
        guard kind == .connection ? JobConnections.isName(limit.name) : limit.name.utf8.count <= nameBytes else {
            throw Problem.invalid(
                "\(Problem.quoted(limit.name)) cannot have a limit. A job type has up to \(nameBytes) bytes, and a "
                    + "connection's name up to 64 letters, digits, '.', '-' and '_'"
            )
        }
        return limit
    }

    private static func save(_ limit: JobLimitRecord, _ call: Call) async throws -> Response {
        var limit = limit
        let body = try call.message(JobLimitSettings.self)
        limit.concurrency = body.concurrency
        if let text = body.rate {
            guard let rate = JobRate(text) else { throw Problem.invalid("'rate' \(JobRate.requirement)") }
            (limit.rate, limit.period) = (rate.count, rate.period)
        }
        guard limit.concurrency != nil || limit.rate != nil else {
            throw Problem.invalid("The limit is empty. Give it a 'concurrency', a 'rate' or both")
        }
        return try await call.perform(Command(ChangeJobLimit(limit)))
    }

    private static func report(_ command: ReadJobLimits, _ call: Call) async throws -> Response {
        guard let report = try await call.submitAsNode(command).as(JobLimitReport.self) else {
            throw Call.unexpectedAnswer(ReadJobLimits.name)
        }
        let items = report.items.map { status in
            let limit = status.limit
            let reached = status.running >= limit.concurrency ?? .max ? "CONCURRENCY" : "RATE"
            return ListedJobLimit(
                kind: limit.kind,
                name: limit.name,
                tenantID: limit.tenantID,
                concurrency: limit.concurrency,
                rate: limit.rate.map { JobRate(count: $0, period: limit.period).description },
                running: status.running,
                waiting: status.waiting,
                recentStarts: status.recentStarts,
                reached: status.room > 0 ? nil : reached
            )
        }
        return .message(ItemList(items))
    }
}
