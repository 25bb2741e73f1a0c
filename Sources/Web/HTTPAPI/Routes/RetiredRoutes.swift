import Basics

/// The `/v1` APIs of Operate and Tasklist, which Camunda has deprecated. A request learns what replaces its operation.
enum RetiredRoutes {
    /// By method and path below `/v1`. The first match counts.
    private static let replacements: KeyValuePairs<String, String> = [
        "POST process-definitions/search": "POST /v2/process-definitions/search",
        "GET process-definitions/{key}": "GET /v2/process-definitions/{processDefinitionKey}",
        "GET process-definitions/{key}/xml": "GET /v2/process-definitions/{processDefinitionKey}/xml",
        "POST process-instances/search": "POST /v2/process-instances/search",
        "GET process-instances/{key}": "GET /v2/process-instances/{processInstanceKey}",
        "DELETE process-instances/{key}": "POST /v2/process-instances/{processInstanceKey}/deletion",
        "GET process-instances/{key}/statistics":
            "GET /v2/process-instances/{processInstanceKey}/statistics/element-instances",
        "GET process-instances/{key}/sequence-flows": "GET /v2/process-instances/{processInstanceKey}/sequence-flows",
        "POST flownode-instances/search": "POST /v2/element-instances/search",
        "GET flownode-instances/{key}": "GET /v2/element-instances/{elementInstanceKey}",
        "POST incidents/search": "POST /v2/incidents/search",
        "GET incidents/{key}": "GET /v2/incidents/{incidentKey}",
        "POST variables/search": "POST /v2/variables/search",
        "GET variables/{key}": "GET /v2/variables/{variableKey}",
        "POST decision-definitions/search": "POST /v2/decision-definitions/search",
        "GET decision-definitions/{key}": "GET /v2/decision-definitions/{decisionDefinitionKey}",
        "POST decision-instances/search": "POST /v2/decision-instances/search",
        "GET decision-instances/{id}": "GET /v2/decision-instances/{decisionEvaluationInstanceKey}",
        "POST drd/search": "POST /v2/decision-requirements/search",
        "GET drd/{key}": "GET /v2/decision-requirements/{decisionRequirementsKey}",
        "GET drd/{key}/xml": "GET /v2/decision-requirements/{decisionRequirementsKey}/xml",
        "POST tasks/search": "POST /v2/user-tasks/search",
        "GET tasks/{id}": "GET /v2/user-tasks/{userTaskKey}",
        "PATCH tasks/{id}/assign": "POST /v2/user-tasks/{userTaskKey}/assignment",
        "PATCH tasks/{id}/unassign": "DELETE /v2/user-tasks/{userTaskKey}/assignee",
        "PATCH tasks/{id}/complete": "POST /v2/user-tasks/{userTaskKey}/completion",
        "POST tasks/{id}/variables/search": "POST /v2/user-tasks/{userTaskKey}/variables/search",
        "POST tasks/{id}/variables": "PUT /v2/element-instances/{elementInstanceKey}/variables",
        "GET forms/{id}": "GET /v2/user-tasks/{userTaskKey}/form",
    ]

    /// Nil for a path outside of these APIs. The status is not 404, which their clients take for a missing entity.
    static func problem(_ method: RequestMethod, _ path: Substring) -> Problem? {
        guard path.hasPrefix("/v1/") else { return nil }
        let asked = [method.rawValue[...]] + path.split(separator: "/").dropFirst()
        let found = replacements.first { operation, _ in
            operation.split { " /".contains($0) }.elementsEqual(asked) { $0.first == "{" || $0 == $1 }
        }
        let advice = found.map { "Use \($0.value)" } ?? "Use an operation that /v2/openapi.json lists"
        let detail = "The /v1 APIs of Operate and Tasklist are not supported. \(advice)"
        return Problem(status: 501, title: "NOT_IMPLEMENTED", detail: detail)
    }
}
