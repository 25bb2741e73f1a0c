import Alarms
import BPMNModel
import Basics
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
    static let rejection = Rejection(.invalidState, "Expected a, but got b")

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

    static let heldInput = HeldInputRecord(
        key: key,
        processInstanceKey: other,
        steps: [.activate(key)],
        timers: [timer]
    )

    static let placement = ClusterLayoutRecord(version: 7, counts: GroupCounts(founded: 3), content: [1, 2])

    static let layout = ProcessLayoutRecord(definitionKey: key, elementIDs: ["p", text], flowIDs: ["f"])
    static let signal = SignalRecord(
        key: key,
        name: text,
        variables: variables,
        tenantID: "t",
        instanceKey: other,
        reached: key,
        originKey: other
    )
    static let signalSubscription = SignalSubscriptionRecord(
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

    static let userTaskChange: UserTaskChangeRecord = {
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

    static let conditionSubscription = ConditionSubscriptionRecord(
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

    static let correlatedSubscription = CorrelatedSubscriptionRecord(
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

    static let complexGateway = ComplexGatewayRecord(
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
}
