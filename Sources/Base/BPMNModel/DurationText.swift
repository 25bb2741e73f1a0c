/// A length of time as people type it: `500ms`, `30s`, `5m`, `1h`, `2d`, sums like `1h30m`, or ISO 8601 (`PT30S`).
///
/// Years and months are refused because their length depends on the calendar.
package enum DurationText {
    /// 365 days in milliseconds, far from any overflow.
    package static let longest: Int64 = 365 * 86_400_000

    /// How long something can be kept: 36,500 days.
    package static let longestLifetime = 100 * longest

    /// Nil when `text` is no duration, or longer than ``longest``.
    package static func milliseconds(_ text: String) -> Int64? { lifetime(text).flatMap { $0 <= longest ? $0 : nil } }

    /// The same up to ``longestLifetime``.
    package static func lifetime(_ text: String) -> Int64? {
        let bytes = Array(text.utf8)
        guard bytes.count <= 64 else { return nil }
        let first = bytes.first ?? 0
        let parsed =
            first == UInt8(ascii: "P") || first == UInt8(ascii: "p")
            ? Self.parseISO(bytes.dropFirst()) : Self.parseShort(bytes[...])
        return parsed.flatMap { $0 <= Self.longestLifetime ? $0 : nil }
    }

    /// `1h30m`, `500ms`: number and unit pairs from the largest unit to the smallest, each unit at most once.
    private static func parseShort(_ text: ArraySlice<UInt8>) -> Int64? {
        let units: [(name: String, milliseconds: Int64)] = [
            ("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1),
        ]
        return Self.sum(of: text, units: units)
    }

    /// What follows the `P` of an ISO 8601 duration: weeks and days, then `T` with hours, minutes and seconds.
    private static func parseISO(_ text: ArraySlice<UInt8>) -> Int64? {
        let parts = text.map { byte in byte >= 97 && byte <= 122 ? byte - 32 : byte }
        let marker = parts.firstIndex(of: UInt8(ascii: "T")) ?? parts.endIndex
        let dates = parts[..<marker]
        let times = marker == parts.endIndex ? parts[parts.endIndex...] : parts[(marker + 1)...]
        guard !dates.isEmpty || !times.isEmpty, marker == parts.endIndex || !times.isEmpty else { return nil }
        var total: Int64 = 0
        if !dates.isEmpty {
            guard let days = Self.sum(of: dates, units: [("W", 604_800_000), ("D", 86_400_000)]) else { return nil }
            total = days
        }
        if !times.isEmpty {
            let units: [(name: String, milliseconds: Int64)] = [("H", 3_600_000), ("M", 60_000), ("S", 1_000)]
            guard let clock = Self.sum(of: times, units: units) else { return nil }
            total = total.addingReportingOverflow(clock).partialValue
        }
        return total
    }

    private static func sum(of text: ArraySlice<UInt8>, units: [(name: String, milliseconds: Int64)]) -> Int64? {
        var rest = text
        var unitsLeft = units[...]
        var total: Int64 = 0
        guard !rest.isEmpty else { return nil }
        while !rest.isEmpty {
            let number = rest.prefix { isDigit($0) || $0 == UInt8(ascii: ".") }
            rest = rest.dropFirst(number.count)
            let name = rest.prefix { !isDigit($0) && $0 != UInt8(ascii: ".") }
            rest = rest.dropFirst(name.count)
            guard
                let index = unitsLeft.firstIndex(where: { $0.name.utf8.elementsEqual(name) }),
                let value = Self.scaled(number, by: unitsLeft[index].milliseconds)
            else { return nil }
            unitsLeft = unitsLeft[(index + 1)...]
            let (sum, overflow) = total.addingReportingOverflow(value)
            guard !overflow, sum <= Self.longestLifetime else { return nil }
            total = sum
        }
        return total
    }

    /// A decimal number times `unit` milliseconds; digits beyond the millisecond are cut off.
    private static func scaled(_ number: ArraySlice<UInt8>, by unit: Int64) -> Int64? {
        let parts = number.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count <= 2, let whole = parts.first, !whole.isEmpty, whole.count <= 15 else { return nil }
        guard let value = Int64(String(decoding: whole, as: UTF8.self)) else { return nil }
        let (product, overflow) = value.multipliedReportingOverflow(by: unit)
        guard !overflow, product <= Self.longestLifetime else { return nil }
        guard parts.count == 2 else { return product }
        let fraction = parts[1]
        guard !fraction.isEmpty, fraction.count <= 9 else { return nil }
        var share = unit
        var total = product
        for digit in fraction {
            // Exact while ten divides the share; the remainder below a millisecond is dropped.
            total += Int64(digit - 48) * share / 10
            share /= 10
        }
        return total
    }

    private static func isDigit(_ byte: UInt8) -> Bool { byte >= 48 && byte <= 57 }
}
