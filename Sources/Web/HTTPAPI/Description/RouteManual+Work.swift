import ProcessEngine

/// Jobs, user tasks, messages and signals; and what holds for all processes.
extension RouteManual {
    private static let task = "user-tasks/{userTaskKey}"

    private static let activatedJob: Shape = [
        "jobKey processInstanceKey rootProcessInstanceKey processDefinitionKey elementInstanceKey": .key,
        "type kind listenerEventType processDefinitionId elementId worker tenantId physicalTenantId": .text,
        "processDefinitionVersion retries deadline priority": .integer, "customHeaders variables": .variables,
        "tags": [.text], "businessId jobLeaseToken": .text.orNull,
        "userTask": .anyOf([
            [
                "userTaskKey": .key, "action": .text, "assignee": .text.orNull, "priority": .integer, "formKey": .null,
                "candidateUsers candidateGroups changedAttributes": [.text], "dueDate followUpDate": .date.orNull,
            ], .null,
        ]),
    ]

    private static let taskChange: Shape = [
        "dueDate? followUpDate?": .anyOf([.date, .words([""])]), "candidateUsers? candidateGroups?": [.text],
        "priority?": .integer(in: 0...100),
    ]

    private static let jobResult: Shape = [
        "type?": .words(["userTask", "adHocSubProcess"]), "deniedReason?": .text,
        "denied? isCompletionConditionFulfilled? isCancelRemainingInstances?": .boolean,
        "corrections?": taskChange.and(["assignee?": .text]).open, "activateElements?": adHocElements,
    ]

    private static let lease: Shape = ["variables?": .variables, "jobLeaseToken?": .name]
    private static let payload: Shape = ["variables?": .variables, "tenantId?": .tenant]

    static let work: [String: RouteManual] = [
        "POST jobs/activation": .init(
            "Take jobs of a type; waits for some unless requestTimeout is negative",
            takes: [
                "type": .name, "worker?": .text, "timeout": .integer(from: 1),
                "maxJobsToActivate": .integer(in: 1...Int64(Int32.max)), "fetchVariable?": [.text],
                "requestTimeout?": .integer, "tenantIds?": [.tenant],
                "tenantFilter?": .words(["PROVIDED", "ASSIGNED"]),
                "withLease?": .boolean,
            ],
            gives: ["jobs": [.named("ActivatedJob", activatedJob)]]
        ),
        "PATCH jobs/{jobKey}": .init(
            "Change the retries, timeout or priority of a job",
            takes: reference.and([
                "changeset": ["retries? priority?": .int32, "timeout?": .integer(from: 0)], "jobLeaseToken?": .name,
            ])
        ),
        "POST jobs/{jobKey}/completion": .init("Complete a job", takes: lease.and(["result?": jobResult.open])),
        "POST jobs/{jobKey}/failure": .init(
            "Say that a job has failed; without retries that is an incident",
            takes: lease.and([
                "retries?": .integer(in: 0...Int64(Int32.max)), "errorMessage?": .text,
                "retryBackOff?": .integer(from: 0),
            ])
        ),
        "POST jobs/{jobKey}/error": .init(
            "Throw a BPMN error from a job",
            takes: lease.and(["errorCode": .name, "errorMessage?": .text])
        ),
        "PATCH \(task)": .init("Change a user task", takes: ["changeset?": taskChange.open, "action?": .text]),
        "POST \(task)/assignment": .init(
            "Assign a user task",
            takes: ["assignee": .name, "allowOverride?": .boolean, "action?": .text]
        ),
        "DELETE \(task)/assignee": .init("Unassign a user task"),
        "POST \(task)/completion": .init("Complete a user task", takes: ["variables?": .variables, "action?": .text]),
        "GET \(task)/form": .init("Get the form of a user task: there is none, because forms cannot be deployed"),
        "POST \(task)/variables/search": .search(
            .variable,
            "Search variables in all scopes around a user task",
            schema: .userTaskVariable
        ),
        "POST \(task)/effective-variables/search": .search(
            .variable,
            "Search the variables that a user task sees",
            schema: .userTaskVariable
        ),
        "POST messages/publication": .init(
            "Publish a message, which may wait for an instance",
            takes: payload.and(["name": .name, "correlationKey? messageId?": .text, "timeToLive?": .integer(from: 0)]),
            gives: ["tenantId": .text, "messageKey": .key]
        ),
        "POST messages/correlation": .init(
            "Hand a message to an instance that waits for it now",
            takes: payload.and(["name": .name, "correlationKey?": .text]),
            gives: ["tenantId": .text, "messageKey processInstanceKey": .key]
        ),
        "POST signals/broadcast": .init(
            "Broadcast a signal",
            takes: payload.and(["signalName": .name]),
            gives: ["tenantId": .text, "signalKey": .key]
        ),
        "POST conditionals/evaluation": .init(
            "Start the processes whose start conditions hold",
            takes: payload.and(["processDefinitionKey?": .key]),
            gives: [
                "conditionalEvaluationKey": .key, "tenantId": .text,
                "processInstances": [["processDefinitionKey processInstanceKey": .key]],
            ]
        ),
        "POST expression/evaluation": .init(
            "Try a FEEL expression",
            takes: payload.and(["expression": .name, "scopeKey?": .key]),
            gives: [
                "expression": .text, "result": .anything, "warnings": [["message": .text]],
                "referencedSecrets": [.anything],
            ]
        ),
    ]

    // MARK: Settings

    private static let settingName = Shape.matching("^[a-zA-Z0-9_~@.+-]{1,256}$")

    private static let listener: Shape = [
        "type": .name, "eventTypes": [.words(GlobalListenerRecord.eventNames)],
        "retries?": .integer(in: 1...Int64(Int32.max)), "afterNonGlobal?": .boolean, "priority?": .integer(in: 0...100),
    ]

    private static func variables(at path: String, of owner: String) -> [String: RouteManual] {
        let (content, item): (Shape, Shape) = (["value": .anything, "metadata?": .variables], .item(.clusterVariable))
        let creation = content.and(["name": settingName, "kind?": .words(["JSON"])])
        return [
            "POST \(path)": .init("Create a variable of \(owner)", takes: creation, gives: item),
            "GET \(path)/{name}": .init("Get a variable of \(owner)", gives: item),
            "PUT \(path)/{name}": .init("Change a variable of \(owner)", takes: content, gives: item),
            "DELETE \(path)/{name}": .init("Delete a variable of \(owner)"),
        ]
    }

    private static let otherSettings: [String: RouteManual] = [
        "POST global-task-listeners": .init(
            "Create a listener for all user tasks",
            takes: listener.and(["id": settingName]),
            gives: .item(.globalListener),
            status: 201
        ),
        "GET global-task-listeners/{id}": .init("Get a global task listener", gives: .item(.globalListener)),
        "PUT global-task-listeners/{id}": .init(
            "Change a global task listener",
            takes: listener,
            gives: .item(.globalListener)
        ),
        "DELETE global-task-listeners/{id}": .init("Delete a global task listener"),
        "GET ~/engine-options": .init("Get the engine's options", gives: ["uniqueBusinessIds": .boolean]),
        "PUT ~/engine-options": .init("Set the engine's options", takes: ["uniqueBusinessIds?": .boolean]),
    ]

    static let settings =
        otherSettings
        .merging(variables(at: "cluster-variables/global", of: "the cluster")) { $1 }
        .merging(variables(at: "cluster-variables/tenants/{tenantId}", of: "a tenant")) { $1 }
}
