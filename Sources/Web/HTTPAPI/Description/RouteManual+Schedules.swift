import ProcessEngine
import Schedules

/// Schedules and calendars; docs/schedules.md says what each property does.
extension RouteManual {
    private static let inTenant: Shape = ["tenantId?": .tenant]
    private static let saved: Shape = ["result": .words(["CREATED", "CHANGED", "UNCHANGED"])]

    private static let schedule: Shape = [
        "description? processDefinitionId? cron? every? at? timeZone? calendar? startsAt? endsAt?": .name,
        "processDefinitionVersion?": .integer(from: 1), "variables?": .variables,
        "onHoliday?": .words(["skip", "next-workday", "previous-workday"]),
        "skippedTime?": .words(["shift", "skip"]), "repeatedTime?": .words(["first", "both"]),
        "misfire?": .words(["none", "last", "all"]), "jitter? lateAfter? catchUpWithin?": .name,
        "catchUpLimit?": .integer(in: 1...600),
        "overlap?": .words(["skip", "queue-one", "queue-all", "cancel-other", "allow"]),
        "maxRunning? keepRuns?": .integer(in: 1...1_000), "maxQueued?": .integer(in: 0...1_000),
        "webhook?": ["secret?": .name], "message?": ["name": .name], "file?": ["pattern? stableFor?": .name],
        "after?": ["schedule": .name, "on?": [.words(["completed", "canceled", "failed"])]], "rememberFor?": .name,
        "object?": ["collection": .name, "prefix?": .name, "on?": [.words(["created", "changed"])]],
    ]

    private static let holiday: Shape = [
        "name? date? through? yearly?": .name, "easter?": .integer(in: -80...250),
        "fromYear? untilYear?": .integer(in: 1...9_999), "observed?": .words(["nearest-weekday", "next-monday"]),
    ]

    static let schedules: [String: RouteManual] = [
        "PUT ~/schedules/{name}": .init(
            "Create a schedule, or give it another definition",
            takes: schedule,
            query: inTenant,
            gives: saved.and(["scheduleKey": .key])
        ),
        "GET ~/schedules/{name}": .init("Get one schedule", query: inTenant, gives: .item(.schedule)),
        "DELETE ~/schedules/{name}": .init("Delete a schedule and the rows of its runs", query: inTenant),
        "POST ~/schedules/{name}/pause": .init(
            "Pause a schedule",
            takes: ["reason?": .text, "dropQueued?": .boolean],
            query: inTenant
        ),
        "POST ~/schedules/{name}/resumption": .init(
            "Resume a schedule",
            takes: ["catchUp?": .boolean],
            query: inTenant
        ),
        "POST ~/schedules/{name}/runs": .init(
            "Start a run now",
            takes: ["variables?": .variables, "ignoreOverlap?": .boolean],
            query: inTenant,
            gives: ["runKey processInstanceKey": .key]
        ),
        "POST ~/schedules/{name}/backfill": .init(
            "Queue the runs of a past span of time",
            takes: ["from until": .name],
            query: inTenant,
            gives: ["queued alreadyRun": .integer]
        ),
        "POST ~/schedule-preview": .init(
            "List the next instants of a schedule or of a definition",
            takes: [
                "name? from?": .name, "definition?": schedule, "count?": .integer(in: 1...PreviewSchedule.countLimit),
            ],
            query: inTenant,
            gives: ["items": [["scheduledDate localDate": .date, "startDate": .date.orNull, "reason": .text.orNull]]]
        ),
        "POST ~/webhooks/{name}": .init(
            "Trigger a schedule, with the header fields webhook-id, webhook-timestamp and webhook-signature",
            takes: .anything,
            query: inTenant,
            gives: ["result": .words(["CREATED", "DUPLICATE", "SKIPPED"])]
        ),
        "PUT ~/calendars/{name}": .init(
            "Create a calendar, or give it another definition",
            takes: ["description? ics?": .name, "workdays? extraWorkdays?": [.name], "holidays?": .list(holiday)],
            query: inTenant,
            gives: saved.and(["calendarKey": .key])
        ),
        "GET ~/calendars/{name}": .init("Get one calendar", query: inTenant, gives: .item(.calendar)),
        "DELETE ~/calendars/{name}": .init("Delete a calendar that no schedule follows", query: inTenant),
    ]
}
