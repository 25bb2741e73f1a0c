package import Records

/// How a region keeps its variables apart from the rest of its instance, weakest first.
package enum Isolation: String, SpelledWord, CaseIterable {
    case off = "none"
    case readCommitted
    case snapshot
    case serializable
    case exclusive

    /// Whether it locks what it reads and writes until it ends.
    var isStrict: Bool { self == .serializable || self == .exclusive }
}

package enum RegionState: UInt8, NumberedWord {
    /// Waiting for its locks, or for its next attempt.
    case waiting = 0
    case open = 1
    /// Its children are being terminated.
    case aborting = 2
    case compensating = 3
    case committed = 4
    case aborted = 5
}

package enum AbortReason: String, SpelledWord, CaseIterable {
    /// By a cancel end event, or an error that nothing catches.
    case cancel = "CANCEL"
    case interruption = "INTERRUPTION"
    case deadlock = "DEADLOCK"
    /// A variable that a snapshot region wrote was changed outside.
    case conflict = "CONFLICT"
    case request = "REQUEST"
    /// It undoes an earlier activation, which had committed.
    case compensation = "COMPENSATION"
}

/// One activation of a region, under the key of its element instance.
package struct RegionRecord: Hashable, Sendable {
    package var key = Key(0)
    package var processInstanceKey = Key(0)
    package var rootInstanceKey = Key(0)
    package var elementID = ""
    package var isolation = Isolation.off
    package var state = RegionState.waiting
    package var attempt: Int32 = 1
    /// Why it was last aborted.
    package var abortReason: AbortReason?
    /// False if an abort is to run no handlers.
    package var compensates = true
    /// Compensation records from this key on come from its handlers, and are not undone.
    package var undoesBefore = Key(0)

    package var isActive: Bool { state != .committed && state != .aborted }
    var isEnding: Bool { state == .aborting || state == .compensating }
}

extension RegionRecord: Record {
    package static let instance = Index("region_instance", ["processInstanceKey"], servesSearches: true)
    package static let active = Index("region_active", ["rootInstanceKey"], where: .isBelow("state", 4))
    package static let table = Table(
        number: 240,
        name: "region",
        key: ["regionKey"],
        owner: .processInstance(column: "processInstanceKey"),
        indexes: [instance, active],
        since: 2
    )
    package static let blank = RegionRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("regionKey", &key)
        try visitor.field("processInstanceKey", &processInstanceKey)
        try visitor.field("rootInstanceKey", &rootInstanceKey)
        try visitor.field("elementId", &elementID)
        try visitor.field("isolation", &isolation)
        try visitor.field("state", &state)
        try visitor.field("attempt", &attempt)
        try visitor.field("abortReason", &abortReason)
        try visitor.field("compensates", &compensates)
        try visitor.field("undoesBefore", &undoesBefore)
    }
}

/// What a region, or an element that is about to complete, remembers about one variable.
package struct RegionVariableRecord: Hashable, Sendable {
    package enum Role: UInt8, NumberedWord {
        /// The region's scope has an uncommitted value of it.
        case written = 0
        /// The region's scope has the value from the region's start. If the variable did not exist then, that is a null
        /// as a placeholder, and so is `value`.
        case pinned = 1
        /// `value` is what an abort restores in `scopeKey`; empty if the variable did not exist.
        case beforeImage = 2
        /// `value` is a result that is propagated from `scopeKey` when the element completes.
        case deferred = 3
    }

    package var key = Key(0)
    package var elementInstanceKey = Key(0)
    package var name = ""
    package var role = Role.written
    /// Whether the variable was changed outside since the snapshot was taken.
    package var isStale = false
    package var scopeKey = Key(0)
    package var value: [UInt8] = []
}

extension RegionVariableRecord: Record {
    package static let element = Index("region_variable_element", ["elementInstanceKey", "name"])
    package static let table = Table(
        number: 241,
        name: "region_variable",
        key: ["regionVariableKey"],
        owner: .elementInstance(column: "elementInstanceKey"),
        indexes: [element],
        since: 2
    )
    package static let blank = RegionVariableRecord()
    package var id: Key { key }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("regionVariableKey", &key)
        try visitor.field("elementInstanceKey", &elementInstanceKey)
        try visitor.field("name", &name)
        try visitor.field("role", &role)
        try visitor.field("isStale", &isStale)
        try visitor.field("scopeKey", &scopeKey)
        try visitor.blob("value", &value)
    }
}

extension View {
    package static let region = View(
        "region",
        "region",
        of: RegionRecord.table,
        [
            ViewField("regionKey", .key),
            ViewField("elementId", .string),
            ViewField("isolation", .string),
            ViewField(
                "state",
                words: [
                    ViewWord("WAITING", 0), ViewWord("OPEN", 1), ViewWord("COMPENSATING", 2, 3),
                    ViewWord("COMMITTED", 4), ViewWord("ABORTED", 5),
                ]
            ),
            ViewField("attempt", .integer),
            ViewField("abortReason", .string, isNullable: true),
            ViewField("processInstanceKey", .key),
            ViewField("tenantId", .string, from: .instance()),
        ]
    )
}

extension RecordStore {
    package func region(_ key: Key) throws -> RegionRecord? { try rows(RegionRecord.self).get(key) }

    /// The regions of an instance that have not ended, oldest first.
    package func activeRegions(of instance: Key) throws -> [RegionRecord] {
        guard let root = try processInstance(instance)?.rootInstanceKey else { return [] }
        return try activeRegions(underRoot: root).filter { $0.processInstanceKey == instance }
    }

    func activeRegions(underRoot root: Key) throws -> [RegionRecord] {
        try rows(RegionRecord.self).scan(RegionRecord.active, [.key(root)])
    }

    /// By name.
    func regionVariables(of element: Key) throws -> [RegionVariableRecord] {
        try rows(RegionVariableRecord.self).scan(RegionVariableRecord.element, [.key(element)])
    }

    /// What a region remembers about a variable.
    func regionVariable(_ name: String, of region: Key) throws -> RegionVariableRecord? {
        try rows(RegionVariableRecord.self).scan(RegionVariableRecord.element, [.key(region), .text(name)])
            .first { $0.role != .deferred }
    }
}
