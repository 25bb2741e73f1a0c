package import Basics
package import Records

/// What a batch operation does to each of its items.
package enum BatchOperationKind: UInt8, NumberedWord, CaseIterable {
    case cancel = 0
    case resolveIncident = 1
    case migrate = 2
    case modify = 3
    /// Of instances that have ended.
    case delete = 4
    case suspend = 5
    case resume = 6

    /// As clients know it.
    package var word: String {
        switch self {
        case .cancel: "CANCEL_PROCESS_INSTANCE"
        case .resolveIncident: "RESOLVE_INCIDENT"
        case .migrate: "MIGRATE_PROCESS_INSTANCE"
        case .modify: "MODIFY_PROCESS_INSTANCE"
        case .delete: "DELETE_PROCESS_INSTANCE"
        case .suspend: "SUSPEND_PROCESS_INSTANCE"
        case .resume: "RESUME_PROCESS_INSTANCE"
        }
    }
}

package enum BatchOperationState: UInt8, NumberedWord {
    /// Its items are still coming in.
    case created = 0
    case active = 1
    case suspended = 2
    case completed = 3
    /// Its remaining items are being marked as cancelled.
    case canceling = 4
    case canceled = 5

    /// Whether it still has items to process.
    package var isRunning: Bool { self == .active || self == .canceling }
}

/// One change of many process instances. Its items are rows of their own.
package struct BatchOperationRecord: Hashable, Sendable {
    package var key: Key
    package var kind: BatchOperationKind
    package var state: BatchOperationState
    package var startedAt: GroupTime?
    package var endedAt: GroupTime?
    /// The requester, if known.
    package var actorID: String?
    package var itemCount: Int32
    package var failedCount: Int32
    package var completedCount: Int32
    /// When it is removed with its items; nil while it is running.
    package var keptUntil: GroupTime?
    /// The one tenant that its filter named. It is a label, and decides no permission.
    package var tenantID: String?

    package init(
        key: Key = Key(0),
        kind: BatchOperationKind = BatchOperationKind.cancel,
        state: BatchOperationState = BatchOperationState.created,
        startedAt: GroupTime? = nil,
        endedAt: GroupTime? = nil,
        actorID: String? = nil,
        itemCount: Int32 = 0,
        failedCount: Int32 = 0,
        completedCount: Int32 = 0,
        keptUntil: GroupTime? = nil
    ) {
        self.key = key
        self.kind = kind
        self.state = state
        self.startedAt = startedAt
        self.endedAt = endedAt
        self.actorID = actorID
        self.itemCount = itemCount
        self.failedCount = failedCount
        self.completedCount = completedCount
        self.keptUntil = keptUntil
    }
}

extension BatchOperationRecord: Record {
    package static let kept = Index("batch_operation_kept", ["keptUntil"], where: .isPresent("keptUntil"))
    /// Those that have something to do.
    package static let running = Index("batch_operation_running", ["state"], where: .isOneOf("state", [1, 4]))

    package static let table = Table(
        number: 45,
        name: "batch_operation",
        key: ["batchOperationKey"],
        indexes: [kept, running]
    )
    package static let blank = BatchOperationRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchOperationKey", &key)
        try visitor.field("kind", &kind)
        try visitor.field("state", &state)
        try visitor.field("startDate", &startedAt)
        try visitor.field("endDate", &endedAt)
        try visitor.field("actorId", &actorID)
        try visitor.field("operationsTotalCount", &itemCount)
        try visitor.field("operationsFailedCount", &failedCount)
        try visitor.field("operationsCompletedCount", &completedCount)
        try visitor.field("keptUntil", &keptUntil)
        try visitor.field("tenantId", &tenantID, since: 5)
    }
}

package enum BatchItemState: UInt8, NumberedWord {
    case active = 0
    case completed = 1
    case failed = 2
    /// The batch operation was cancelled before it reached this item.
    case canceled = 3
}

/// What a batch operation acts on.
package struct BatchItem: Hashable, Sendable {
    /// An incident to resolve, or the instance itself.
    package var key: Key
    package var processInstanceKey: Key
    package var rootInstanceKey: Key

    package init(_ key: Key, processInstanceKey: Key, rootInstanceKey: Key) {
        self.key = key
        self.processInstanceKey = processInstanceKey
        self.rootInstanceKey = rootInstanceKey
    }
}

extension BatchItem: FieldCoded {
    package static let blank = Self(Key(0), processInstanceKey: Key(0), rootInstanceKey: Key(0))

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("itemKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("rootProcessInstanceKey", &rootInstanceKey)
    }
}

/// One item of a batch operation, and its result.
package struct BatchItemRecord: Hashable, Sendable {
    /// The row's own key, which orders the items.
    package var key: Key
    package var operationKey: Key
    package var kind: BatchOperationKind
    package var item: BatchItem
    package var state: BatchItemState
    package var processedAt: GroupTime?
    package var errorMessage: String?

    package init(
        key: Key = Key(0),
        operationKey: Key = Key(0),
        kind: BatchOperationKind = BatchOperationKind.cancel,
        item: BatchItem = BatchItem.blank,
        state: BatchItemState = BatchItemState.active,
        processedAt: GroupTime? = nil,
        errorMessage: String? = nil
    ) {
        self.key = key
        self.operationKey = operationKey
        self.kind = kind
        self.item = item
        self.state = state
        self.processedAt = processedAt
        self.errorMessage = errorMessage
    }
}

extension BatchItemRecord: Record {
    package static let operation = Index("batch_item_operation", ["batchOperationKey"], servesSearches: true)
    package static let open = Index("batch_item_open", ["batchOperationKey"], where: .equals("state", 0))

    package static let table = Table(number: 46, name: "batch_item", key: ["batchItemKey"], indexes: [operation, open])
    package static let blank = BatchItemRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchItemKey", &key)
        try visitor.field("batchOperationKey", &operationKey)
        try visitor.field("kind", &kind)
        try item.fields(&visitor)
        try visitor.field("state", &state)
        try visitor.field("processedDate", &processedAt)
        try visitor.field("errorMessage", &errorMessage)
    }
}

// MARK: Searches

extension View {
    private static let batchKinds = BatchOperationKind.allCases.map { ViewWord($0.word, Int64($0.rawValue)) }
    private static let documentedKinds = """
        ADD_VARIABLE CANCEL_PROCESS_INSTANCE DELETE_DECISION_DEFINITION DELETE_DECISION_INSTANCE \
        DELETE_PROCESS_DEFINITION DELETE_PROCESS_INSTANCE MIGRATE_PROCESS_INSTANCE MODIFY_PROCESS_INSTANCE \
        RESOLVE_INCIDENT RESUME_PROCESS_INSTANCE SUSPEND_PROCESS_INSTANCE UPDATE_JOB UPDATE_VARIABLE
        """

    package static let batchOperation = View(
        "batchOperation",
        "batch operation",
        of: BatchOperationRecord.table,
        [
            ViewField("batchOperationKey", .key),
            ViewField("batchOperationType", words: batchKinds, of: "kind", in: .item),
            ViewField(
                "operationType",
                words: batchKinds,
                of: "kind",
                in: [.filter, .sort],
                documented: documentedKinds
            ),
            ViewField(
                "state",
                words: [
                    ViewWord("CREATED", 0), ViewWord("ACTIVE", 1), ViewWord("SUSPENDED", 2), ViewWord("COMPLETED", 3),
                    ViewWord("CANCELED", 4, 5),
                ],
                documented: "ACTIVE CANCELED COMPLETED CREATED FAILED PARTIALLY_COMPLETED SUSPENDED"
            ),
            ViewField("startDate", .date, isNullable: true, in: [.sort, .item]),
            ViewField("endDate", .date, isNullable: true, in: [.sort, .item]),
            ViewField("actorId", .string, isNullable: true),
            ViewField("operationsTotalCount", .integer, in: .item),
            ViewField("operationsFailedCount", .integer, in: .item),
            ViewField("operationsCompletedCount", .integer, in: .item),
            ViewField("errors", .json, from: .constant(.text("[]")), in: .item),
            ViewField("tenantId", .string, in: .itemIfSet, isAdded: true),
        ],
        filters: [("actorType", .absent(.enumeration(["ANONYMOUS", "CLIENT", "UNKNOWN", "USER"])))],
        sorts: ["actorType"],
        items: [("actorType", .null)],
        isAllInFirstGroup: true
    )

    package static let batchItem = View(
        "batchItem",
        "item of a batch operation",
        of: BatchItemRecord.table,
        [
            ViewField("batchItemKey", .key, in: []),
            ViewField(
                "operationType",
                words: batchKinds,
                of: "kind",
                in: [.filter, .item],
                documented: documentedKinds
            ),
            ViewField("batchOperationKey", .key),
            ViewField("itemKey", .key),
            ViewField("processInstanceKey", .key),
            ViewField("rootProcessInstanceKey", .key, in: .item),
            ViewField(
                "state",
                words: [
                    ViewWord("ACTIVE", 0), ViewWord("COMPLETED", 1), ViewWord("FAILED", 2), ViewWord("CANCELED", 3),
                ]
            ),
            ViewField("processedDate", .date, isNullable: true, in: [.sort, .item]),
            ViewField("errorMessage", .string, isNullable: true, in: .item),
        ]
    )
}

// MARK: Queries

extension RecordStore {
    package func batchOperation(_ key: Key) throws -> BatchOperationRecord? {
        try rows(BatchOperationRecord.self).get(key)
    }

    package func batchItem(_ key: Key) throws -> BatchItemRecord? { try rows(BatchItemRecord.self).get(key) }

    /// Up to `limit` batch operations with items left to process, by key; the active ones first.
    package func runningBatchOperations(limit: Int) throws -> [BatchOperationRecord] {
        try rows(BatchOperationRecord.self).scan(BatchOperationRecord.running, limit: limit)
    }

    /// Up to `limit` unprocessed items, in order.
    package func openBatchItems(_ operation: Key, limit: Int) throws -> [BatchItemRecord] {
        try rows(BatchItemRecord.self).scan(BatchItemRecord.open, [.key(operation)], limit: limit)
    }

    /// All items, in their order, at most `limit`.
    package func batchItems(_ operation: Key, limit: Int) throws -> [BatchItemRecord] {
        try rows(BatchItemRecord.self).scan(BatchItemRecord.operation, [.key(operation)], limit: limit)
    }

    /// The batch operation that expires first.
    package func oldestKeptBatchOperation() throws -> BatchOperationRecord? {
        try rows(BatchOperationRecord.self).scan(BatchOperationRecord.kept, limit: 1).first
    }
}
