import StateMachine

/// Which instants a schedule has.
struct Timing: Hashable {
    enum Rule: Hashable {
        case cron(CronRule)
        /// Counted from the schedule's start, or from 1970: so saving it again does not shift it.
        case every(seconds: Int64)
        case once(Moment)
    }

    enum OnHoliday: String, CaseIterable {
        case skip
        case nextWorkday = "next-workday"
        case previousWorkday = "previous-workday"
    }

    /// How to handle a local time that a clock change skips.
    enum SkippedTime: String, CaseIterable {
        case shift
        case skip
    }

    /// How to handle a local time that a clock change repeats.
    enum RepeatedTime: String, CaseIterable {
        case first
        case both
    }

    static let zoneExpectation = "a time zone like 'Europe/Berlin' or 'UTC'"
    static let rules = ["cron", "every", "at"]
    static let options = ["timeZone", "calendar", "onHoliday", "skippedTime", "repeatedTime", "startsAt", "endsAt"]

    let rule: Rule
    let zone: String
    let calendar: String?
    let onHoliday: OnHoliday
    let skippedTime: SkippedTime
    let repeatedTime: RepeatedTime
    let startsAt: Moment?
    let endsAt: Moment?

    /// Whether two of its times are less than an hour apart.
    var isFrequent: Bool {
        switch rule {
        case .cron(let cron):
            // Every hour that has times has the same ones.
            guard let first = cron.next(after: Zone.day - 1), let second = cron.next(after: first) else { return false }
            return second - first < 3_600
        case .every(let seconds): return seconds < 3_600
        case .once: return false
        }
    }

    /// Nil for a definition that has none of the rules.
    init?(_ given: Properties) throws(Rejection) {
        if let cron = try given.value("cron", CronRule.expectation, CronRule.init) {
            rule = .cron(cron)
        } else if let seconds = try given.seconds("every", atMost: 3_660 * Zone.day) {
            rule = .every(seconds: seconds)
        } else if let moment = try given.moment("at") {
            rule = .once(moment)
        } else {
            return nil
        }
        guard let zone = try given.text("timeZone", limit: 64) else {
            throw given.mismatch("timeZone", Self.zoneExpectation)
        }
        self.zone = zone
        calendar = try given.name("calendar")
        let isCron = given["cron"] != nil
        try given.refuse(["skippedTime", "repeatedTime"], unless: isCron, needing: "'cron'")
        try given.refuse(["onHoliday"], unless: isCron && calendar != nil, needing: "'cron' and 'calendar'")
        onHoliday = try given.word("onHoliday") ?? .skip
        skippedTime = try given.word("skippedTime") ?? .shift
        repeatedTime = try given.word("repeatedTime") ?? .first
        startsAt = try given.moment("startsAt")
        endsAt = try given.moment("endsAt")
    }
}

/// How to handle instants that were not fired in time. Durations are in seconds.
struct Misfire {
    enum Policy: String, CaseIterable {
        case none
        case last
        case all
    }

    static let options = ["misfire", "lateAfter", "catchUpWithin", "catchUpLimit"]
    /// The bound of `lateAfter` and of `catchUpLimit`. Instants are a second apart at least, so no more than the newest
    /// so many of them can run after an outage.
    static let reach: Int64 = 600

    let policy: Policy
    let lateAfter: Int64
    /// Nil unless the user has set a policy: the latest instant then runs however late.
    let within: Int64?
    private let limit: Int

    init(_ given: Properties) throws(Rejection) {
        policy = try given.word("misfire") ?? Policy.last
        try given.refuse(["catchUpWithin"], unless: policy != .none, needing: "the misfire policy 'last' or 'all'")
        try given.refuse(["catchUpLimit"], unless: policy == .all, needing: "the misfire policy 'all'")
        lateAfter = try given.seconds("lateAfter", atMost: Self.reach) ?? 60
        let longest = try given.seconds("catchUpWithin", atMost: 366 * Zone.day) ?? Zone.day
        let isSet = given["misfire"] != nil || given["catchUpWithin"] != nil
        within = !isSet ? nil : policy == .none ? lateAfter : max(lateAfter, longest)
        limit = policy == .all ? Int(try given.integer("catchUpLimit", in: 1...Self.reach) ?? 10) : 1
    }

    /// The first of the instants of an outage that still runs; all after it do, too.
    func firstToRun(of due: [Occurrence], at present: Int64) -> Int64? {
        due.filter { $0.skipReason == nil }.suffix(limit).first { present - $0.time <= within ?? .max }?.time
    }
}
