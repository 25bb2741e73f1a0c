import Alarms
import Basics
import Connectors
import Identity
import Objects
import Plugins
import Records
import Schedules
import StateMachine
import Subscriptions

@testable import Authoring
@testable import Inbox
@testable import ProcessEngine
@testable import Runners
@testable import StateStore
@testable import TraceExport

/// What is deployed, and what only a few instances of it have.
private func fillForModels(_ state: SQLiteState) throws {
    try state.insert(Sample.definition(1))
    try state.insert(ResourceRecord(key: Sample.key(3), name: "order.bpmn", content: [0, 1, 255]))
    try state.insert(Sample.startSubscription(4))
    try state.insert(FileVersionRecord(key: Sample.key(3), resourceID: "robot", version: 1))
    try state.insert(ClusterVariableRecord(name: "host", value: Array("1".utf8), metadata: Array("{}".utf8)))
    try state.insert(GlobalListenerRecord(listenerID: "audit", jobType: "audit", eventTypes: ["all"]))
    try state.insert(EngineOptionsRecord(hasUniqueBusinessIDs: true))
    try state.insert(EventPartRecord(key: Sample.key(130), elementInstanceKey: Sample.key(101), elementID: "both"))
    try state.insert(RuntimeInstructionRecord(processInstanceKey: Sample.key(100), elementIDs: ["pay"]))
    try state.insert(SuspensionRecord(processInstanceKey: Sample.key(100), requestedKey: Sample.key(100)))
}

/// One or more rows in each replicated table.
func fillEverything(_ state: SQLiteState) throws {
    try fillFirstLevel(state)
    var decision = DecisionInstanceRecord.blank
    decision.key = Sample.key(120)
    decision.processInstanceKey = Sample.key(100)
    try state.insert(decision)
    var binding = ServiceBindingRecord.blank
    (binding.key, binding.processInstanceKey) = (Sample.key(121), Sample.key(100))
    try state.insert(binding)
    try state.insert(RegionRecord(key: Sample.key(101), processInstanceKey: Sample.key(100)))
    try state.insert(RegionVariableRecord(key: Sample.key(240), elementInstanceKey: Sample.key(101)))
    try state.insert(VariableLockRecord(key: Sample.key(241), processInstanceKey: Sample.key(100)))
    try state.insert(UndoRecord(key: Sample.key(101), rootInstanceKey: Sample.key(100)))
    try state.insert(UndoValueRecord(key: Sample.key(242), elementInstanceKey: Sample.key(101), value: Array("1".utf8)))
    try state.insert(NodeOverrideRecord(key: Sample.key(243), processInstanceKey: Sample.key(100)))
    try state.insert(ProviderHealthRecord.blank)
    try state.insert(FailedExpressionRecord(key: Sample.key(244), processInstanceKey: Sample.key(100)))
    try state.insert(DataSubjectRecord(key: Sample.key(245), processInstanceKey: Sample.key(100)))
    try state.insert(TypeArrivalRecord.blank)
    try state.insert(MessageLookupRecord.blank)
    try state.insert(PostponedInputRecord.blank)
    try state.insert(DeferredReplyRecord.blank)
    try state.insert(MissedMessageRecord.blank)
    try state.insert(PollReceiptRecord.blank)
    try state.insert(RetiredDefinitionRecord.blank)
    try state.insert(AuthorizationDecisionRecord(key: Sample.key(121), processInstanceKey: Sample.key(100)))
    try state.insert(BatchAuthorRecord(operationKey: Sample.key(116)))
    try state.insert(ReentryRecord(elementInstanceKey: Sample.key(101), scopeKey: Sample.key(100)))
    try state.insert(RuleMigrationRecord(operationKey: Sample.key(116)))
    try state.insert(ObjectStoreRecord.blank)
    try state.insert(RunnerRecord.blank)
    try state.insert(ProfileRecord.blank)
    try state.insert(FolderBinding.blank)
    try state.insert(WatchRecord.blank)
    try state.insert(WatchCursorRecord.blank)
    try state.insert(RemoteRunRecord.blank)
    try state.insert(ExpectationRecord.blank)
    try state.insert(TriggerLetterRecord.blank)
    try state.insert(TenantRoomRecord.blank)
    try state.insert(ObjectEntryRecord.blank)
    try state.insert(ObjectLockRecord.blank)
    try state.insert(ArrivalRecord.blank)
    try state.insert(ChangeRecord(key: Sample.key(242), processInstanceKey: Sample.key(100)))
    try state.insert(TaskNoteRecord(id: Sample.key(243), elementInstanceKey: Sample.key(101)))
    try state.insert(TaskResultRecord(id: Sample.key(245), processInstanceKey: Sample.key(100)))
    try state.insert(TaskMailWish.blank)
    try state.insert(TaskMailPosition.blank)
    try state.insert(PersonRecord.blank)
    try state.insert(AuditPack.blank)
    try state.insert(EditorDraftRecord.blank)
    try state.insert(SecretRecord.blank)
    try state.insert(JobLimitRecord.blank)
    try state.insert(JobTicketRecord.blank)
    try state.insert(JobQueueRecord.blank)
    try state.insert(JobRateRecord.blank)
    try state.insert(JobSweepRecord.blank)
    try state.insert(EventSubscriptionRecord.blank)
    try state.insert(DeadLetterRecord.blank)
    try state.insert(SubscriptionsVersionRecord.blank)
    try state.insert(PluginRecord.blank)
    try state.insert(TraceCursor.blank)
    try state.insert(PluginReportRecord.blank)
    try state.insert(LeaseSecretRecord.blank)
    try state.insert(AddressCheckStart.blank)
    try fillSixthLevel(state)
}

private func fillSixthLevel(_ state: SQLiteState) throws {
    try state.insert(HeldReportRecord.blank)
    try state.insert(DeadLetterCopy.blank)
    try state.insert(ObjectHoldRecord.blank)
    try state.insert(PastTimesRecord.blank)
    try state.insert(TurnRecord.blank)
    try state.insert(WaitingTaskMail.blank)
    try state.rows(ClusterSettingRecord.self).put(ClusterSettingRecord(name: "featureLevel", value: 6))
}

/// Rows for the tables of feature level 1. Their digest is pinned, so rows of later levels go into `fillEverything`.
func fillFirstLevel(_ state: SQLiteState) throws {
    try fillForModels(state)
    try state.insert(Sample.instance(100))
    try state.insert(Sample.element(101, instance: 100, scope: 100))
    try state.insert(Sample.element(102, instance: 100))
    for _ in 1...2 { try state.addTakenFlow(Sample.takenFlow(count: 1)) }
    try state.insert(Sample.variable(103, instance: 100, name: "a"))
    try state.insert(Sample.job(104))
    try state.insert(Sample.job(105))
    try state.insert(Sample.userTask(106))
    var change = UserTaskChangeRecord(elementInstanceKey: Sample.key(101), role: .updatingListener)
    change.changedNames = ["priority"]
    change.request = .gateway(GatewayID(.commands, incarnation: 8), sequence: 7)
    change.jobKey = Sample.key(104)
    try state.insert(change)
    try state.insert(Sample.timer(107, dueAt: 5))
    try state.insert(Sample.subscription(108))
    try state.insert(Sample.message(109))
    try state.insert(Sample.signal(112))
    try state.insert(Sample.layout(1))
    try state.insert(Sample.signalSubscription(113))
    try state.insert(LoopRecord(key: Sample.key(101), count: 3, created: 2, completed: 1, results: Array("1,".utf8)))
    try state.insert(LoopItemsRecord(loopKey: Sample.key(101), number: 1, items: [LoopItem([0x31])]))
    try state.insert(
        LoopInstanceRecord(key: Sample.key(102), loopKey: Sample.key(101), position: 4, result: Array("1".utf8))
    )
    try state.insert(
        CompensationRecord(
            key: Sample.key(115),
            scopeKey: Sample.key(100),
            elementInstanceKey: Sample.key(101),
            elementID: "pay"
        )
    )
    try state.insert(Sample.conditionSubscription(114))
    try state.insert(CorrelatedSubscriptionRecord(key: Sample.key(119), processInstanceKey: Sample.key(100)))
    try state.insert(
        ConditionScopeRecord(scopeKey: Sample.key(102), subscriptionKey: Sample.key(114), elementID: "wait")
    )
    try state.insert(
        VariableChangesRecord(
            key: Sample.key(116),
            processInstanceKey: Sample.key(100),
            changes: [VariableChange(name: "a", scopeKey: Sample.key(100), isUpdate: true)]
        )
    )
    try state.insert(
        ComplexGatewayRecord(key: Sample.key(115), scopeKey: Sample.key(100), gateway: 2, flows: [1, 3])
    )
    try state.insert(Sample.incident(110))
    try state.insert(ContinuationRecord(key: Sample.key(111), rootInstanceKey: Sample.key(100), steps: []))
    try state.insert(
        HeldInputRecord(key: Sample.key(114), processInstanceKey: Sample.key(100), steps: [.activate(Sample.key(101))])
    )
    try state.insert(BatchOperationRecord(key: Sample.key(116), kind: .modify))
    try state.insert(BatchPlanRecord(operationKey: Sample.key(116), mappings: [.init("a", to: "b")]))
    try state.insert(DeletedInstanceRecord(key: Sample.key(118), processInstanceKey: Sample.key(9), deletedAt: 5))
    try state.insert(BatchItemRecord(key: Sample.key(117), operationKey: Sample.key(116), errorMessage: "e"))
    let gateway = GatewayID(.commands, incarnation: 8)
    try state.put(Sample.answered("r-1", at: 5))
    try state.put(Sample.answered(.gateway(gateway, sequence: 3), at: 6))
    try state.closeSubmissions(gateway, below: 2, at: 7)
    try state.insert(QuarantineRecord(subject: "timer:1", incidentKey: Sample.key(110), at: 9))
    try state.insert(QuarantineRecord(subject: "timer:1", incidentKey: nil, at: 10))
    try fillForGroups(state)
    try fillForCluster(state)
    try state.setMembership([1, 2, 3])
}

/// What groups know of each other.
private func fillForGroups(_ state: SQLiteState) throws {
    try state.insert(Sample.outbox(1))
    try state.setReceived(sourceGroup: 2, sequence: 3)
    try state.insert(
        RemoteSubscriptionRecord(
            key: Sample.key(119),
            subscriptionKey: Sample.key(120),
            messageName: "m",
            correlationKey: "c",
            tenantID: "t",
            processID: "p"
        )
    )
    try state.insert(
        MessageDeliveryRecord(
            key: Sample.key(121),
            messageKey: Sample.key(109),
            messageName: "m",
            correlationKey: "c",
            tenantID: "t",
            variables: VariableDocument([.init(name: "a", value: [49])]),
            processID: "p",
            remoteSubscriptionKey: Sample.key(119),
            awaitingRequest: .gateway(GatewayID(.commands, incarnation: 8), sequence: 9),
            isHeld: true,
            isCopy: true,
            keptAfter: Sample.key(109)
        )
    )
    try state.insert(GroupPlacementRecord(group: 3, state: .draining))
    try state.insert(ClusterLayoutRecord(version: 7, counts: GroupCounts(founded: 3), content: [1, 2]))
    try state.insert(SlotTableRecord(SlotTable(founded: 3)))
    try state.insert(SlotMoveRecord(SlotMove(SlotRun(5..<900, group: 2, epoch: 3), to: 4)))
    try state.insert(
        SlotLockRecord(key: Sample.key(122), name: "c", processID: "p", tenantID: "t", holder: Sample.key(123))
    )
    try state.insert(WatchedNameRecord(Slot(of: "m", tenantID: "t")))
}

private func fillForCluster(_ state: SQLiteState) throws {
    try state.insert(ClusterSettingRecord(name: "featureLevel", value: 2))
    try state.insert(AlarmRecord.blank)
    try state.insert(SilenceRecord.blank)
    try state.insert(AlarmHistoryRecord.blank)
    try state.insert(EntityRecord.blank)
    try state.insert(MemberRecord.blank)
    try state.insert(AuthorizationRecord.blank)
    try state.insert(TokenRecord.blank)
    try state.insert(IdentityVersionRecord.blank)
    try state.insert(AuditRecord.blank)
    try state.insert(ScheduleRecord.blank)
    try state.insert(CalendarRecord.blank)
    try state.insert(RunRecord.blank)
    try state.insert(DeliveryRecord.blank)
    try state.insert(JobLogRecord.blank)
    try state.insert(ConnectionRecord.blank)
    try state.insert(LockRecord.blank)
    try state.insert(CollectionRecord.blank)
    try state.insert(ObjectRecord.blank)
    try state.insert(BlobRecord.blank)
    try state.insert(UploadRecord.blank)
}
