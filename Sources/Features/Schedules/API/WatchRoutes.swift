import Basics
import Gateway
import HTTPAPI
import JSON
import RunnersFeature
import Schedules
import StateMachine

/// How runners take, keep and feed the watches of triggers (`docs/internals/runners.md`).
enum WatchRoutes {
    private static let runner = RouteNeed.oneOf([.work])
    private static let results: [ScheduleAnswer.Outcome: String] = [
        .created: "CREATED", .duplicate: "DUPLICATE", .queueFull: "QUEUE_FULL", .unchanged: "SAVED",
    ]

    static let routes: [Route] = [
        Route(
            .POST,
            "/thalweg/v1/watches/poll",
            "Take, keep and release the watches of triggers",
            needs: runner,
            audit: .job.readOnly,
            takes: WatchPollRequest.shape,
            query: .inTenant,
            gives: ["watches": [["name tenantId type watchToken revision": .text, "remaining": .integer]]],
            note: "For runners. A watch that is not listed in `running` is released",
            handler: poll
        ),
        Route(
            .POST,
            "/thalweg/v1/schedules/{name}/watch",
            "Get the settings, cursor and connection of a watch, with its secrets",
            needs: runner,
            audit: RouteAudit("RESOURCE", in: .jobs).action("UNKNOWN"),
            takes: WatchOpeningRequest.shape,
            query: .inTenant,
            gives: [
                "name tenantId processDefinitionId": .text, "scheduleKey": .key, "settings": .variables,
                "cursor": .anything, "savedAt": .integer, "clusterId": .text, "isEnding": .boolean,
                "connection": (["name type": .text, "settings secrets": .variables] as Shape).orNull,
            ],
            note: "For the holder of the watch; also needs `REVEAL` on `SECRET`",
            handler: open
        ),
        Route(
            .POST,
            "/thalweg/v1/schedules/{name}/events",
            "Deliver events of a watch, save its cursor, or both",
            needs: runner,
            audit: .processInstance.folded,
            takes: [
                "watchToken": .name, "sequence": .integer(from: 1), "id?": .name, "trigger? cursor?": .anything,
                "clearCursor?": .boolean,
                "events?": [["id": .name, "trigger?": .anything, "position?": .variables, "failure?": .name]],
            ],
            query: .inTenant,
            gives: ["result": .words(results.values.sorted()), "taken? created? filtered? room?": .integer],
            note: "For the holder of the watch; 409 once it is lost. Of up to 100 `events`, the first `taken` are done",
            handler: deliver
        ),
        Route(
            .POST,
            "/thalweg/v1/schedules/{name}/seek",
            "Move the position of a Kafka trigger",
            needs: .oneOf([.createInstance]),
            audit: .resource,
            takes: WatchSeekRequest.shape,
            query: .inTenant,
            note: "`to` is `earliest`, `latest`, `retained`, a time, or offsets by partition like `0=120,1=97`",
            handler: seek
        ),
    ]

    @Sendable
    private static func seek(_ call: Call) async throws -> Response {
        let given = try call.message(WatchSeekRequest.self).position
        let time = DateTime.milliseconds(given).map { DateTime.text($0) }
        let isOffsets = given.split(separator: ",", omittingEmptySubsequences: false).allSatisfy {
            $0.wholeMatch(of: #/(?:[A-Za-z0-9._\-]{1,249}:)?[0-9]{1,9}=[0-9]{1,18}/#) != nil
        }
        guard time != nil || isOffsets || ["earliest", "latest", "retained"].contains(given) else {
            throw Problem.invalid(
                "'to' must be earliest, latest, retained, a time, or offsets like 0=120,1=97 or orders:0=120"
            )
        }
        return try await call.perform(Command(SeekWatch(try ScheduleRoutes.address(call), to: time ?? given)))
    }

    @Sendable
    private static func poll(_ call: Call) async throws -> Response {
        let body = try call.message(WatchPollRequest.self)
        guard body.runner.utf8.count <= 512 else { throw Problem.invalid("'runner' must have at most 512 bytes") }
        var command = PollWatches(runner: body.runner, lease: body.lease)
        command.onlyTenant = call.queryText("tenantId") == nil ? nil : try call.queriedTenantID()
        (command.types, command.running) = (body.types, body.running)
        (command.healthy, command.declined) = (body.healthy, body.declined)
        (command.failed, command.errors) = (body.failures.map(\.token), body.failures.map(\.error))
        return .json(try await answer(to: command, call))
    }

    @Sendable
    private static func open(_ call: Call) async throws -> Response {
        let token = try call.message(WatchOpeningRequest.self).token
        let command = OpenWatch(try ScheduleRoutes.address(call), token: token)
        var grant = try await answer(to: command, call).objectValue ?? JSONObject()
        grant.set("clusterId", .string(await call.backend.status.clusterStatus().clusterID))
        guard let name = grant["connection"]?.stringValue, !name.isEmpty else {
            grant.set("connection", .null)
            return .json(JSONValue.object(grant))
        }
        let connection = try await call.revealConnection(
            name,
            tenantID: command.tenantID,
            processID: grant["processDefinitionId"]?.stringValue ?? "",
            user: "schedule \(command.target.name)"
        )
        grant.set("connection", connection)
        return .json(JSONValue.object(grant))
    }

    @Sendable
    private static func deliver(_ call: Call) async throws -> Response {
        let body = try call.object()
        let target = try ScheduleRoutes.address(call)
        let token = try body.requiredString("watchToken")
        let sequence = try body.requiredInteger("sequence", in: 1...Int64.max)
        if let items = try body.objects("events", limit: DeliverWatchedEvents.countLimit) {
            guard !["id", "trigger", "cursor", "clearCursor"].contains(where: body.has) else {
                throw Problem.invalid("'events' comes without an id or a cursor")
            }
            let batch = DeliverWatchedEvents(target, token: token, sequence: sequence, events: try items.map(event))
            return try await deliverBatch(batch, call)
        }
        var command = DeliverWatchedEvent(target, token: token, sequence: sequence)
        if body.has("id") || body.has("trigger") {
            (command.eventID, command.details) = (try body.requiredString("id"), try body.requiredValue("trigger"))
            try await call.checkQuota(of: command.tenantID, startsInstance: true)
        }
        if try body.bool("clearCursor") == true { command.cursor = JSONValue.null.serialized() }
        if body.has("cursor") { command.cursor = try body.requiredValue("cursor") }
        guard let answer = try await call.submitFurther(Command(command)).as(ScheduleAnswer.self) else {
            throw Call.unexpectedAnswer(DeliverWatchedEvent.name)
        }
        return .json(JSONValue(members: ["result": .string(results[answer.outcome] ?? "")]))
    }

    private static func event(in item: RequestObject) throws -> WatchedItem {
        let isLoss = item.has("failure") && !item.has("trigger")
        var event = WatchedItem(
            id: try item.requiredString("id"),
            details: try isLoss ? JSONValue.null.serialized() : item.requiredValue("trigger")
        )
        if item.has("position") { event.position = try item.requiredValue("position") }
        event.failure = try item.string("failure")
        return event
    }

    private static func deliverBatch(_ batch: DeliverWatchedEvents, _ call: Call) async throws -> Response {
        try await call.checkQuota(of: batch.tenantID, startsInstance: true)
        return .json(try await answer(to: batch, call))
    }

    private static func answer(to command: some CommandKind, _ call: Call) async throws -> JSONValue {
        guard let answer = try await call.submitFurther(Command(command)).as(WatchAnswer.self) else {
            throw Call.unexpectedAnswer(type(of: command).name)
        }
        return try JSONParser.parse(answer.json)
    }
}
