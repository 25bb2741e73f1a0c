import Records

// The permissions that the engine's commands require, in one place so that they can be reviewed.
// docs/reference/permissions.md has the same as a table.

// MARK: Deployments and starts

extension Command.Deploy {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        try access.require(.deploy)
        for processID in retiredIDs { try access.require(.deleteProcess, on: processID) }
    }
}

extension Permission {
    /// For a resource that is no process.
    package static func deletion(of kind: ResourceKind?) -> Permission {
        switch kind {
        case nil, .service?: .deleteResource
        case .decisionRequirements?, .decision?: .deleteDecisions
        case .form?, .embeddedForm?: .deleteForm
        }
    }
}

extension Command.DeleteResource {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        if let file = try state.fileVersion(key), access.belongs(to: file.tenantID) {
            return try access.require(.deletion(of: file.kind), on: file.resourceID)
        }
        try access.require(.deleteProcess, on: access.process(ofDefinition: key, state))
    }
}

extension Command.CreateInstance {
    /// Start instructions skip steps, as a modification does, and runtime instructions cancel the instance.
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        let processID =
            switch definition {
            case .processID(let processID, _): processID
            case .key(let key): try access.process(ofDefinition: key, state)
            }
        try access.require(.createInstance, on: processID)
        if !startElementIDs.isEmpty { try access.require(.modifyInstance, on: processID) }
        if !lastElementIDs.isEmpty { try access.require(.cancelInstance, on: processID) }
    }
}

extension Command.EvaluateConditions {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        let process = try definitionKey.map { try access.process(ofDefinition: $0, state) }
        try access.require(.createInstance, on: process ?? Access.everything)
    }
}

extension Command.PublishMessage {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        try access.require(.publish, on: name)
    }
}

extension Command.CorrelateMessage {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: tenantID)
        if access.allows(.createInstance), access.allows(.updateInstance) { return }
        try access.require(.publish, on: name)
    }
}

extension Command.EvaluateExpression {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.evaluate)
        guard let scope else { return try access.require(tenant: tenantID) }
        try access.require(.readInstance, element: scope, state)
    }
}

extension Command.LiftQuarantine {
    func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(tenant: defaultTenantID)
        try access.require(.updateSystem)
    }
}

extension Command.ChangeSetting {
    /// A setting for all tenants requires membership in the default tenant.
    package func authorize(_ access: Access, in state: any GroupState) throws {
        let verb = action == .create ? "CREATE" : action == .update ? "UPDATE" : "DELETE"
        switch setting {
        case .variable(let variable):
            try access.require(tenant: variable.tenantID ?? defaultTenantID)
            try access.require(.clusterVariable(verb), on: variable.name)
        case .listener(let listener):
            try access.require(tenant: defaultTenantID)
            try access.require(.globalListener(verb), on: listener.listenerID)
        case .limit(let limit):
            try access.require(tenant: limit.tenantID)
            try access.require(.updateSystem)
        case .options, .health:
            try access.require(tenant: defaultTenantID)
            try access.require(.updateSystem)
        }
    }
}

// MARK: Decisions

extension Permission {
    /// Granted by the id of a decision.
    package static let evaluateDecision = Permission("DECISION_DEFINITION", "CREATE_DECISION_INSTANCE")
    package static let readDecision = Permission("DECISION_DEFINITION", "READ_DECISION_DEFINITION")
    package static let readDecisionInstance = Permission("DECISION_DEFINITION", "READ_DECISION_INSTANCE")
    package static let deleteDecisionInstance = Permission("DECISION_DEFINITION", "DELETE_DECISION_INSTANCE")
    /// Granted by the id of a DMN file's definitions.
    package static let readDecisionRequirements = Permission("DECISION_REQUIREMENTS_DEFINITION", "READ")
    package static let deleteDecisions = Permission("RESOURCE", "DELETE_DRD")
    package static let deleteForm = Permission("RESOURCE", "DELETE_FORM")
}

extension Command.EvaluateDecision {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        guard let key else {
            try access.require(tenant: tenantID)
            return try access.require(.evaluateDecision, on: decisionID)
        }
        guard let decision = try state.decision(key), access.belongs(to: decision.tenantID) else {
            throw Rejection.noDecision(key)
        }
        try access.require(.evaluateDecision, on: decision.resourceID)
    }
}

extension Command.DeleteEvaluation {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        guard let root = try state.decisionInstances(ofEvaluation: key).last, access.belongs(to: root.tenantID) else {
            throw Rejection.noEvaluation(key)
        }
        let decisionID = try state.fileVersion(root.rootDefinitionKey)?.resourceID ?? root.decisionID
        try access.require(.deleteDecisionInstance, on: decisionID)
    }
}

// MARK: Instances

extension Command.CancelInstance {
    func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.cancelInstance, instance: key, state)
    }
}

extension Command.ModifyInstance {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.modifyInstance, instance: key, state)
    }
}

extension Command.MigrateInstance {
    func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.updateInstance, instance: key, state)
        try access.require(.updateInstance, on: access.process(ofDefinition: definitionKey, state))
    }
}

extension Command.SuspendInstance {
    func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.suspendInstance, instance: key, state)
    }
}

extension Command.ResumeInstance {
    func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.suspendInstance, instance: key, state)
    }
}

extension Command.AssignBusinessID {
    func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.updateInstance, instance: key, state)
    }
}

extension Command.DeleteInstance {
    /// The group cannot read its history, so an ended instance is authorized by the node that looked it up.
    func authorize(_ access: Access, in state: any GroupState) throws {
        guard try state.processInstance(key) == nil, access.allowsSome(.deleteInstance) else {
            return try access.require(.deleteInstance, instance: key, state)
        }
    }
}

extension Command.SetVariables {
    func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.updateInstance, element: scope, state)
    }
}

extension ConditionalVariables {
    /// The outcome reveals whether a value was guessed.
    func authorize(_ access: Access, in state: any GroupState) throws {
        try change.authorize(access, in: state)
        try access.require(.readInstance, element: change.scope, state)
    }
}

extension Command.ActivateAdHocElements {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.updateInstance, element: key, state)
    }
}

extension Command.AbortRegion {
    func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require(.modifyInstance, element: key, state)
    }
}

extension Command.ResolveIncident {
    func authorize(_ access: Access, in state: any GroupState) throws { try access.require(incident: key, state) }
}

// MARK: Jobs

extension Command.ActivateJobs {
    /// With a grant for only some processes, the jobs of others are left out when it is executed.
    package func authorize(_ access: Access, in state: any GroupState) throws { try authorize(access) }

    /// It needs no state, so the receiving node can check it. `WatchJobs` requires the same.
    func authorize(_ access: Access) throws {
        for tenantID in tenantIDs { try access.require(tenant: tenantID) }
        guard processIDs(for: access) == [] else { return }
        throw access.refusal("the role 'worker:\(type.prefix(100))' or the permission \(Permission.updateInstance)")
    }

    /// The processes whose jobs the caller may activate; nil for all.
    package func processIDs(for access: Access?) -> [String]? {
        guard let access, !access.allows(.work, on: type) else { return nil }
        return access.resources(.updateInstance)
    }
}

extension Command.CompleteJob {
    func authorize(_ access: Access, in state: any GroupState) throws { try access.require(job: key, state) }
}

extension Command.FailJob {
    package func authorize(_ access: Access, in state: any GroupState) throws { try access.require(job: key, state) }
}

extension Command.ThrowJobError {
    package func authorize(_ access: Access, in state: any GroupState) throws { try access.require(job: key, state) }
}

extension Command.JobChange {
    package func authorize(_ access: Access, in state: any GroupState) throws { try access.require(job: key, state) }
}

extension Command.CompleteAdHocJob {
    package func authorize(_ access: Access, in state: any GroupState) throws { try access.require(job: key, state) }
}

extension Command.CompleteTaskListener {
    package func authorize(_ access: Access, in state: any GroupState) throws { try access.require(job: key, state) }
}

// MARK: User tasks

extension Command.AssignUserTask {
    /// Claiming assigns a task to the caller, without taking it from another user.
    func authorize(_ access: Access, in state: any GroupState) throws {
        let isFree = try state.userTask(key).map { $0.assignee == nil || access.isAssignee(of: $0) } ?? true
        let isClaim = access.isNamed(assignee) && (!allowOverride || isFree)
        try access.require(isClaim ? "CLAIM" : "UPDATE", task: key, state)
    }
}

extension Command.UnassignUserTask {
    /// Unassigning one's own task needs only the permission to claim it.
    func authorize(_ access: Access, in state: any GroupState) throws {
        let isOwn = try state.userTask(key).map(access.isAssignee(of:)) ?? false
        try access.require(isOwn ? "CLAIM" : "UPDATE", task: key, state)
    }
}

extension Command.UserTaskChange {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require("UPDATE", task: key, state)
    }
}

extension Command.CompleteUserTask {
    func authorize(_ access: Access, in state: any GroupState) throws {
        try access.require("COMPLETE", task: key, state)
    }
}

// MARK: Batch operations

extension BatchOperationKind {
    /// The permission required for each item.
    package var itemPermission: Permission {
        switch self {
        case .cancel: .cancelInstance
        case .resolveIncident, .migrate: .updateInstance
        case .modify: .modifyInstance
        case .delete: .deleteInstance
        case .suspend, .resume: .suspendInstance
        }
    }

    /// - Throws: a rejection, unless an operation of this kind may be created.
    package func authorize(_ access: Access) throws {
        guard !access.allows(.createBatch) else { return }
        try access.require(Permission("BATCH", "CREATE_BATCH_OPERATION_" + (self == .resume ? .suspend : self).word))
    }
}

extension Command.CreateBatchOperation {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        try kind.authorize(access)
        try authorizeTarget(access, state)
    }

    fileprivate func authorizeTarget(_ access: Access, _ state: any GroupState) throws {
        guard let definitionKey else { return }
        try access.require(.updateInstance, on: access.process(ofDefinition: definitionKey, state))
    }
}

extension Command.AddBatchItems {
    /// The node that has searched for the items has left out those that the requester may not change.
    package func authorize(_ access: Access, in state: any GroupState) throws {
        guard try state.batchOperation(key)?.actorID == access.subject else {
            throw access.unknown("a batch operation", key)
        }
    }
}

extension Command.ControlBatchOperation {
    /// An operation may span tenants, so where tenants are isolated, only its creator may control it.
    func authorize(_ access: Access, in state: any GroupState) throws {
        guard let operation = try state.batchOperation(key),
            access.was(operation.actorID, at: operation.startedAt) || !access.isConfined
        else { throw access.unknown("a batch operation", key) }
        if operation.state == .created, operation.actorID == access.subject { return }
        try access.require(.updateBatch)
    }
}

extension Command.RehearseChange {
    package func authorize(_ access: Access, in state: any GroupState) throws {
        guard operation.kind != .resolveIncident else { return try access.require(incident: key, state) }
        if operation.kind == .delete { return try Command.DeleteInstance(key: key).authorize(access, in: state) }
        try access.require(operation.kind.itemPermission, instance: key, state)
        try operation.authorizeTarget(access, state)
    }
}
