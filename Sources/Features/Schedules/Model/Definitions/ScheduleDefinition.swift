import JSON
import Records
import StateMachine

/// A schedule's definition (docs/reference/schedules.md). It is kept as the JSON that was written, and read from there.
struct ScheduleDefinition {
    /// Whether a run that waits at an incident counts for the overlap policy.
    enum FailurePolicy: String, CaseIterable {
        case hold
        case `continue`
    }

    static let byteLimit = 64 << 10
    /// The variable that tells an instance which run it is.
    static let runVariable = "schedule"

    private static let repeatingTriggers = "'webhook', 'message', 'file', 'object', 'database' or 'mailbox'"
    private static let timeOptions = Timing.options + Misfire.options + ["jitter"]
    private static let causes = Timing.rules + Triggers.all.map { $0.kind }
    private static let properties =
        ["description", "processDefinitionId", "processDefinitionVersion", "variables"] + causes + timeOptions
        + RunLimits.options + ["rememberFor", "onFailure", "expect", "publish"]

    /// Nil will do for a preview.
    let processID: String?
    let version: Int32?
    let variables: JSONObject
    let timing: Timing?
    let trigger: (any Trigger)?
    /// For how many seconds a repeated event is recognized as a duplicate.
    let memory: Int64
    let misfire: Misfire
    let limits: RunLimits
    /// Whether a run counts towards the limit only until its instance first waits. Not if the user has set the limit.
    let freesPlaces: Bool
    /// Whether the user has chosen an overlap policy.
    let setsOverlap: Bool
    /// What its runs publish, in place of starting an instance.
    let publication: Publication?
    let onFailure: FailurePolicy
    let expectation: Expectation?
    /// A trigger has these only for its expectation.
    let calendar: String?
    let zone: String?
    /// The rule in a few words, for lists.
    let summary: String
    private let jitter: Int64

    init(_ bytes: [UInt8]) throws(Rejection) {
        let given = try Properties(bytes, allowed: Self.properties)
        let cause = try given.choice(of: Self.causes)
        _ = try given.text("description", limit: 1_000)
        processID = try given.text("processDefinitionId", limit: 1_000)
        version = try given.integer("processDefinitionVersion", in: 1...Int64(Int32.max)).map { Int32($0) }
        guard let variables = (given["variables"] ?? .object(JSONObject())).objectValue else {
            throw given.mismatch("variables", "an object")
        }
        try Self.check(variables)
        self.variables = variables
        timing = try Timing(given)
        trigger = try Triggers.read(cause, in: given)
        expectation = try Expectation(given)
        calendar = try given.name("calendar")
        zone = try given.text("timeZone", limit: 64)
        if timing == nil { try Self.checkTimeOptions(of: given, countsDays: expectation?.successEvery != nil) }
        let mayRepeat = trigger.map { type(of: $0).detectsDuplicates } ?? false
        try given.refuse(["rememberFor"], unless: mayRepeat, needing: Self.repeatingTriggers)
        memory = try given.seconds("rememberFor", atMost: DeliveryRecord.longestMemory) ?? 7 * Zone.day
        misfire = try Misfire(given)
        jitter = try given.seconds("jitter", atMost: Zone.day) ?? 0
        limits = try RunLimits(given, losesNone: trigger != nil)
        freesPlaces = limits.running == RunLimits.usuallyRunning && given["maxRunning"] == nil
        setsOverlap = given["overlap"] != nil
        publication = try Publication(given, for: trigger)
        onFailure = try given.word("onFailure") ?? FailurePolicy.hold
        summary = trigger?.source ?? "\(cause) \(given[cause]?.stringValue ?? "") \(timing?.zone ?? "")"
    }

    /// For a trigger.
    private static func checkTimeOptions(of given: Properties, countsDays: Bool) throws(Rejection) {
        let rules = "'cron', 'every' or 'at'"
        let hasCalendar = given["calendar"] != nil
        try given.refuse(["calendar"], unless: countsDays, needing: rules + ", or with 'expect.successEvery'")
        let unused = timeOptions.filter { !hasCalendar || $0 != "calendar" && $0 != "timeZone" }
        try given.refuse(unused, unless: false, needing: rules)
        if hasCalendar, given["timeZone"] == nil { throw given.mismatch("timeZone", Timing.zoneExpectation) }
    }

    static func check(_ variables: JSONObject) throws(Rejection) {
        guard variables[runVariable] != nil || variables[""] != nil else { return }
        throw .invalid("The variable name '\(runVariable)' is reserved: every run gets it by itself")
    }

    /// By how many seconds the runs of a schedule follow their instants. It comes from the name alone: schedules are
    /// spread, and each keeps its rhythm.
    func delay(of name: String, tenantID: String) -> Int64 {
        Int64((UInt64(bitPattern: StableHash.of(Array("\(name)/\(tenantID)".utf8))) >> 8) % UInt64(jitter + 1))
    }
}

/// How many runs a schedule may have. These are columns of its row, so that the end of an instance needs no definition.
struct RunLimits: Hashable {
    private enum Overlap: String, CaseIterable {
        case skip
        case queueOne = "queue-one"
        case queueAll = "queue-all"
        case cancelOther = "cancel-other"
        case allow
    }

    static let options = ["overlap", "maxRunning", "maxQueued", "keepRuns"]
    /// The bound of each.
    static let most: Int64 = 1_000
    /// The default under `allow`.
    static let usuallyRunning: Int64 = 100

    var running: Int64 = 1
    /// Runs that may wait for their turn.
    var queued: Int64 = 0
    /// The number of ended runs to keep.
    var kept: Int64 = 100
    var cancelsOthers = false

    init() {}

    /// - Parameter losesNone: whether runs wait rather than be skipped, unless the definition says otherwise. Another
    ///   instant comes by itself; an event does not.
    init(_ given: Properties, losesNone: Bool) throws(Rejection) {
        let overlap = try given.word("overlap") ?? (losesNone ? Overlap.allow : .skip)
        try given.refuse(["maxRunning"], unless: overlap == .allow, needing: "the overlap policy 'allow'")
        let mayQueue = overlap == .allow || overlap == .queueAll
        try given.refuse(["maxQueued"], unless: mayQueue, needing: "the overlap policy 'queue-all' or 'allow'")
        running = try given.integer("maxRunning", in: 1...Self.most) ?? (overlap == .allow ? Self.usuallyRunning : 1)
        let usual = overlap == .queueOne ? 1 : overlap == .queueAll || mayQueue && losesNone ? Self.most : 0
        queued = try given.integer("maxQueued", in: 0...Self.most) ?? usual
        kept = try given.integer("keepRuns", in: 1...Self.most) ?? kept
        cancelsOthers = overlap == .cancelOther
    }

    mutating func fields<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
        try visitor.field("maxRunning", &running)
        try visitor.field("maxQueued", &queued)
        try visitor.field("keepRuns", &kept)
        try visitor.field("cancelsOthers", &cancelsOthers)
    }
}
