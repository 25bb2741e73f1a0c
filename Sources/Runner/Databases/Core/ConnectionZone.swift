import FEEL
import Glibc
import JSON
import JobKit

/// A connection's `timeZone`: the zone of its sessions, and of the times that have no offset.
package struct ConnectionZone: Sendable, Equatable {
    package static let utc = ConnectionZone(name: "UTC", rules: FixedOffsetRules())

    package let name: String
    /// In seconds east of UTC, when the job started.
    let currentOffset: Int
    private let rules: any TimeZoneRules

    package var isUTC: Bool { name == "UTC" }

    private init(name: String, rules: any TimeZoneRules) {
        (self.name, self.rules) = (name, rules)
        currentOffset = rules.offsetSeconds(zone: name, utcEpochSeconds: Int64(time(nil))) ?? 0
    }

    init(of connection: Connection, _ context: JobContext) throws {
        let name = connection.settings["timeZone"] ?? "UTC"
        guard Self.isName(name), context.zones.offsetSeconds(zone: name, utcEpochSeconds: 0) != nil else {
            let text = "The connection's time zone \(quoted(name)) is unknown. Correct it, or install tzdata"
            throw JobFailure("CONNECTION", text, isFinal: true)
        }
        self.init(name: name == "Etc/UTC" ? "UTC" : name, rules: context.zones)
    }

    static func problem(in settings: JSONObject) -> String? {
        guard let name = settings["timeZone"]?.stringValue, !isName(name) else { return nil }
        return "The setting 'timeZone' must be the name of a zone, like Europe/Berlin"
    }

    /// Not an offset like `UTC+2`, which PostgreSQL counts westwards. A name needs no escapes in SQL.
    private static func isName(_ text: String) -> Bool {
        let isPlain = text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "/_+-".contains($0)) }
        return isPlain && text.first?.isLetter == true && (text.contains("/") || text.allSatisfy(\.isLetter))
    }

    package static func == (left: Self, right: Self) -> Bool { left.name == right.name }

    func offset(at seconds: Int) -> Int { rules.offsetSeconds(zone: name, utcEpochSeconds: Int64(seconds)) ?? 0 }

    /// Gives a time without an offset that of this zone.
    package func instant(_ time: Timestamp) -> Timestamp {
        guard time.offset == nil else { return time }
        var time = time
        time.offset = isUTC ? 0 : rules.offsetSeconds(zone: name, localEpochSeconds: Int64(time.localSeconds)) ?? 0
        return time
    }

    /// What this zone's clocks show, without an offset. A time that has none stays as it is.
    package func reading(_ time: Timestamp) -> String {
        guard let own = time.offset, !isUTC else { return time.inUTC }
        return time.reading(at: offset(at: time.localSeconds - own))
    }

    /// The same with the offset, which is right for columns with and without a zone.
    func readingWithOffset(_ time: Timestamp) -> String {
        guard let own = time.offset, !isUTC else { return time.text }
        return reading(time) + Self.text(ofOffset: offset(at: time.localSeconds - own))
    }

    /// An instant as this zone's clocks show it.
    func shown(_ time: FEELDateTime) -> FEELDateTime? { time.atOffset(of: name, rules) }

    /// Like `+02:00`.
    static func text(ofOffset seconds: Int) -> String {
        let size = abs(seconds)
        let parts = [size / 3_600, size / 60 % 60] + (size % 60 == 0 ? [] : [size % 60])
        return (seconds < 0 ? "-" : "+") + parts.map { ($0 < 10 ? "0" : "") + String($0) }.joined(separator: ":")
    }
}

extension DatabaseSession {
    /// For `connections test`: why times could be wrong with this server; nil if all is well.
    func zoneWarning() throws -> String? {
        // Now and in half a year, for daylight saving time.
        let moments = dialect == .sqlServer ? [time(nil)] : [time(nil), time(nil) + 183 * 86_400]
        for moment in moments {
            guard let query = serverZone(at: .integer(Int64(moment))), let row = try rows(query).first,
                let offset = row[1].integer, Int(offset) != zone.offset(at: moment)
            else { continue }
            return "the server's time zone is \(row[0].text ?? ""), but this connection uses \(zone.name). "
                + "If the database stores local times, set 'timeZone' to their zone"
        }
        guard (self as? ODBCSession)?.fixedOffset != nil else { return nil }
        return "the server does not know the zone \(zone.name), so sessions get its current offset. "
            + "Load the time zone tables with mariadb-tzinfo-to-sql"
    }

    /// A query for the name of the zone that other clients get, and its offset in seconds.
    private func serverZone(at moment: SQLValue) -> SQL? {
        switch dialect {
        case .postgres:
            """
            select reset_val, cast(extract(epoch from timezone(reset_val, t) - timezone('UTC', t)) as int) \
            from pg_settings, to_timestamp(\(moment)) t where name = 'TimeZone'
            """
        case .mysql:
            """
            select if(@@global.time_zone = 'SYSTEM', @@system_time_zone, @@global.time_zone), \
            timestampdiff(second, t, convert_tz(t, '+00:00', @@global.time_zone)) \
            from (select timestamp '1970-01-01 00:00:00' + interval \(moment) second as t) x
            """
        case .sqlServer:
            "select datename(tzoffset, sysdatetimeoffset()), 60 * datepart(tzoffset, sysdatetimeoffset())"
        case .sqlite, .standard: nil
        }
    }
}
