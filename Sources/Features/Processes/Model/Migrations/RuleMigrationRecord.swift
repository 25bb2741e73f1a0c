import Basics
package import Records

/// What a migration by rule is asked to do.
package struct MigrationRequest: FieldCoded, Hashable, Sendable {
    package static let blank = Self()

    package var tenantID = ""
    package var processID = ""
    /// As they were written.
    package var rules: [String] = []
    package var mappings: [MappingInstruction] = []
    package var allowsPast = false
    /// Whether an instance that matches rules with different targets is left alone. Otherwise the first rule wins.
    package var rejectsOverlap = false
    /// See `ChangeOptions.accepted`. Whatever holds the request codes this after its own fields.
    package var accepted: String?

    package init() {}

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("tenantId", &tenantID)
        try visitor.field("processDefinitionId", &processID)
        try visitor.list("rules", &rules)
        try visitor.packed("mappingInstructions", &mappings)
        try visitor.field("allowPast", &allowsPast)
        try visitor.field("rejectOverlap", &rejectsOverlap)
    }
}

/// A rule whose target has been looked up.
package struct CompiledMigrationRule: FieldCoded, Hashable, Sendable {
    package static let blank = Self()

    package var condition = ""
    package var definitionKey = Key(0)

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("condition", &condition)
        try visitor.field("targetProcessDefinitionKey", &definitionKey)
    }
}

/// The outcome for one instance.
package enum MigrationOutcome: UInt8, NumberedWord, CaseIterable {
    case migrated = 0
    /// No rule matches, or the instance already has the rule's target.
    case unmatched = 1
    case inconsistent = 2
    case denied = 3
    /// Several targets match, or the instance has a private version that would be lost.
    case overlapping = 4
    /// It ended before its turn.
    case gone = 5

    package var isFailure: Bool { self == .inconsistent || self == .denied || self == .overlapping }
}

package struct MigrationCounts: FieldCoded, Hashable, Sendable {
    package static let blank = Self()

    private var counts = [Int32](repeating: 0, count: MigrationOutcome.allCases.count)

    package subscript(outcome: MigrationOutcome) -> Int32 {
        get { counts[Int(outcome.rawValue)] }
        set { counts[Int(outcome.rawValue)] = newValue }
    }

    var failures: Int32 { self[.inconsistent] + self[.denied] + self[.overlapping] }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("migrated", &self[.migrated])
        try visitor.field("unmatched", &self[.unmatched])
        try visitor.field("inconsistent", &self[.inconsistent])
        try visitor.field("denied", &self[.denied])
        try visitor.field("overlapping", &self[.overlapping])
        try visitor.field("gone", &self[.gone])
    }
}

/// A group's permission to work on its items.
package struct MigrationTurn: FieldCoded, Hashable, Sendable {
    package static let blank = Self()

    /// Instances a second; 0 while it is not this group's turn.
    var rate: Int32 = 0
    /// Whether other groups wait for the end of this turn.
    var isExclusive = false
    /// The turn ends when one of these is used up.
    var migrationsLeft = Int32.max
    var failuresLeft = Int32.max

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("turnRate", &rate)
        try visitor.field("isExclusive", &isExclusive)
        try visitor.field("migrationsLeft", &migrationsLeft)
        try visitor.field("failuresLeft", &failuresLeft)
    }
}

/// Why a migration has paused itself.
enum MigrationPause: UInt8, NumberedWord {
    case none = 0
    case canary = 1
    case failureLimit = 2
}

/// The part of a migration's row that changes.
struct MigrationProgress: FieldCoded, Hashable, Sendable {
    static let blank = Self()

    /// In a part: what has not been reported yet.
    var counts = MigrationCounts()
    var turn = MigrationTurn()
    /// When the next item is due, in microseconds of group time.
    var pace: Int64 = 0

    // The rest is used only in the operation's group.
    /// The group that has or gets the exclusive turn; 0 before the start.
    var group: GroupID = 0
    /// It pauses at this many migrations, and above this many failures.
    var migrationStop: Int32?
    var failureStop: Int32?
    var pause = MigrationPause.none

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try counts.fields(&visitor)
        try turn.fields(&visitor)
        try visitor.field("pace", &pace)
        try visitor.field("turnGroup", &group)
        try visitor.field("migrationStop", &migrationStop)
        try visitor.field("failureStop", &failureStop)
        try visitor.field("pausedBy", &pause)
    }
}

/// Makes a batch operation a migration by rule. Each group with a part of the operation has a row of its own.
package struct RuleMigrationRecord: Hashable, Sendable {
    var operationKey = Key(0)
    var request = MigrationRequest()
    var rules: [CompiledMigrationRule] = []
    var actorID: String?
    var reason = ""
    var canary: Int32?
    var maxFailures: Int32?
    var rate: Int32 = 0
    var progress = MigrationProgress()
}

extension RuleMigrationRecord: Record {
    package static let table = Table(number: 263, name: "rule_migration", key: ["batchOperationKey"], since: 2)
    package static let blank = RuleMigrationRecord()
    package var id: Key { operationKey }

    package mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchOperationKey", &operationKey)
        try request.fields(&visitor)
        try visitor.packed("compiledRules", &rules)
        try visitor.field("actorId", &actorID)
        try visitor.field("reason", &reason)
        try visitor.field("canary", &canary)
        try visitor.field("maxFailures", &maxFailures)
        try visitor.field("rate", &rate)
        try progress.fields(&visitor)
        try visitor.field("accept", &request.accepted, since: 6)
    }
}

extension View {
    package static let ruleMigration = View(
        "ruleMigration",
        "migration",
        of: RuleMigrationRecord.table,
        [
            ViewField("batchOperationKey", .key),
            ViewField("processDefinitionId", .string),
            ViewField("tenantId", .string),
            ViewField("rules", .json, in: .item),
            ViewField("actorId", .string, isNullable: true),
            ViewField("reason", .string, in: .item),
            ViewField("allowPast", .boolean, in: .item),
            ViewField("rejectOverlap", .boolean, in: .item),
            ViewField("canary", .integer, isNullable: true, in: .item),
            ViewField("maxFailures", .integer, isNullable: true, in: .item),
            ViewField("rate", .integer, in: .item),
            ViewField("pausedBy", words: [ViewWord("NONE", 0), ViewWord("CANARY", 1), ViewWord("FAILURE_LIMIT", 2)]),
        ] + MigrationOutcome.allCases.map { ViewField("\($0)", .integer, in: .item) },
        isAllInFirstGroup: true
    )
}

extension RecordStore {
    func ruleMigration(_ operation: Key) throws -> RuleMigrationRecord? {
        try rows(RuleMigrationRecord.self).get(operation)
    }
}

struct RuleMigrationAdded: InsertsRow {
    static let number: UInt64 = 875
    var row: RuleMigrationRecord
    init(_ row: RuleMigrationRecord) { self.row = row }
}

struct RuleMigrationAdvanced: EventKind, FieldCoded {
    static let number: UInt64 = 876
    static let blank = Self()

    var key = Key(0)
    var progress = MigrationProgress()

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("batchOperationKey", &key)
        try progress.fields(&visitor)
    }

    func apply(to state: any GroupState) throws {
        try state.rows(RuleMigrationRecord.self).update(key) { $0.progress = progress }
    }

    var due: Due? { progress.turn.rate > 0 ? .now : nil }
}

struct RuleMigrationRemoved: RemovesRow {
    typealias Row = RuleMigrationRecord
    static let number: UInt64 = 877
    var key: Key
    init(_ key: Key) { self.key = key }
}
