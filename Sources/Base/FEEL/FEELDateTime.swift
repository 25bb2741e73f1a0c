import Basics

/// A date with a time of day, local or in a zone.
package struct FEELDateTime: Sendable, Hashable, CustomStringConvertible {
    package let date: FEELDate
    /// The time of day and the zone.
    package let time: FEELTime
    /// The offset of a named zone, once it is known. It tells apart the two readings of an hour that the clock repeats.
    private var knownOffset: Int32?

    package init(date: FEELDate, time: FEELTime) {
        self.date = date
        self.time = time
    }

    /// The date-time in UTC so many milliseconds after 1970-01-01T00:00:00Z; nil beyond the calendar.
    package init?(epochMilliseconds: Int64) {
        let seconds = CivilDate.floorDivide(epochMilliseconds, 1000)
        let nanoseconds = Int32(CivilDate.floorModulo(epochMilliseconds, 1000)) * 1_000_000
        self.init(localSeconds: seconds, nanosecond: nanoseconds, zone: .utc)
    }

    /// A wall clock reading in seconds since 1970-01-01T00:00:00 of the same clock.
    init?(localSeconds: Int64, nanosecond: Int32, zone: FEELZone?) {
        let days = CivilDate.floorDivide(localSeconds, CivilDate.secondsPerDay)
        guard let date = FEELDate(daysSinceEpoch: days) else { return nil }
        self.date = date
        self.time = FEELTime(
            secondOfDay: localSeconds - days * CivilDate.secondsPerDay,
            nanosecond: nanosecond,
            zone: zone
        )
    }

    /// Parses a date, optionally followed by `T` and a time. An offset may be followed by a zone:
    /// `…+01:00[Europe/Berlin]`.
    package init?(_ text: String) { self.init(text, hasEndOfDay: false) }

    /// - Parameter hasEndOfDay: whether `24:00:00` is a time, the first moment of the next day. It is in expressions.
    init?(_ text: String, hasEndOfDay: Bool) {
        guard text.utf8.last == 0x5D, let bracket = text.lastIndex(of: "[") else {
            self.init(unbracketed: text, hasEndOfDay: hasEndOfDay)
            return
        }
        var scanner = TemporalScanner("@" + text[text.index(after: bracket)...].dropLast())
        guard let written = FEELDateTime(unbracketed: String(text[..<bracket]), hasEndOfDay: hasEndOfDay),
            case .offset(let offset) = written.time.zone, let zone = FEELZone.parse(&scanner) ?? nil
        else { return nil }
        if case .offset(let other) = zone {
            let seconds = written.localSeconds + Int64(other - offset)
            self.init(localSeconds: seconds, nanosecond: written.time.nanosecond, zone: zone)
        } else {
            self.init(date: written.date, time: written.time.inZone(zone))
            self.knownOffset = offset
        }
    }

    private init?(unbracketed text: String, hasEndOfDay: Bool) {
        var scanner = TemporalScanner(text)
        guard let date = FEELDate(&scanner) else { return nil }
        if scanner.isAtEnd {
            self.init(date: date, time: .midnight)
            return
        }
        var isNextDay = false
        guard scanner.skip(0x54), let time = FEELTime(&scanner, isNextDay: &isNextDay), scanner.isAtEnd,
            hasEndOfDay || !isNextDay, let day = isNextDay ? date.addingDays(1) : date
        else { return nil }
        self.init(date: day, time: time)
    }

    /// The same with the offset that the rules give its named zone; nil if they do not know the zone. An offset that
    /// was written decides the instant.
    package func resolved(_ rules: some TimeZoneRules) -> FEELDateTime? {
        guard case .named(let zone) = self.time.zone else { return self }
        if self.knownOffset != nil { return self.moved(to: zone, rules) }
        guard let offset = self.offsetSeconds(rules) else { return nil }
        var resolved = self
        resolved.knownOffset = Int32(offset)
        return resolved
    }

    /// The same instant on the wall clock of another zone.
    func moved(to id: String, _ rules: some TimeZoneRules) -> FEELDateTime? {
        guard let seconds = self.epochSeconds(rules), let zone = FEELZone(id: id),
            let offset = rules.offsetSeconds(zone: id, utcEpochSeconds: seconds),
            var moved = FEELDateTime(
                localSeconds: seconds + Int64(offset),
                nanosecond: self.time.nanosecond,
                zone: zone
            )
        else { return nil }
        if case .named = zone { moved.knownOffset = Int32(offset) }
        return moved
    }

    /// The same instant with the offset that a zone has then.
    package func atOffset(of zone: String, _ rules: some TimeZoneRules) -> FEELDateTime? {
        self.moved(to: zone, rules).map { FEELDateTime(date: $0.date, time: $0.timeWithOffset) }
    }

    /// The time of day, with the offset in place of a named zone if it is known.
    package var timeWithOffset: FEELTime { self.knownOffset.map { self.time.inZone(.offset($0)) } ?? self.time }

    /// Seconds of the wall clock since its 1970-01-01T00:00:00.
    var localSeconds: Int64 { self.date.daysSinceEpoch * CivilDate.secondsPerDay + self.time.secondOfDay }

    /// The offset from UTC in seconds; nil for a local date-time and for a zone that the rules do not know.
    package func offsetSeconds(_ rules: some TimeZoneRules) -> Int? {
        switch self.time.zone {
        case nil: nil
        case .offset(let seconds): Int(seconds)
        case .named(let zone):
            self.knownOffset.map { Int($0) } ?? rules.offsetSeconds(zone: zone, localEpochSeconds: self.localSeconds)
        }
    }

    /// Seconds since 1970-01-01T00:00:00Z, the fraction left out; a local date-time counts as UTC.
    /// Nil for a zone that the rules do not know.
    package func epochSeconds(_ rules: some TimeZoneRules) -> Int64? {
        if self.time.zone == nil { return self.localSeconds }
        return self.offsetSeconds(rules).map { self.localSeconds - Int64($0) }
    }

    /// Milliseconds since 1970-01-01T00:00:00Z; a local date-time counts as UTC. Nil for a zone that the rules do not
    /// know and beyond 64 bits.
    package func epochMilliseconds(_ rules: some TimeZoneRules) -> Int64? {
        guard let seconds = self.epochSeconds(rules) else { return nil }
        return Int64(exactly: Int128(seconds) * 1000 + Int128(self.time.nanosecond / 1_000_000))
    }

    /// The wall clock later by a duration of exact length: across a change of the zone's offset, the instant moves by
    /// the duration. Nil out of range.
    func adding(_ duration: FEELDaysTimeDuration, _ rules: some TimeZoneRules) -> FEELDateTime? {
        var nanoseconds = Int64(self.time.nanosecond) + Int64(duration.nanoseconds)
        let (sum, overflow) = self.localSeconds.addingReportingOverflow(duration.seconds)
        // The bound keeps every later sum of seconds clear of overflow.
        guard !overflow, sum.magnitude < 1 << 60 else { return nil }
        var seconds = sum
        if nanoseconds >= 1_000_000_000 {
            nanoseconds -= 1_000_000_000
            seconds += 1
        }
        var offset: Int32?
        if case .named(let zone) = self.time.zone, let before = self.offsetSeconds(rules),
            let after = rules.offsetSeconds(zone: zone, utcEpochSeconds: seconds - Int64(before))
        {
            seconds += Int64(after - before)
            offset = Int32(after)
        }
        var later = FEELDateTime(localSeconds: seconds, nanosecond: Int32(nanoseconds), zone: self.time.zone)
        later?.knownOffset = offset
        return later
    }

    /// The same time of day so many months later; nil out of range.
    func addingMonths(_ months: Int64) -> FEELDateTime? {
        self.date.addingMonths(months).map { FEELDateTime(date: $0, time: self.time) }
    }

    /// ISO 8601, with `@zone` for named zones.
    package var description: String { "\(self.date.description)T\(self.time.description)" }

    /// The text for variables, JSON and files: a named zone is in brackets after its offset (RFC 9557). Without a known
    /// offset it is the `description`.
    package var isoText: String {
        guard case .named(let zone) = self.time.zone, self.knownOffset != nil else { return self.description }
        return "\(self.date.description)T\(self.timeWithOffset.description)[\(zone)]"
    }

    /// Equal as written, whether or not the offset has been looked up.
    package static func == (left: FEELDateTime, right: FEELDateTime) -> Bool {
        left.date == right.date && left.time == right.time
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(self.date)
        hasher.combine(self.time)
    }
}
