import BPMNModel
package import Records

/// A task listener of every user task in the cluster.
package struct GlobalListenerRecord: Hashable, Sendable {
    /// What `eventTypes` may contain.
    package static let eventNames = ["all"] + Listener.Event.allCases.filter(\.isOfTask).map(\.rawValue)

    package var key = Key(0)
    /// The id that clients use.
    package var listenerID = ""
    package var jobType = ""
    package var eventTypes: [String] = []
    package var retries: Int32 = 3
    /// Whether it runs after the listeners of the model instead of before them.
    package var isAfterModel = false
    /// From 0 to 100; the highest runs first.
    package var priority: Int32 = 50

    package init(listenerID: String = "", jobType: String = "", eventTypes: [String] = []) {
        self.listenerID = listenerID
        self.jobType = jobType
        self.eventTypes = eventTypes
    }

    func listens(as role: JobRole) -> Bool {
        eventTypes.contains { $0 == "all" || Listener.Event(rawValue: $0)?.role == role }
    }

    var job: JobDefinition { JobDefinition(type: .literal(jobType), retries: .literal("\(retries)"), headers: []) }
}

extension GlobalListenerRecord: Record {
    package static let table = Table(number: 71, name: "global_listener", key: ["listenerKey"])
    package static let blank = GlobalListenerRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("listenerKey", &key)
        try visitor.field("id", &listenerID)
        try visitor.field("type", &jobType)
        try visitor.list("eventTypes", &eventTypes)
        try visitor.field("retries", &retries)
        try visitor.field("afterNonGlobal", &isAfterModel)
        try visitor.field("priority", &priority)
    }
}

extension View {
    package static let globalListener = View(
        "globalListener",
        "global task listener",
        of: GlobalListenerRecord.table,
        [
            ViewField("listenerKey", .key, in: []),
            ViewField("id", .string),
            ViewField("type", .string),
            ViewField("eventTypes", .json, in: .item),
            ViewField("retries", .integer, in: [.filter, .item]),
            ViewField("afterNonGlobal", .boolean),
            ViewField("priority", .integer),
        ],
        filters: [("source", .constant("API", words: ["API", "CONFIGURATION"])), ("eventTypes", .unsupported)],
        sorts: ["source"],
        items: [("source", .text("API"))],
        isAllInFirstGroup: true
    )
}

extension RecordStore {
    /// All of them, oldest first. `EngineLimits` bounds their number.
    package func globalListeners() throws -> [GlobalListenerRecord] {
        try rows(GlobalListenerRecord.self).scan(limit: .max)
    }

    /// The listeners for one kind of change, by priority and then by id.
    func globalListeners(as role: JobRole) throws -> [GlobalListenerRecord] {
        try globalListeners().filter { $0.listens(as: role) }.sorted { left, right in
            guard left.priority == right.priority else { return left.priority > right.priority }
            return left.listenerID.utf8.lexicographicallyPrecedes(right.listenerID.utf8)
        }
    }
}
