package import Records

package enum LockMode: UInt8, NumberedWord {
    /// What a step outside of serializable and exclusive regions may read or write while it is active.
    case stepRead = 0
    case stepWrite = 1
    /// A write that takes place there, or that a read-committed region has not committed yet.
    case write = 2
    /// The locks of serializable and exclusive regions. `update` lets steps outside read the committed value.
    case shared = 3
    case update = 4
    case exclusive = 5

    var isWrite: Bool { self != .stepRead && self != .shared }
    var isStrict: Bool { rawValue >= LockMode.shared.rawValue }

    /// Whether locks of two different regions, or of a region and a step outside, exclude each other.
    func conflicts(with other: LockMode) -> Bool {
        switch (isStrict, other.isStrict) {
        case (true, true): isWrite || other.isWrite
        case (true, false): other.isWrite || self == .exclusive
        case (false, true): isWrite || other == .exclusive
        case (false, false): self == .write && other == .write
        }
    }
}

package enum LockState: UInt8, NumberedWord {
    case held = 0
    case waiting = 1
}

/// A lock on a variable that an element instance holds until it ends, or waits for.
package struct VariableLockRecord: Hashable, Sendable {
    /// As a name: all variables of the scope, including future ones.
    static let all = "*"

    package var key = Key(0)
    package var processInstanceKey = Key(0)
    package var elementInstanceKey = Key(0)
    package var elementID = ""
    /// The isolated region that the element is, or is in. Locks with the same one never conflict.
    package var regionKey: Key?
    package var scopeKey = Key(0)
    package var name = ""
    package var mode = LockMode.stepRead
    package var state = LockState.held
    /// The position in the queue, which all locks of one request share.
    package var position = Key(0)
    /// The element instance that holds a conflicting lock, or is ahead in the queue for one.
    package var blockedByKey: Key?
    package var blockedByElementID: String?
}

extension VariableLockRecord: Record {
    package static let instance = Index("variable_lock_instance", ["processInstanceKey"], servesSearches: true)
    /// Steps outside of regions conflict only with these, however many such steps there are.
    package static let regional = Index(
        "variable_lock_regional",
        ["processInstanceKey"],
        where: .isPresent("regionKey")
    )
    package static let element = Index("variable_lock_element", ["elementInstanceKey"])
    package static let blocker = Index("variable_lock_blocker", ["blockedByKey"], where: .isPresent("blockedByKey"))
    package static let table = Table(
        number: 242,
        name: "variable_lock",
        key: ["lockKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [instance, regional, element, blocker],
        since: 2
    )
    package static let blank = VariableLockRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("lockKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("regionKey", &regionKey)
        try visitor.field("scopeKey", &scopeKey)
        try visitor.field("name", &name)
        try visitor.field("mode", &mode)
        try visitor.field("state", &state)
        try visitor.field("position", &position)
        try visitor.field("blockedByKey", &blockedByKey)
        try visitor.field("blockedByElementId", &blockedByElementID)
    }
}

extension View {
    package static let variableLock = View(
        "variableLock",
        "variable lock",
        of: VariableLockRecord.table,
        [
            ViewField("lockKey", .key),
            ViewField("name", .string),
            ViewField("scopeKey", .key),
            ViewField("mode", words: [ViewWord("READ", 0, 3), ViewWord("WRITE", 1, 2, 4, 5)]),
            ViewField(
                "state",
                words: [
                    ViewWord("HELD", 0, endsWithInstance: true),
                    ViewWord("WAITING_FOR_LOCK", 1, endsWithInstance: true),
                ]
            ),
            ViewField("elementId", .string),
            ViewField("elementInstanceKey", .key),
            ViewField("regionKey", .key, isNullable: true),
            ViewField("blockedByKey", .key, isNullable: true),
            ViewField("blockedByElementId", .string, isNullable: true),
            ViewField("processInstanceKey", .key),
            ViewField("tenantId", .string, from: .instance()),
        ]
    )
}

extension RecordStore {
    func variableLocks(of element: Key) throws -> [VariableLockRecord] {
        try rows(VariableLockRecord.self).scan(VariableLockRecord.element, [.key(element)])
    }

    func variableLocks(blockedBy element: Key) throws -> [VariableLockRecord] {
        try rows(VariableLockRecord.self).scan(VariableLockRecord.blocker, [.key(element)])
    }

    func variableLocks(in instance: Key, onlyOfRegions: Bool = false) throws -> [VariableLockRecord] {
        let index = onlyOfRegions ? VariableLockRecord.regional : VariableLockRecord.instance
        return try rows(VariableLockRecord.self).scan(index, [.key(instance)])
    }

    package func isWaitingForLock(_ element: Key) throws -> Bool {
        try variableLocks(of: element).contains { $0.state == .waiting }
    }
}
