/// The tables of the lake (docs/reference/lake-tables.md). Columns are only ever added.
package enum LakeTable: String, CaseIterable, Sendable {
    case instances, elements, jobs, tasks, incidents, variables, decisions, events

    /// The partition: the date of the row's event, in UTC.
    package static let partition = "day"

    package var fields: [ParquetField] { columns.map { ParquetField($0.name, $0.kind) } }

    var columns: [LakeColumn] {
        Self.common + own + [.init("group_id", .int32, .group), .init("sequence", .int64, .sequence)]
    }

    private static let common: [LakeColumn] = [
        .init("process_instance_key", .int64, .instanceKey), .text("process_id", "processDefinitionId"),
        .init("process_version", .int32, .integer("processDefinitionVersion")),
        .key("process_definition_key", "processDefinitionKey"), .init("tenant_id", .text, .tenant),
    ]

    private var own: [LakeColumn] {
        let element: [LakeColumn] = [
            .key("element_instance_key", "elementInstanceKey"), .text("element_id", "elementId"),
        ]
        let (state, time) = (LakeColumn("state", .text, .state), LakeColumn("occurred_at", .timestamp, .time))
        let (actor, isTruncated) = (
            LakeColumn("actor", .text, .actor), LakeColumn("is_truncated", .boolean, .isTruncated)
        )
        func span(from start: StaticString) -> [LakeColumn] {
            [
                state, .init("started_at", .timestamp, .timestamp(start)), .init("ended_at", .timestamp, .time),
                .init("duration_ms", .int64, .age(start)),
            ]
        }
        switch self {
        case .instances:
            return [
                .text("business_id", "businessId"), .key("parent_process_instance_key", "parentProcessInstanceKey"),
            ]
                + span(from: "startedAt") + [.text("started_by", "startedBy")]
        case .elements:
            return element + [
                .text("element_name", "elementName"), .text("element_type", "elementType"),
                .key("scope_key", "scopeKey"),
            ] + span(from: "startedAt")
        case .jobs:
            return element + [.key("job_key", "jobKey"), .text("job_type", "jobType"), .text("worker", "worker")]
                + span(from: "createdAt")
        case .tasks:
            return element + [
                .key("user_task_key", "userTaskKey"), .text("name", "name"), .text("assignee", "assignee"),
                .init("priority", .int32, .integer("priority")),
            ] + span(from: "createdAt") + [.text("completed_by", "completedBy")]
        case .incidents:
            return element + [
                .key("incident_key", "incidentKey"), .key("job_key", "jobKey"), .text("error_type", "errorType"),
                .text("error_message", "errorMessage"), state, time,
            ]
        case .variables:
            return [
                .key("variable_key", "variableKey"), .key("scope_key", "scopeKey"), .text("name", "name"),
                .init("value", .text, .json("value")), isTruncated, .init("is_masked", .boolean, .isMasked), state,
                actor, time,
            ]
        case .decisions:
            return [
                .key("element_instance_key", "elementInstanceKey"),
                .key("decision_evaluation_key", "decisionEvaluationKey"), .text("decision_id", "decisionDefinitionId"),
                .init("decision_version", .int32, .integer("decisionDefinitionVersion")),
                .key("decision_definition_key", "decisionDefinitionKey"), .init("result", .text, .json("result")),
                isTruncated, .text("failure", "evaluationFailure"), state, time,
            ]
        case .events:
            return [
                .init("id", .text, .id), .init("type", .text, .type), .init("source", .text, .source),
                .init("subject", .text, .subject), actor, .init("actor_type", .text, .actorType),
                .init("data", .text, .data), time, .init("extensions", .text, .extensions),
            ]
        }
    }

    /// The types of events that make a row beside the one in `events`, with its state.
    static let rows: [String: (table: LakeTable, state: String)] = [
        "thalweg.instance.completed": (.instances, "COMPLETED"),
        "thalweg.instance.terminated": (.instances, "TERMINATED"),
        "thalweg.element.completed": (.elements, "COMPLETED"), "thalweg.element.terminated": (.elements, "TERMINATED"),
        "thalweg.job.completed": (.jobs, "COMPLETED"), "thalweg.job.canceled": (.jobs, "CANCELED"),
        "thalweg.job.error-thrown": (.jobs, "ERROR_THROWN"),
        "thalweg.task.completed": (.tasks, "COMPLETED"), "thalweg.task.canceled": (.tasks, "CANCELED"),
        "thalweg.incident.created": (.incidents, "CREATED"), "thalweg.incident.resolved": (.incidents, "RESOLVED"),
        "thalweg.variable.created": (.variables, "CREATED"), "thalweg.variable.updated": (.variables, "UPDATED"),
        "thalweg.variable.removed": (.variables, "REMOVED"),
        "thalweg.decision.evaluated": (.decisions, "EVALUATED"), "thalweg.decision.failed": (.decisions, "FAILED"),
    ]
}

/// A column, and where in an event its value is.
struct LakeColumn: Sendable {
    enum Source: Sendable {
        case id, type, source, subject, time, tenant, instanceKey, actor, actorType, data, state, isMasked, isTruncated
        case group, sequence, extensions
        /// Members of the event's data.
        case text(StaticString), integer(StaticString), timestamp(StaticString), json(StaticString)
        /// The milliseconds from a member's time to the event's.
        case age(StaticString)
    }

    let name: String
    let kind: ParquetField.Kind
    let source: Source

    init(_ name: String, _ kind: ParquetField.Kind, _ source: Source) {
        (self.name, self.kind, self.source) = (name, kind, source)
    }

    static func text(_ name: String, _ member: StaticString) -> Self { Self(name, .text, .text(member)) }
    static func key(_ name: String, _ member: StaticString) -> Self { Self(name, .int64, .integer(member)) }
}
