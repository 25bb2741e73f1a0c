import Identifiers
import JSON
import NIOHTTP1
import ProcessEngine
import Schedules

/// Schedules, their calendars and their runs. Definitions pass through as they are: the group reads and checks them.
enum ScheduleRoutes {
    private static let root = "/thalweg/v1"
    private static let one = "\(root)/schedules/{name}"
    private static let calendar = "\(root)/calendars/{name}"

    static let routes = reads + changes.map { $0.needing(.oneOf([.createInstance])) } + WebhookRoutes.routes

    private static let reads: [Route] = [
        Route.search("\(root)/schedules/search", .schedule).needing(.login),
        Route.search("\(root)/schedule-runs/search", .scheduleRun).needing(.login),
        Route.search("\(root)/calendars/search", .calendar).needing(.login),
        Route(.GET, one) { try await item(.schedule, $0) }.needing(.oneOf([.readInstance])),
        Route(.GET, calendar) { try await item(.calendar, $0) }.needing(.oneOf([.readInstance])),
        Route(.POST, "\(root)/schedule-preview", preview).needing(.oneOf([.readInstance])),
    ]

    private static let changes: [Route] = [
        Route(.PUT, one) { call in
            let (definition, secret) = try WebhookRoutes.separatingSecret(of: call)
            return try await save(
                SaveSchedule(try address(call), definition: definition, secret: secret),
                "scheduleKey",
                call
            )
        },
        Route(.DELETE, one) { try await $0.perform(Command(DeleteSchedule(try address($0)))) },
        Route(.PUT, calendar) { call in
            try await save(ChangeCalendar(try address(call), definition: try call.jsonBody()), "calendarKey", call)
        },
        Route(.DELETE, calendar) { try await $0.perform(Command(ChangeCalendar(try address($0), definition: nil))) },
        Route(.POST, "\(one)/pause") { call in
            let body = try call.object(allowed: ["reason", "dropQueued"], isRequired: false)
            let (reason, drops) = (try body.string("reason"), try body.bool("dropQueued") ?? false)
            return try await call.perform(Command(PauseSchedule(try address(call), reason: reason, dropsQueued: drops)))
        },
        Route(.POST, "\(one)/resumption") { call in
            let catchesUp = try call.object(allowed: ["catchUp"], isRequired: false).bool("catchUp") ?? false
            return try await call.perform(Command(PauseSchedule(resuming: try address(call), catchesUp: catchesUp)))
        },
        Route(.POST, "\(one)/runs", run),
        Route(.POST, "\(one)/backfill", backfill),
    ]

    /// The name in the path, within the tenant of the query.
    static func address(_ call: Call, name: String? = nil) throws(Problem) -> ScheduleAddress {
        ScheduleAddress(name ?? Call.unescaped(call.parameter.utf8), tenantID: try call.queriedTenantID())
    }

    static func answer(to command: some ScheduleCommand, _ call: Call) async throws -> ScheduleAnswer {
        guard let answer = try await call.submit(Command(command)).as(ScheduleAnswer.self) else {
            throw Call.unexpectedAnswer(type(of: command).name)
        }
        return answer
    }

    private static func item(_ view: View, _ call: Call) async throws -> Response {
        let wanted = try address(call)
        let filters = [("name", wanted.name), ("tenantId", wanted.tenantID)].map {
            SettingRoutes.equal($0, $1, in: view)
        }
        return try await SettingRoutes.item(of: view, wanted.name, filters, call)
    }

    private static func save(_ command: some ScheduleCommand, _ keyName: String, _ call: Call) async throws -> Response
    {
        guard command.target.name != "search" else {
            throw Problem.invalid("Expected another name than 'search', which is the path of the search")
        }
        try await call.checkQuota(of: command.tenantID, startsInstance: false)
        let answer = try await answer(to: command, call)
        return .json(JSONValue(members: [keyName: .string("\(answer.key)"), "result": .string(answer.outcome.word)]))
    }

    @Sendable
    private static func run(_ call: Call) async throws -> Response {
        let body = try call.object(allowed: ["variables", "ignoreOverlap"], isRequired: false)
        let command = RunSchedule(
            try address(call),
            variables: body.has("variables") ? try body.requiredValue("variables") : [],
            ignoresOverlap: try body.bool("ignoreOverlap") ?? false
        )
        try await call.checkQuota(of: command.tenantID, startsInstance: true)
        let answer = try await answer(to: command, call)
        return .json(
            JSONValue(members: [
                "runKey": .string("\(answer.key)"), "processInstanceKey": .string("\(answer.instance)"),
            ])
        )
    }

    @Sendable
    private static func backfill(_ call: Call) async throws -> Response {
        let body = try call.object(allowed: ["from", "until"])
        let (from, until) = (try body.requiredString("from"), try body.requiredString("until"))
        let command = BackfillSchedule(try address(call), from: from, until: until)
        try await call.checkQuota(of: command.tenantID, startsInstance: true)
        let answer = try await answer(to: command, call)
        return .json(JSONValue(members: ["queued": .int(answer.queued), "alreadyRun": .int(answer.known)]))
    }

    @Sendable
    private static func preview(_ call: Call) async throws -> Response {
        let body = try call.object(allowed: ["name", "definition", "from", "count"])
        let command = PreviewSchedule(
            try address(call, name: body.has("definition") ? body.string("name") ?? "" : body.requiredString("name")),
            definition: body.has("definition") ? try body.requiredValue("definition") : [],
            from: try body.string("from"),
            count: try body.integer("count", in: 1...PreviewSchedule.countLimit) ?? 10
        )
        guard let preview = try await call.submit(Command(command)).as(SchedulePreview.self) else {
            throw Call.unexpectedAnswer(PreviewSchedule.name)
        }
        let items = preview.items.map { item in
            JSONValue(members: [
                "scheduledDate": .string(DateTime.text(item.time.rawValue)), "localDate": .string(item.localTime),
                "startDate": item.startsAt.map { .string(DateTime.text($0.rawValue)) } ?? .null,
                "reason": item.reason.map { .string($0) } ?? .null,
            ])
        }
        return .json(JSONValue(members: ["items": .array(items)]))
    }
}

extension Call {
    /// The tenant of the query. Any other parameter is refused: with a mistyped one the request would go to the default
    /// tenant.
    func queriedTenantID() throws(Problem) -> String {
        try self.checkQuery(self.request.method == .GET ? ["tenantId", "consistency"] : ["tenantId"])
        let given = self.queryValues("tenantId")
        return try self.tenantID(named: given.isEmpty ? defaultTenantID : given.joined(separator: ","))
    }
}
