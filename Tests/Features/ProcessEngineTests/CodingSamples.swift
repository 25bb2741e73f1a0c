import Alarms
import BPMNModel
import ClusterState
import Identifiers
import Identity
import Records
import StateMachine

@testable import ProcessEngine

/// One of everything that is stored, with every field set, and again with every optional field empty.
enum CodingSamples {
    static let key = Key(group: 1, counter: 5)
    static let other = Key(group: 0, counter: (1 << 51) - 1)
    static let text = "grüße \u{1F4E6}"
    static let variables = VariableDocument([
        .init(name: "a", value: Array("[1,2]".utf8)), .init(name: "", value: []),
    ])
    private static let rejection = Rejection(.invalidState, "Expected a, but got b")

    static let definition = DefinitionRecord(
        key: key,
        processID: text,
        version: .max,
        tenantID: "t",
        name: text,
        versionTag: "v",
        deploymentKey: other,
        resourceName: "r",
        resourceHash: .min,
        resourceKey: key,
        deployedAt: .max,
        deletedAt: 9
    )
    static let resource = ResourceRecord(key: key, name: "r.bpmn", content: [0, 255, 128])
    static let instance = ProcessInstanceRecord(
        key: key,
        definitionKey: other,
        parentInstanceKey: key,
        parentElementInstanceKey: other,
        rootInstanceKey: key,
        state: .terminated,
        startedAt: -1,
        endedAt: 2,
        tenantID: "t",
        tags: ["x", ""],
        businessID: "b",
        startCorrelationKey: "c",
        depth: 3,
        awaitingRequest: RequestID.client("q"),
        awaitedVariables: ["y"],
        originKey: other,
        suspendedAt: 3,
        migratedAt: 4
    )
    static let emptyInstance = ProcessInstanceRecord(
        key: key,
        definitionKey: other,
        rootInstanceKey: key,
        state: .active,
        startedAt: 0,
        tenantID: "",
        tags: [],
        depth: 0,
        awaitedVariables: []
    )
    static let element = ElementInstanceRecord(
        key: key,
        processInstanceKey: other,
        elementID: "e",
        name: text,
        kind: .userTask,
        scopeKey: other,
        state: .completing,
        startedAt: 1,
        endedAt: 2,
        activeChildren: -3,
        waitsFor: key,
        incidentKey: other,
        interruptedBy: key
    )
    static let emptyElement = ElementInstanceRecord(
        key: key,
        processInstanceKey: key,
        elementID: "",
        kind: .process,
        state: .activating,
        startedAt: 0,
        activeChildren: 0
    )
    static let job = JobRecord(
        key: key,
        type: "w",
        processInstanceKey: other,
        elementInstanceKey: key,
        elementID: "e",
        state: .backingOff,
        mark: .timedOut,
        retries: .min,
        priority: .max,
        worker: text,
        deadline: 7,
        activations: 8,
        errorCode: "c",
        errorMessage: "m",
        headers: [123, 125],
        tenantID: "t",
        createdAt: 1,
        updatedAt: 2,
        endedAt: 3,
        role: .endListener,
        listener: 4
    )
    static let emptyJob = JobRecord(
        key: key,
        type: "",
        processInstanceKey: key,
        elementInstanceKey: key,
        elementID: "",
        state: .activatable,
        mark: .created,
        retries: 0,
        priority: 0,
        worker: "",
        activations: 0,
        headers: [],
        tenantID: "",
        createdAt: 0,
        updatedAt: 0
    )
    static let task = UserTaskRecord(
        key: key,
        processInstanceKey: other,
        elementInstanceKey: key,
        elementID: "e",
        name: "n",
        state: .canceled,
        assignee: "a",
        candidateUsers: ["u"],
        candidateGroups: ["g", "h"],
        dueDate: 1,
        followUpDate: 2,
        priority: 50,
        externalFormReference: "f",
        headers: [1],
        createdAt: 3,
        completedAt: 4,
        tenantID: "t"
    )
    static let emptyTask = UserTaskRecord(
        key: key,
        processInstanceKey: key,
        elementInstanceKey: key,
        elementID: "",
        state: .created,
        candidateUsers: [],
        candidateGroups: [],
        priority: 0,
        headers: [],
        createdAt: 0,
        tenantID: ""
    )
    static let timer = TimerRecord(
        key: key,
        dueAt: .max,
        processInstanceKey: other,
        elementInstanceKey: key,
        definitionKey: other,
        elementID: "e",
        repetitions: -1,
        cycle: "R/PT1H",
        tenantID: "t"
    )
    static let emptyTimer = TimerRecord(
        key: key,
        dueAt: .min,
        definitionKey: other,
        elementID: "",
        repetitions: 0,
        tenantID: ""
    )
    static let subscription = SubscriptionRecord(
        key: key,
        messageName: "m",
        correlationKey: "c",
        processInstanceKey: other,
        elementInstanceKey: key,
        elementID: "e",
        processID: "p",
        isInterrupting: true,
        tenantID: "t"
    )
    static let startSubscription = StartSubscriptionRecord(
        key: key,
        messageName: "m",
        definitionKey: other,
        processID: "p",
        elementID: "e",
        tenantID: "t"
    )
    static let message = MessageRecord(
        key: key,
        name: "m",
        correlationKey: "c",
        messageID: "i",
        variables: variables,
        expiresAt: 9,
        tenantID: "t",
        correlatedProcessIDs: ["p", "q"]
    )
    static let incident = IncidentRecord(
        key: key,
        type: .messageSizeExceeded,
        message: text,
        isResolved: true,
        createdAt: 1,
        elementID: "e",
        elementInstanceKey: other,
        processInstanceKey: key,
        jobKey: other,
        tenantID: "t"
    )
    static let quarantine = QuarantineRecord(
        subject: "instance:5",
        title: "process instance 5",
        reason: "It crashed.",
        liftedBy: "process:p",
        incidentKey: key,
        at: 7,
        mark: ExecutionMark(kind: .start, id: -3, name: "p")
    )
    static let continuation = ContinuationRecord(
        key: key,
        rootInstanceKey: other,
        steps: [
            .enter(element: 1, flow: 2, scope: key), .enter(element: .max, flow: nil, scope: other), .activate(key),
            .complete(other), .terminate(key), .childEnded(scope: other), .resume(event: 1, key),
            .calledInstanceEnded(instance: other), .terminateChildren(scope: key),
        ],
        payerKey: other
    )
    static let flow = TakenFlowRecord(scopeKey: key, processInstanceKey: other, gateway: 1, flow: 2, count: 3)

    private static let heldInput = HeldInputRecord(
        key: key,
        processInstanceKey: other,
        steps: [.activate(key)],
        timers: [timer]
    )

    static let placement = ClusterLayoutRecord(version: 7, counts: GroupCounts(founded: 3), content: [1, 2])

    static let answers: [Answer] = [
        .deployed(.init(key: key, tenantID: "t", processes: [], files: [file])),
        .done, .content(Answer.Evaluation(value: [0x31], warnings: [text])), .content(Answer.Redirection(to: 4)),
        .deployed(
            .init(
                key: key,
                tenantID: "t",
                processes: [
                    .init(definitionKey: other, processID: "p", version: 2, resourceName: "r", tenantID: "t")
                ]
            )
        ),
        .instanceCreated(
            .init(
                processInstanceKey: key,
                definitionKey: other,
                processID: "p",
                version: 1,
                tenantID: "t",
                tags: ["a"],
                businessID: "b",
                variables: variables
            )
        ),
        .instanceCreated(
            .init(
                processInstanceKey: key,
                definitionKey: other,
                processID: "p",
                version: 1,
                tenantID: "t",
                tags: [],
                businessID: nil
            )
        ),
        .jobsActivated([]),
        .jobsActivated([
            .init(
                key: key,
                type: "w",
                processInstanceKey: other,
                rootProcessInstanceKey: key,
                definitionKey: other,
                processID: "p",
                version: 1,
                elementID: "e",
                elementInstanceKey: key,
                customHeaders: [123, 125],
                worker: "w",
                retries: 3,
                deadline: 4,
                variables: variables,
                tenantID: "t",
                tags: ["a"],
                priority: -1,
                businessID: nil,
                lease: "l"
            )
        ]),
        .made(key: key, tenantID: "t"),
        .messageCorrelated(key: key, tenantID: "t", processInstanceKey: other), .rejected(rejection),
        .resultLost(key),
        .conditionsEvaluated(key: key, tenantID: "t", instances: [.init(definitionKey: other, instanceKey: key)]),
        migrationForecast,
    ]

    static let receipts: [Receipt] = [
        .done, .deployment(key, definitions: [other, key], transfer: 3),
        .deployment(key, definitions: [], transfer: nil), .jobs([.init(job: key, number: 2)]),
        .instance(key, definition: other), .made(key), .correlation(message: key, processInstance: other),
        .evaluation(key, instances: [(other, key)]),
    ]

    private static let layout = ProcessLayoutRecord(definitionKey: key, elementIDs: ["p", text], flowIDs: ["f"])
    static let signal = SignalRecord(
        key: key,
        name: text,
        variables: variables,
        tenantID: "t",
        instanceKey: other,
        reached: key,
        originKey: other
    )
    private static let signalSubscription = SignalSubscriptionRecord(
        key: key,
        signalName: text,
        processInstanceKey: other,
        elementInstanceKey: key,
        definitionKey: other,
        processID: "p",
        elementID: "e",
        isInterrupting: true,
        tenantID: "t"
    )

    private static let userTaskChange: UserTaskChangeRecord = {
        var change = UserTaskChangeRecord(elementInstanceKey: key, role: .assigningListener)
        change.action = "claim"
        change.attributes.assignee = "ada"
        change.attributes.candidateUsers = ["ada", "eve"]
        change.attributes.dueDate = 5
        change.attributes.priority = 7
        change.changedNames = ["assignee"]
        change.variables = variables
        change.request = .client("r")
        change.jobKey = key
        change.isLocal = true
        return change
    }()

    private static let conditionSubscription = ConditionSubscriptionRecord(
        key: key,
        processInstanceKey: other,
        elementInstanceKey: key,
        definitionKey: other,
        elementID: "e",
        isInterrupting: true,
        tenantID: "t",
        condition: "=x > 1",
        variableEvents: Array(#"["create"]"#.utf8)
    )

    private static let correlatedSubscription = CorrelatedSubscriptionRecord(
        key: key,
        processInstanceKey: other,
        messageKey: key,
        messageName: "m",
        correlationKey: "k",
        correlatedAt: 5,
        elementID: "e",
        elementInstanceKey: other,
        subscriptionKey: key
    )

    private static let complexGateway = ComplexGatewayRecord(
        key: key,
        scopeKey: other,
        gateway: 3,
        flows: [1, 300],
        resetKey: key
    )

    static let outbox = OutboxRecord(
        targetGroup: 4_095,
        sequence: 3,
        content: .definitions([definition], resources: [resource]),
        awaitingRequest: .gateway(GatewayID(.commands, incarnation: 5), sequence: 300),
        deployment: answers[1].deployment
    )

    static let events: [(name: String, event: Event)] =
        [
            instructions, kinds, batches, deliveries, schedules, runnerEvents, objectEvents, slotEvents, decisions,
            regionEvents, stateChangeEvents, changeEvents, secretEvents, subscriptionEvents, pluginEvents,
            jobLimitEvents,
            inboxEvents,
        ]
        .flatMap { $0 }.map { ($0.name, Event($0.event)) }

    private static let decisions: [(name: String, event: any EventKind)] = [
        (
            "decisionAdded",
            FileVersionAdded(.make { ($0.kind, $0.title, $0.parentKey, $0.imports) = (.decision, text, key, "1 2") })
        ),
        (
            "decisionEvaluated",
            DecisionEvaluated(
                .make { ($0.key, $0.decisionID, $0.failure, $0.standalonePosition) = (key, text, "f", 7) }
            )
        ),
        ("evaluationDeleted", EvaluationDeleted(key: key)),
        ("typeArrived", TypeArrived(.make { ($0.id, $0.arrivalKey) = (key, key) })),
        (
            "serviceBindingAdded",
            ServiceBindingAdded(.make { ($0.key, $0.provider, $0.variables, $0.tried) = (key, text, variables, ["a"]) })
        ),
        (
            "undoNoted",
            UndoNoted(UndoRecord(key: key, rootInstanceKey: other, undoneInstanceKey: key, undoesBefore: other))
        ),
        ("undoEnded", UndoEnded(key)),
        (
            "undoValueNoted",
            UndoValueNoted(UndoValueRecord(key: key, elementInstanceKey: other, name: text, value: [0x31]))
        ),
        ("undoValueDropped", UndoValueDropped(key)),
        (
            "nodeOverrideAdded",
            NodeOverrideAdded(
                NodeOverrideRecord(key: key, provider: text, formerNodes: [.init(definitionKey: other, elementID: "e")])
            )
        ),
        ("nodeOverrideRemoved", NodeOverrideRemoved(key)),
        ("serviceBindingChanged", ServiceBindingChanged(key: key, state: .failed, time: 7, note: text)),
    ]

    private static let deliveries: [(name: String, event: any EventKind)] = [
        (
            "remoteSubscriptionOpened",
            RemoteSubscriptionOpened(
                RemoteSubscriptionRecord(
                    key: key,
                    subscriptionKey: other,
                    messageName: "m",
                    correlationKey: "c",
                    tenantID: "t",
                    processID: "p",
                    isInterrupting: true
                )
            )
        ),
        ("remoteSubscriptionClosed", RemoteSubscriptionClosed(key)),
        (
            "messageSent",
            MessageSent(
                MessageDeliveryRecord(
                    key: key,
                    messageKey: other,
                    messageName: "m",
                    correlationKey: "c",
                    tenantID: "t",
                    variables: variables,
                    processID: "p",
                    remoteSubscriptionKey: key,
                    awaitingRequest: .client("r")
                )
            )
        ),
        ("messageArrived", MessageArrived(key)), ("messageReturned", MessageReturned(key: key, processID: "p")),
        ("keptMessagesWanted", KeptMessagesWanted(key: key)),
    ]

    private static let kinds: [(name: String, event: any EventKind)] = [
        ("definitionAdded", DefinitionAdded(definition)), ("resourceAdded", ResourceAdded(resource)),
        ("startSubscriptionOpened", StartSubscriptionOpened(startSubscription)),
        ("processLaidOut", ProcessLaidOut(layout)), ("startSubscriptionClosed", StartSubscriptionClosed(key)),
        ("instanceCreated", InstanceCreated(instance)),
        ("instanceCreated-empty", InstanceCreated(emptyInstance)),
        ("instanceEnded", InstanceEnded(key: key, state: .completed, time: 3)),
        ("elementEntered", ElementEntered(record: element, consumedFlows: 1, takenFlows: [2, 3])),
        ("elementEntered-empty", ElementEntered(record: emptyElement, consumedFlows: 0, takenFlows: [])),
        ("elementChanged", ElementChanged(key: key, state: .terminating)),
        ("elementCompleted", ElementCompleted(key: key, scope: other, time: 4, takenFlows: [5])),
        ("elementTerminated", ElementTerminated(key: key, scope: nil, time: 6)),
        ("elementInterrupted", ElementInterrupted(key: key, interruptor: other)),
        ("elementWaits", ElementWaits(key: key, target: other)), ("elementFlowStarted", ElementFlowStarted(key: key)),
        ("flowArrived", FlowArrived(flow)), ("flowsJoined", FlowsJoined(scope: key, gateway: 7, flows: [8, 9])),
        ("flowsDropped", FlowsDropped(scope: key, count: 2)),
        ("interruptionEnded", InterruptionEnded(key: key)),
        (
            "variableCreated",
            VariableCreated(
                VariableRecord(key: key, scopeKey: other, processInstanceKey: key, name: text, value: [49])
            )
        ),
        ("variableUpdated", VariableUpdated(key: key, value: [50])), ("jobCreated", JobCreated(job)),
        ("jobCreated-empty", JobCreated(emptyJob)),
        ("jobActivated", JobActivated(key: key, worker: "w", deadline: 1, time: 2)),
        ("jobEnded", JobEnded(key: key, state: .canceled, time: 3)), ("jobChanged", JobChanged(job)),
        ("jobDenied", JobDenied(key: key, reason: "not today")),
        ("leaseSecretCreated", LeaseSecretCreated(LeaseSecretRecord(secret: [1, 2, 3], lastUnsignedCounter: 7))),
        ("timerScheduled", TimerScheduled(timer)), ("timerScheduled-empty", TimerScheduled(emptyTimer)),
        ("timerRemoved", TimerRemoved(key: key, isTriggered: true)),
        ("subscriptionOpened", SubscriptionOpened(subscription)),
        ("subscriptionClosed", SubscriptionClosed(key)), ("messagePublished", MessagePublished(message)),
        ("subscriptionCorrelated", SubscriptionCorrelated(correlatedSubscription)),
        ("messageCorrelated", MessageCorrelated(key: key, processID: "p")), ("messageRemoved", MessageRemoved(key)),
        ("signalSubscriptionOpened", SignalSubscriptionOpened(signalSubscription)),
        ("signalSubscriptionClosed", SignalSubscriptionClosed(key)), ("signalBroadcast", SignalBroadcast(signal)),
        ("signalReached", SignalReached(key: key, subscription: other)), ("signalDelivered", SignalDelivered(key)),
        ("conditionSubscriptionOpened", ConditionSubscriptionOpened(conditionSubscription)),
        ("conditionSubscriptionClosed", ConditionSubscriptionClosed(key)),
        ("userTaskChangeBegan", UserTaskChangeBegan(userTaskChange)),
        (
            "userTaskChangeWent",
            UserTaskChangeWent(key: key, attributes: userTaskChange.attributes, changedNames: ["priority"], job: key)
        ),
        ("userTaskChangeEnded", UserTaskChangeEnded(key)),
        ("conditionHeld", ConditionHeld(key: key, isHeld: true)),
        (
            "variableChangesStored",
            VariableChangesStored(
                VariableChangesRecord(
                    key: key,
                    processInstanceKey: key,
                    changes: [VariableChange(name: "total", scopeKey: key, isUpdate: true)],
                    reached: key
                )
            )
        ),
        ("variableChangesReached", VariableChangesReached(key: key, subscription: key)),
        ("variableChangesRemoved", VariableChangesRemoved(key)),
        ("complexGatewayActivated", ComplexGatewayActivated(complexGateway)),
        ("complexGatewayResetting", ComplexGatewayResetting(complexGateway)),
        ("complexGatewayReset", ComplexGatewayReset(key)),
        ("loopBegan", LoopBegan(LoopRecord(key: key, count: 300, created: 2, completed: 1, results: [49, 44]))),
        ("loopItemsStored", LoopItemsStored(LoopItemsRecord(loopKey: key, number: 1, items: [LoopItem([49])]))),
        (
            "loopInstanceCreated",
            LoopInstanceCreated(LoopInstanceRecord(key: other, loopKey: key, position: 64, result: [50]))
        ), ("loopInstanceCompleted", LoopInstanceCompleted(key: other, loop: key, result: [51])),
        ("loopRowsRemoved", LoopRowsRemoved(key: key, limit: 1_000, keepsResults: true)),
        ("loopEnded", LoopEnded(key)),
        ("loopResultAdded", LoopResultAdded(LoopInstanceRecord(key: other, loopKey: key, position: 0, result: [52]))),
        ("loopClosed", LoopClosed(key: key)), ("loopAdvanced", LoopAdvanced(key: key, position: 7)),
        ("loopResultsJoined", LoopResultsJoined(key: key, limit: 250)), ("adHocBegan", AdHocBegan(key: key)),
        (
            "compensationKept",
            CompensationKept(
                CompensationRecord(
                    key: key,
                    scopeKey: other,
                    elementInstanceKey: key,
                    elementID: "e",
                    hasHandler: true
                )
            )
        ), ("compensationBegan", CompensationBegan(key)),
        ("incidentCreated", IncidentCreated(incident)),
        ("incidentResolved", IncidentResolved(key: key, elementInstance: other)),
        ("userTaskCreated", UserTaskCreated(task)), ("userTaskCreated-empty", UserTaskCreated(emptyTask)),
        ("userTaskChanged", UserTaskChanged(task)), ("continuationStored", ContinuationStored(continuation)),
        (
            "continuationStored-further",
            ContinuationStored(
                ContinuationRecord(
                    key: key,
                    rootInstanceKey: other,
                    steps: [.terminateFurther(scope: key, after: other)]
                )
            )
        ), ("continuationRemoved", ContinuationRemoved(key)),
        (
            "requestAnswered",
            RequestAnswered(
                AnsweredRequest(
                    id: .client(tenantID: "t", key: "q"),
                    commandHash: -1,
                    receipt: receipts[3],
                    answeredAt: 5
                )
            )
        ),
        ("requestsForgotten", RequestsForgotten(lane: .polls, time: 6)),
        (
            "submissionsClosed",
            SubmissionsClosed(gateway: GatewayID(.results, incarnation: .max), below: 300, time: 6)
        ),
        ("commandExecuted", CommandExecuted(subject: "ada", tenantID: "t", command: 3, events: 300)),
        ("transferQueued", TransferQueued(outbox)),
        ("transferAcknowledged", TransferAcknowledged(targetGroup: 1, sequence: 2)),
        ("transferReceived", TransferReceived(sourceGroup: 0, sequence: 3)),
        ("groupPassedOver", GroupPassedOver(targetGroup: 1, sequence: 2)),
        ("quarantined", Quarantined(quarantine)),
        ("quarantineLifted", QuarantineLifted(subject: "instance:5")),
        ("layoutChanged", LayoutChanged(placement)),
        ("alarmsChanged", AlarmsChanged(from: AlarmRegistry(), to: alarmBook)),
        ("alarmsChanged-removed", AlarmsChanged(from: alarmBook, to: AlarmRegistry())),
        ("entitySaved", EntitySaved(EntityRecord(EntityID(.group, "g"), title: "t", details: "d"))),
        ("memberAdded", MemberAdded(MemberRecord(EntityID(.client, "c"), of: EntityID(.tenant, "t")))),
        ("authorizationSaved", AuthorizationSaved(.init(EntityID(.role, "r"), "USER", "*", ["READ"]))),
        ("tokenIssued", TokenIssued(TokenRecord("i", of: "u", secretHash: [1, 2], at: 3))),
        ("identityRemoved", IdentityRemoved(key)), ("auditEntryAdded", AuditEntryAdded(.blank)),
        ("auditEntryDropped", AuditEntryDropped(key)),
        ("featureLevelRaised", FeatureLevelRaised(level: FeatureLevel(2))),
        ("definitionDeleted", DefinitionDeleted(key: key, time: 5)),
        ("instanceSuspended", InstanceSuspended(key: key, time: 4)), ("instanceResumed", InstanceResumed(key: key)),
        ("inputHeld", InputHeld(heldInput)),
        ("inputHeld-empty", InputHeld(HeldInputRecord(key: key))), ("heldInputTaken", HeldInputTaken(key)),
        ("jobHeld", JobHeld(key: key)),
        ("jobReleased", JobReleased(key: key)),
        ("instanceMigrated", InstanceMigrated(key: key, definitionKey: other, time: 4)),
        ("elementMigrated", ElementMigrated(key: key, elementID: text, name: "n")),
        ("compensationMigrated", CompensationMigrated(CompensationRecord(key: key, scopeKey: other, elementID: "e"))),
        ("elementMigrated-empty", ElementMigrated(key: key, elementID: "e")),
        (
            "flowsMigrated",
            FlowsMigrated(scope: key, flows: [.init(gateway: 1, flow: 2, newGateway: 3, newFlow: .max), .init()])
        ),
    ]

    static let file = FileVersionRecord(key: key, resourceID: text, name: "a", version: 2, versionTag: "v")
    private static let suspension = SuspensionRecord(processInstanceKey: key, requestedKey: other, signalsLeft: 3)

    private static let instructions: [(name: String, event: any EventKind)] = [
        ("eventPartKept", EventPartKept(EventPartRecord(key: key, elementID: text, variables: variables))),
        ("eventPartRemoved", EventPartRemoved(key)), ("fileVersionAdded", FileVersionAdded(file)),
        ("instructionsGiven", InstructionsGiven(RuntimeInstructionRecord(definitionKey: key, elementIDs: [text]))),
        ("instructionsRemoved", InstructionsRemoved(key)), ("suspensionNoted", SuspensionNoted(suspension)),
        ("suspensionChanged", SuspensionChanged(suspension)), ("suspensionRemoved", SuspensionRemoved(key)),
        ("signalKept", SignalKept(signal)), ("businessIDAssigned", BusinessIDAssigned(key: key, businessID: text)),
        ("variableSet", SettingChanged(settings[0])), ("listenerRemoved", SettingChanged(settings[1], isRemoved: true)),
        ("optionsSet", SettingChanged(settings[2])),
    ]

    static let batchItem = BatchItem(key, processInstanceKey: other, rootInstanceKey: key)

    private static let batches: [(name: String, event: any EventKind)] = [
        (
            "batchOperationCreated",
            BatchOperationCreated(
                BatchOperationRecord(
                    key: key,
                    kind: .migrate,
                    state: .canceled,
                    startedAt: 3,
                    endedAt: 4,
                    actorID: "ada",
                    itemCount: 5,
                    failedCount: 6,
                    completedCount: 7,
                    keptUntil: 8
                )
            )
        ),
        ("batchOperationCreated-empty", BatchOperationCreated(BatchOperationRecord())),
        (
            "batchItemsAdded",
            BatchItemsAdded(operationKey: key, firstKey: other, items: [batchItem, .blank], keptUntil: 9)
        ),
        ("batchOperationChanged", BatchOperationChanged(key: key, state: .suspended, time: 4, keptUntil: 5)),
        ("batchItemEnded", BatchItemEnded(key: key, operationKey: other, time: 4, errorMessage: text)),
        ("batchItemsDropped", BatchItemsDropped(operationKey: key, count: 500, removesRows: true)),
        ("batchOperationRemoved", BatchOperationRemoved(key)),
        (
            "batchPlanned",
            BatchPlanned(BatchPlanRecord(operationKey: key, definitionKey: other, mappings: [.init("a", to: "b")]))
        ),
        ("batchPlanned-empty", BatchPlanned(BatchPlanRecord(operationKey: key))),
        ("batchPlanRemoved", BatchPlanRemoved(key)),
        ("batchCountsChanged", BatchCountsChanged(key: key, items: -3, completed: 2, failed: 1)),
        (
            "instanceDeleted",
            InstanceDeleted(DeletedInstanceRecord(key: key, processInstanceKey: other, deletedAt: 4))
        ),
        ("deletionsForgotten", DeletionsForgotten(count: 500)),
    ]

    static let alarmChanges: [AlarmChange] = [
        .seen(Finding(kind: "k", source: "s", severity: .warning, summary: "text")),
        .delivered(alarm: "k:s", AlarmDelivery(of: .blank, to: "c", at: 3)), .acknowledge(alarm: "k:s", comment: "a"),
        .silence(SilenceRecord(pattern: "*", startsAt: 1, endsAt: 2, comment: "b")), .gone(alarm: "k:s"),
        .clear(alarm: "k:s"), .unsilence(pattern: "p"), .adopt(.blank),
    ]
    private static let alarmBook = alarmChanges.reduce(into: AlarmRegistry()) { try? $0.apply($1, at: 0) }
}
