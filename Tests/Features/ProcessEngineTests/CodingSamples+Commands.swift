import Alarms
import BPMNModel
import Basics
import StateMachine

@testable import ProcessEngine

/// One of every command.
extension CodingSamples {
    static let settings: [ClusterSetting] = [
        .variable(ClusterVariableRecord(name: text, tenantID: "t", value: [0x31], metadata: [0x7B, 0x7D])),
        .listener(GlobalListenerRecord(listenerID: "audit", jobType: text, eventTypes: ["all"])),
        .options(EngineOptionsRecord(hasUniqueBusinessIDs: true)),
    ]

    static let commands: [Command] =
        [
            .changeSetting(.delete, settings[0]), .changeSetting(.update, settings[1]),
            .assignBusinessID(text, to: key), .suspendInstance(key, includesCalled: true, keepsSignals: true),
            Command(ChangeAlarms(alarmChanges, at: 5)), .abortRegion(key, compensates: false),
            Command(Command.ResolveIncident(key: other), by: Requester(subject: "ada", tenantID: "t")),
            .deploy(resources: [DeploymentResource(name: "a", content: [1])], tenantID: "t"),
            .createInstance(
                .init(
                    definition: .processID("p", version: 3),
                    variables: variables,
                    tenantID: "t",
                    startElementIDs: ["e"],
                    tags: ["a"],
                    businessID: "b",
                    awaitedResult: AwaitedResult(fetchVariables: ["x"])
                )
            ),
            .createInstance(.init(definition: .key(key))),
            .createInstance(.init(definition: .processID("", version: nil))),
            Command(KeyedActivation(.blank, attempt: PollAttempt(tenantID: "t", key: text, number: 2))),
            .cancelInstance(key), Command(WatchJobs(type: "w", tenantIDs: ["a", "b"], node: -3)),
            .activateJobs(
                .init(
                    type: "w",
                    worker: "x",
                    timeoutMilliseconds: 1,
                    limit: 2,
                    fetchVariables: ["a"],
                    tenantIDs: ["t", "u"],
                    withLease: true
                )
            ),
            .completeJob(key, variables: variables, lease: "l"), .completeJob(other, variables: .init(), lease: nil),
            .failJob(
                key,
                .init(retries: 1, errorMessage: "m", retryBackOffMilliseconds: 2, variables: variables),
                lease: nil
            ),
            .throwJobError(key, .init(errorCode: "c", errorMessage: "m", variables: variables), lease: "l"),
            .updateJob(key, .init(retries: 1, timeoutMilliseconds: 2, priority: 3), lease: nil),
            .updateJob(key, .init(), lease: nil),
            .publishMessage(
                .init(
                    name: "m",
                    correlationKey: "c",
                    timeToLiveMilliseconds: 1,
                    messageID: "i",
                    variables: variables,
                    tenantID: "t"
                )
            ),
            .correlateMessage(.init(name: "m", correlationKey: "c", variables: variables, tenantID: "t")),
            .moveSlots(slotMove), .retireGroup(3),
            .resolveIncident(key), .setVariables(scope: key, variables: variables, isLocal: true),
            .setVariables(scope: key, variables: variables, isLocal: true, wantsKey: false, basedOn: variables),
            .assignUserTask(key, assignee: "a", allowOverride: true, action: "x"), .unassignUserTask(key),
            .updateUserTask(key, change, action: nil), .completeUserTask(key, variables: variables, action: "y"),
            .evaluateConditions(variables, definitionKey: key, tenantID: "t"), .evaluateConditions(.init()),
            .liftQuarantine(group: 1, subject: "command:-7"),
            .activateAdHocElements(
                .init(key: key, elements: [.init(elementID: "a", variables: variables)], cancelsRemaining: true)
            ),
            .completeAdHocJob(
                .init(key: key, variables: variables, lease: "l", elements: [.init(elementID: "a")], isFulfilled: true)
            ),
            .completeTaskListener(
                .init(key: key, lease: "l", isDenied: true, deniedReason: "no", assignee: "", corrections: .init())
            ),
            .modifyInstance(key, .init()),
            .evaluateExpression(.init("=a", scope: key, variables: variables, tenantID: "t")),
            .evaluateExpression(.init("a")), .deleteResource(other), .suspendInstance(key), .resumeInstance(key),
            .modifyInstance(key, modification),
            .migrateInstance(key, to: other, [.init("a", to: "b"), .init("", to: "")]),
            .createBatchOperation(.init(.modify, definitionKey: key, mappings: [.init("a", to: "b")])),
            .addBatchItems(.init(to: key, position: 3, [batchItem], isLast: true)),
            .controlBatchOperation(key, .cancel),
            .deleteInstance(key), .changeLayout(placement), .rehearse(.init(key, modification)),
            .rehearse(.init(key, .init(.migrate, definitionKey: other, mappings: [.init("a", to: "b")]))),
        ] + stateChangeCommands

    private static var modification: Command.ModifyInstance {
        let local = ScopedVariables(variables, scopeID: "s")
        return .init(
            activate: [.init("a", ancestorKey: other, variables: [local, .init(variables)]), .init("b")],
            move: [
                .init(.instance(key), to: "c", ancestor: .instance(other), variables: [local]),
                .init(.element("d"), to: "e", ancestor: .inferred), .init(.element("d"), to: "e"),
                .init(.element("d"), to: "e", ancestor: .sourceParent),
            ],
            terminate: [.instance(other), .element("f")]
        )
    }

    static let internalCommands: [InternalCommand] =
        [
            .receive(.files([file], resources: [resource]), sourceGroup: 0, sequence: 1),
            .receive(.setting(SettingChanged(settings[2])), sourceGroup: 0, sequence: 3),
            .receive(.deletion(key, at: 7), sourceGroup: 1, sequence: 2),
            .receive(.slots(.change(slotChanges[1], epoch: 3)), sourceGroup: 2, sequence: 1),
            .receive(.slots(.bounce(slotChanges[2], slotMove.run)), sourceGroup: 2, sequence: 2),
            .receive(.slots(.copy(slotChanges)), sourceGroup: 2, sequence: 3),
            .receive(.slots(.handOver(slotMove.result)), sourceGroup: 2, sequence: 4),
            .receive(.slots(.moved(slotMove.result)), sourceGroup: 2, sequence: 5),
            .receive(.slots(.watch([slot])), sourceGroup: 1, sequence: 6),
            .receive(.slots(.published(message)), sourceGroup: 2, sequence: 7),
            .receive(.slots(.change(.asks(lookup), epoch: 1)), sourceGroup: 2, sequence: 8),
            .receive(.slots(.found(LookupResult(lookupKey: key, messages: [message]))), sourceGroup: 2, sequence: 9),
            .receive(
                .message(
                    .init(deliveryKey: key, subscriptionKey: other, messageKey: key, variables: variables)
                ),
                sourceGroup: 1,
                sequence: 3
            ),
            .receive(.messageTaken(key, by: other, ended: key), sourceGroup: 2, sequence: 4),
            .receive(.messageTaken(key, by: nil, ended: nil), sourceGroup: 2, sequence: 5),
            .receive(.signal(signal), sourceGroup: 2, sequence: 6),
            .receive(
                .batch(.items([batchItem], of: key, .init(.migrate, definitionKey: other))),
                sourceGroup: 1,
                sequence: 7
            ),
            .receive(.batch(.control(key, .cancel)), sourceGroup: 1, sequence: 8),
            .receive(.batch(.removal(key)), sourceGroup: 1, sequence: 9),
            .receive(.batch(.progress(key, completed: 99, failed: 1)), sourceGroup: 2, sequence: 7),
            .receive(outbox.content, sourceGroup: 0, sequence: 3), .acknowledge(targetGroup: 1, sequence: 4),
            .returnJob(key, activation: 2), .triggerTimer(key), .expireJob(key), .expireMessage(key),
            .continueSteps(key),
            InternalCommand(
                ReturnJob(key: key, activation: 2, attempt: PollAttempt(tenantID: "t", key: "k", number: 1))
            ),
            .quarantine(subject: .transfer(sourceGroup: 0, sequence: 5), reason: text, mark: quarantine.mark),
            .passOver(2, through: 5),
            .forgetRequests(.polls, through: 6), .closeSubmissions(GatewayID(.results, incarnation: 7), below: 8),
        ] + migrationTransfers + startTransfers

    private static var change: Command.UserTaskChange {
        var change = Command.UserTaskChange()
        change.dueDate = ""
        change.followUpDate = "2027-01-01T00:00:00Z"
        change.candidateUsers = []
        change.candidateGroups = ["g"]
        change.priority = 4
        return change
    }
}
