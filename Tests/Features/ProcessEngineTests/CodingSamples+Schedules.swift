import Basics
import Records
import StateMachine

@testable import ProcessEngine
@testable import Schedules

/// The events of schedules.
extension CodingSamples {
    private static let progress = ScheduleProgress(
        state: .paused,
        reason: text,
        settled: 1,
        wakesAt: 2,
        nextRunAt: 3,
        dueAt: 4,
        queued: 5,
        running: 6,
        over: 7,
        lastRun: other,
        mustCancel: true
    )

    private static let schedule = ScheduleRecord(
        key: key,
        name: "n",
        tenantID: "t",
        definition: [0x7B, 0x7D],
        processID: "p",
        summary: "s",
        calendar: "c",
        changedAt: 8,
        progress: progress,
        source: "w",
        secret: [9]
    )

    private static let run = RunRecord(
        key: key,
        scheduleKey: other,
        scheduleName: "n",
        tenantID: "t",
        processID: "p",
        runID: "n@1",
        cause: .backfill,
        state: .canceled,
        reason: text,
        scheduledAt: 1,
        count: 2,
        lastScheduledAt: 3,
        instanceKey: key,
        startedAt: 4,
        endedAt: 5,
        variables: [0x7B, 0x7D]
    )

    private static let calendar = CalendarRecord(
        key: key,
        name: "c",
        tenantID: "t",
        definition: [0x7B, 0x7D],
        version: 2,
        changedAt: 3,
        followedThrough: other
    )

    private static let delivery = DeliveryRecord(
        key: key,
        scheduleKey: other,
        runID: "n@1",
        claim: "c",
        outcome: .failed,
        repeatsUntil: 1,
        expiresAt: 2
    )

    private static let watch = WatchRecord(
        key: key,
        tenantID: "t",
        type: "w",
        connection: "c",
        state: .revoked,
        holder: "h",
        epoch: 1,
        leaseEnd: 2,
        definedAt: 3,
        connectionSavedAt: 4,
        problem: text,
        downSince: 5
    )

    static let schedules: [(name: String, event: any EventKind)] = [
        ("scheduleSaved", ScheduleSaved(schedule)), ("scheduleSaved-empty", ScheduleSaved(.blank)),
        ("scheduleAdvanced", ScheduleAdvanced(key: key, progress: progress)), ("scheduleRemoved", ScheduleRemoved(key)),
        ("runSaved", RunSaved(run)), ("runSaved-empty", RunSaved(.blank)), ("runRemoved", RunRemoved(key)),
        ("calendarSaved", CalendarSaved(calendar)), ("calendarFollowed", CalendarFollowed(key: key, through: other)),
        ("calendarRemoved", CalendarRemoved(key)),
        ("deliverySaved", DeliverySaved(delivery)), ("deliveryRemoved", DeliveryRemoved(key)),
        ("watchSaved", WatchSaved(watch)), ("watchRenewed", WatchRenewed(key: key, leaseEnd: 1)),
        ("watchRemoved", WatchRemoved(key)), ("watchCursorRemoved", WatchCursorRemoved(key)),
        ("watchCursorSaved", WatchCursorSaved(WatchCursorRecord(key: key, epoch: 1, sequence: 2, value: [0x31]))),
        ("remoteRunSaved", RemoteRunSaved(RemoteRunRecord(key: key, incidentAt: 1))),
        ("remoteRunRemoved", RemoteRunRemoved(key)),
        ("expectationSaved", ExpectationSaved(ExpectationRecord(key: key, awaitedSince: 1, successDueAt: 2))),
        ("expectationRemoved", ExpectationRemoved(key)),
        ("pastTimesSaved", PastTimesSaved(PastTimesRecord(key: key, first: 1, last: 3, step: 2, number: 1))),
        ("pastTimesRemoved", PastTimesRemoved(key)),
        ("turnSaved", TurnSaved(TurnRecord(key: key, scheduleKey: other, orderKey: "a", stage: .behind))),
        ("turnRemoved", TurnRemoved(key)),
        ("runWarned", RunWarned(key: key, reason: "a")),
        ("runPlaceFreed", RunPlaceFreed(key: key)), ("runMessageExpired", RunMessageExpired(messageKey: key)),
        (
            "triggerLetterKept",
            TriggerLetterKept(TriggerLetterRecord(key: key, failure: text, variables: [0x7B, 0x7D]))
        ),
        ("triggerLetterReplayed", TriggerLetterReplayed(key: key, time: 1)),
        ("triggerLetterDiscarded", TriggerLetterDiscarded(key)),
        ("tenantRoomSaved", TenantRoomSaved(TenantRoomRecord(key: key, tenantID: "t", room: 1, waiting: ["n"]))),
        ("tenantRoomRemoved", TenantRoomRemoved(key)),
    ]

    /// What groups tell each other about the instances that schedules and start events start.
    static var startTransfers: [InternalCommand] {
        let creation = Command.CreateInstance(definition: .key(other), tags: ["t"], businessID: "b")
        let contents: [Transfer] = [
            .slots(.change(.start(RemoteStart(key: key, creation: creation, refusal: text)), epoch: 1)),
            .slots(.change(.start(RemoteStart(key: key, creation: creation, eventID: "e")), epoch: 0)),
            .report(.started(run: key, instance: other)), .report(.ended(instance: key, isCompleted: true)),
            .report(.refused(run: key, reason: text, isQuarantined: true)),
            .report(.incident(instance: key, raisedAt: 1)), .report(.incident(instance: key, raisedAt: nil)),
            .cancellation(key), .quarantinedStart(definition: key, eventID: "e"),
            .report(.failed(instance: key, reason: text)), .report(.waits(instance: key)),
            .report(.published(run: key)), .report(.replaced(instance: key, by: other)),
            .slots(
                .change(.start(RemoteStart(key: key, messageName: "m", correlationKey: "k", timeToLive: 1)), epoch: 1)
            ),
        ]
        return contents.map { .receive($0, sourceGroup: 1, sequence: 11) }
    }
}
