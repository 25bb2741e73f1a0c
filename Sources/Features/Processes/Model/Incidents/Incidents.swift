/// Raises incidents.
struct Incidents: EnginePart, EmitsEvents, QueuesSteps, UsesTransaction, UsesServiceNodes, UsesSensitiveValues {
    let core: Core<Self>

    /// Raises an incident for a failure. The element keeps its state.
    @discardableResult
    func raise(_ failure: StepFailure, at record: ElementInstanceRecord, job: JobRecord?) throws -> Key {
        let key = newKey()
        let owner = try instance(record.processInstanceKey).record
        let message = try sensitiveValues.masked(failure.message, at: record)
        try emit(
            IncidentCreated(
                IncidentRecord(
                    key: key,
                    type: failure.type,
                    message: String(message.prefix(4_096)),
                    isResolved: false,
                    createdAt: now,
                    elementID: record.elementID,
                    elementInstanceKey: record.key,
                    processInstanceKey: record.processInstanceKey,
                    jobKey: job?.key,
                    tenantID: owner.tenantID
                )
            )
        )
        try environment.observer?.incidentRaised(under: owner.rootInstanceKey, in: transaction)
        // Nobody repairs a dry run, and its incident must not wait for an operator.
        if try instance(owner.key).process.definition.isDryRun { enqueue(.terminate(owner.key)) }
        if owner.parentInstanceKey != nil {
            try serviceNodes.failOver(afterIncidentAt: record, message: message)
        }
        return key
    }
}
