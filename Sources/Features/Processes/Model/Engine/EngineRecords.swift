package import Records

/// The engine's tables. A new one is a record, declared in a file of its own, and its line here.
package enum EngineRecords {
    package static let all: [any Record.Type] = [
        DefinitionRecord.self, ResourceRecord.self, StartSubscriptionRecord.self, ProcessInstanceRecord.self,
        ElementInstanceRecord.self, TakenFlowRecord.self, VariableRecord.self, JobRecord.self, UserTaskRecord.self,
        UserTaskChangeRecord.self, EventPartRecord.self, FileVersionRecord.self, RuntimeInstructionRecord.self,
        SuspensionRecord.self, RegionRecord.self, RegionVariableRecord.self, VariableLockRecord.self,
        TimerRecord.self, SubscriptionRecord.self, MessageRecord.self, IncidentRecord.self, ContinuationRecord.self,
        OutboxRecord.self, GroupLinkRecord.self, SignalRecord.self,
        SignalSubscriptionRecord.self, ProcessLayoutRecord.self, ConditionSubscriptionRecord.self,
        ConditionScopeRecord.self, VariableChangesRecord.self, ComplexGatewayRecord.self,
        LoopRecord.self, LoopItemsRecord.self, LoopInstanceRecord.self, CompensationRecord.self, HeldInputRecord.self,
        AuthorizationDecisionRecord.self, BatchAuthorRecord.self, ReentryRecord.self, RuleMigrationRecord.self,
        BatchOperationRecord.self, BatchItemRecord.self, DeletedInstanceRecord.self,
        BatchPlanRecord.self, CorrelatedSubscriptionRecord.self, GroupPlacementRecord.self,
        RemoteSubscriptionRecord.self, MessageDeliveryRecord.self, ClusterLayoutRecord.self,
        ClusterVariableRecord.self, GlobalListenerRecord.self, EngineOptionsRecord.self,
        SlotTableRecord.self, SlotMoveRecord.self, SlotLockRecord.self, WatchedNameRecord.self, TypeArrivalRecord.self,
        DecisionInstanceRecord.self, LeaseSecretRecord.self, UndoRecord.self, UndoValueRecord.self,
        ProviderHealthRecord.self, FailedExpressionRecord.self, MessageLookupRecord.self, PostponedInputRecord.self,
        DeferredReplyRecord.self, MissedMessageRecord.self, PollReceiptRecord.self, RetiredDefinitionRecord.self,
        HeldReportRecord.self, DataSubjectRecord.self,
    ]

    /// The searchable views of these records.
    package static let views: [View] = [
        .processDefinition, .processInstance, .elementInstance, .job, .incident, .variable, .userTask,
        .signalSubscription, .messageSubscription, .correlatedSubscription, .conditionSubscription, .processLayout,
        .region, .variableLock, .messageLookup, .retiredDefinition,
        .authorizationDecision, .ruleMigration,
        .batchOperation, .batchItem, .timer, .file, .fileContent, .clusterVariable, .globalListener, .engineOptions,
        .resourceVersion, .decisionRequirements, .decisionDefinition, .decisionInstance, .failedExpression,
        .definitionOrigin, .bufferedMessage, .dataSubject,
    ]
}
