import ProcessEngine

/// Deployments, process instances, and operations on many of them.
extension RouteManual {
    private static let definition = "process-definitions/{processDefinitionKey}"
    private static let instance = "process-instances/{processInstanceKey}"
    private static let element = "element-instances/{elementInstanceKey}"

    /// What every change may carry.
    static let reference: Shape = ["operationReference?": .integer(from: 1)]
    private static let operation = Shape.named(
        "BatchOperationCreated",
        ["batchOperationKey": .key, "batchOperationType": .text]
    )
    private static let statistics: Shape = [
        "items": [["elementId": .text, "active canceled incidents completed": .integer]]
    ]
    private static let mappings: Shape = [["sourceElementId targetElementId": .name]]
    private static let plan: Shape = ["targetProcessDefinitionKey": .key, "mappingInstructions": mappings]

    // MARK: Resources

    private static let deployed: Shape = [
        "processDefinition": .anyOf([
            [
                "processDefinitionId resourceName tenantId": .text, "processDefinitionVersion": .integer,
                "processDefinitionKey": .key,
            ], .null,
        ]),
        "resource": .anyOf([
            ["resourceId resourceName tenantId": .text, "version": .integer, "resourceKey": .key], .null,
        ]),
        "decisionDefinition decisionRequirements form": .null,
    ]

    static let resources: [String: RouteManual] = [
        "POST deployments": .init(
            "Deploy models and other files together",
            takes: ["resources": [.file], "tenantId?": .tenant],
            gives: ["deploymentKey": .key, "tenantId": .text, "deployments": [deployed]]
        ),
        "GET \(definition)/xml": .init("Get the model of a process definition", answers: [.other("text/xml"), .done]),
        "GET \(definition)/form": .init("Get the start form: there is none, because forms cannot be deployed"),
        "POST \(definition)/statistics/element-instances": .init(
            "Count how often each element was reached in the instances that a filter names",
            takes: .search(.of(.processInstance)),
            gives: statistics
        ),
        "GET resources/{resourceKey}/content": .init("Get a deployed RPA script", gives: .anything),
        "GET resources/{resourceKey}/content/binary": .init(
            "Get a deployed file",
            answers: [.other("application/octet-stream")]
        ),
        "POST resources/{resourceKey}/deletion": .init(
            "Delete a file, or a process definition that has no running instances",
            takes: reference.and(["deleteHistory?": .boolean]),
            gives: ["resourceKey": .key, "batchOperation": operation.orNull]
        ),
    ]

    // MARK: Instances

    private static let creation: Shape = [
        "processDefinitionId? businessId?": .name, "processDefinitionVersion?": .integer(in: -1...Int64(Int32.max)),
        "processDefinitionKey?": .key, "variables?": .variables, "tenantId?": .tenant,
        "startInstructions?": [["elementId": .name]],
        "runtimeInstructions?": [["type?": .words(["TERMINATE_PROCESS_INSTANCE"]), "afterElementId": .name]],
        "awaitCompletion?": .boolean, "fetchVariables?": [.text], "requestTimeout?": .integer(from: 0), "tags?": [.tag],
    ]

    private static let scopedVariables: Shape = [["variables": .variables, "scopeId?": .text]]

    private static let modification: Shape = [
        "activateInstructions?": [
            ["elementId": .name, "variableInstructions?": scopedVariables, "ancestorElementInstanceKey?": .key]
        ],
        "moveInstructions?": [
            [
                "sourceElementInstruction": [
                    "sourceType?": .text, "sourceElementId?": .name, "sourceElementInstanceKey?": .key,
                ],
                "targetElementId": .name, "variableInstructions?": scopedVariables,
                "ancestorScopeInstruction?": [
                    "ancestorScopeType": .words(["direct", "inferred", "sourceParent"]),
                    "ancestorElementInstanceKey?": .key,
                ],
            ]
        ],
        "terminateInstructions?": [["elementInstanceKey?": .key, "elementId?": .name]],
    ]

    /// With `?dryRun=true`.
    private static let forecast = Success.json([
        "dryRun endsProcessInstance": .boolean, "activated terminated": [.text], "migrated": mappings,
        "incidents": [["elementId errorMessage": .text]],
    ])

    private static let waitStates = Shape.words(["JOB", "USER_TASK", "MESSAGE", "SIGNAL", "TIMER", "CONDITION"])

    static let adHocElements: Shape = [["elementId": .name, "variables?": .variables]]

    static let instances: [String: RouteManual] = [
        "POST process-instances": .init(
            "Start an instance, by either the id or the key of its definition",
            takes: creation.and(reference),
            gives: [
                "processDefinitionId tenantId": .text, "processDefinitionVersion": .integer, "variables": .variables,
                "processDefinitionKey processInstanceKey": .key, "tags": [.text], "businessId": .text.orNull,
            ]
        ),
        "POST \(instance)/cancellation": .init("Cancel an instance", takes: reference),
        "POST \(instance)/suspension": .init("Suspend an instance", takes: reference),
        "POST \(instance)/resumption": .init("Resume an instance", takes: reference),
        "POST \(instance)/deletion": .init("Delete an instance that has ended", takes: reference),
        "POST \(instance)/business-id-assignment": .init(
            "Give an instance a business id",
            takes: ["businessId": .name]
        ),
        "POST \(instance)/modification": .init(
            "Activate, move and terminate elements of an instance",
            takes: modification.and(reference),
            answers: [.done, forecast]
        ),
        "POST \(instance)/migration": .init(
            "Move an instance to another definition",
            takes: plan.and(reference),
            answers: [.done, forecast]
        ),
        "POST \(instance)/incident-resolution": .init("Resolve all incidents of an instance", gives: operation),
        "POST \(instance)/incidents/search": .search(
            .incident,
            "Search incidents of an instance and of what it called"
        ),
        "GET \(instance)/sequence-flows": .init(
            "List the flows that an instance has taken",
            gives: [
                "items": [
                    [
                        "sequenceFlowId elementId processDefinitionId tenantId": .text,
                        "processInstanceKey rootProcessInstanceKey processDefinitionKey": .key,
                    ]
                ]
            ]
        ),
        "GET \(instance)/call-hierarchy": .init(
            "List the callers of an instance, the root first and itself last",
            gives: [["processInstanceKey processDefinitionKey": .key, "processDefinitionName": .text]]
        ),
        "GET \(instance)/statistics/element-instances": .init(
            "Count how often each element was reached in an instance",
            gives: statistics
        ),
        "GET \(instance)/statistics/wait-states": .init(
            "Count the elements of an instance that wait",
            gives: ["items": [["elementId": .text, "waitingCount": .integer]]]
        ),
        "PUT \(element)/variables": .init(
            "Set variables of an element or process instance",
            takes: reference.and(["variables": .variables, "local?": .boolean])
        ),
        "POST \(element)/incidents/search": .search(.incident, "Search incidents inside an element instance"),
        "POST element-instances/ad-hoc-activities/{adHocSubProcessInstanceKey}/activation": .init(
            "Activate elements of an ad-hoc sub-process",
            takes: ["elements": adHocElements, "cancelRemainingInstances?": .boolean]
        ),
        "POST element-instances/wait-states/search": .init(
            "Search what element instances wait for",
            takes: .search(
                .waitState,
                filter: Shape.filter(.waitState).and([
                    "waitStateType?": .anyOf([
                        waitStates, ["$eq? $neq?": waitStates, "$in? $notIn?": [waitStates], "$exists?": .boolean],
                    ])
                ])
            ),
            gives: .page(of: [
                "rootProcessInstanceKey processInstanceKey elementInstanceKey": .key,
                "elementId elementType bpmnProcessId tenantId": .text,
                "details": Shape([("waitStateType", waitStates)]).open,
            ])
        ),
        "POST incidents/{incidentKey}/resolution": .init("Resolve an incident", takes: reference),
    ]

    // MARK: Batch operations

    private static func batch(_ verb: String, _ more: Shape = [:]) -> RouteManual {
        let filter = Shape.named("ProcessInstanceFilter", .filter(.of(.processInstance)))
        let forecast: Shape = [
            "dryRun hasMoreTotalItems": .boolean, "batchOperationType": .text,
            "operationsTotalCount triedCount": .integer,
            "failures": [["itemKey processInstanceKey": .key, "errorMessage": .text]],
        ]
        return RouteManual(
            "\(verb) all instances that a filter names",
            takes: reference.and(["filter": filter]).and(more),
            gives: .anyOf([operation, .named("BatchOperationForecast", forecast)])
        )
    }

    static let batches: [String: RouteManual] = [
        "POST process-instances/cancellation": batch("Cancel"),
        "POST process-instances/suspension": batch("Suspend"),
        "POST process-instances/resumption": batch("Resume"),
        "POST process-instances/deletion": batch("Delete"),
        "POST process-instances/incident-resolution": batch("Resolve the incidents of"),
        "POST process-instances/migration": batch("Migrate", ["migrationPlan": plan]),
        "POST process-instances/modification": batch("Modify", ["moveInstructions": mappings]),
        "POST batch-operations/{batchOperationKey}/suspension": .init("Suspend a batch operation"),
        "POST batch-operations/{batchOperationKey}/resumption": .init("Resume a batch operation"),
        "POST batch-operations/{batchOperationKey}/cancellation": .init("Cancel a batch operation"),
    ]
}
