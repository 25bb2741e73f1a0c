import BPMNModel
import FEEL
import StateMachine

/// A date and time as people write it: with an offset, or without one for the clock of the schedule's zone.
struct Moment: Hashable {
    static let expectation = "a date and time like '2027-01-31T12:00' or '2027-01-31T11:00:00Z' from 1970 to 2999"

    private let written: FEELDateTime

    init?(_ text: String) {
        guard text.utf8.count <= 64, let written = FEELDateTime(TimerDateSyntax.normalized(text)),
            (1970...2999).contains(written.date.year)
        else { return nil }
        if case .named? = written.time.zone { return nil }
        self.written = written
    }

    /// Seconds since 1970.
    func instant(in zone: Zone) -> Int64 {
        let seconds = written.epochSeconds(FixedOffsetRules()) ?? 0
        return written.time.zone == nil ? zone.instant(reading: seconds) : seconds
    }
}

/// A time zone that the rules know. Instants are seconds since 1970; so are *readings*, but on the zone's clock.
struct Zone {
    static let day: Int64 = 86_400

    private let name: String
    private let rules: any TimeZoneRules

    init(_ name: String, rules: any TimeZoneRules) throws(Rejection) {
        // That file is the zone of whichever machine is the leader.
        guard name != "localtime", rules.offsetSeconds(zone: name, utcEpochSeconds: 0) != nil else {
            throw .invalid(
                "The leader does not know the time zone '\(name)'. Use one like 'Europe/Berlin' or 'UTC', and check "
                    + "that every node has the package tzdata"
            )
        }
        self.name = name
        self.rules = rules
    }

    func offset(at instant: Int64) -> Int64 { Int64(rules.offsetSeconds(zone: name, utcEpochSeconds: instant) ?? 0) }

    /// The first instant at which the clock shows a reading. One that it jumps over is read with the offset before.
    func instant(reading: Int64) -> Int64 {
        reading - Int64(rules.offsetSeconds(zone: name, localEpochSeconds: reading) ?? 0)
    }

    /// The first instant of a span that has another offset than its beginning. The span is a few days at most: no zone
    /// changes its clocks and changes them back within so short a time.
    func change(from start: Int64, through end: Int64) -> Int64? {
        let first = offset(at: start)
        guard end > start, offset(at: end) != first else { return nil }
        var (before, after) = (start, end)
        while after - before > 1 {
            let middle = before + (after - before) / 2
            if offset(at: middle) == first { before = middle } else { after = middle }
        }
        return after
    }

    /// Days since 1970 of a reading.
    static func day(of reading: Int64) -> Int64 { (reading - (reading < 0 ? day - 1 : 0)) / day }

    /// `2026-03-29T01:00:00Z`
    static func text(ofUTC instant: Int64) -> String {
        FEELDateTime(epochMilliseconds: instant * 1_000)?.description ?? "\(instant)"
    }

    /// `2026-03-29T03:00:00+02:00`
    func text(of instant: Int64) -> String {
        let offset = offset(at: instant)
        let parts = [abs(offset) / 3_600, abs(offset) / 60 % 60].map { String(100 + $0).dropFirst() }
        return "\(Self.text(ofUTC: instant + offset).dropLast())\(offset < 0 ? "-" : "+")\(parts[0]):\(parts[1])"
    }
}
