import CommandLineClient

/// A rate as users write it: `10/s`, `600/h` or `500/15m`.
package struct JobRate: CustomStringConvertible {
    package static let counts: ClosedRange<Int64> = 1...1_000_000
    package static let requirement = "must be like 10/s, 600/h or 500/15m: up to a million starts in 100ms to 31d"

    package let count: Int64
    /// In milliseconds.
    package let period: Int64

    package init(count: Int64, period: Int64) { (self.count, self.period) = (count, period) }

    package init?(_ text: String) {
        let parts = text.filter { $0 != " " }.split(separator: "/", omittingEmptySubsequences: false).map { String($0) }
        guard parts.count == 2, let count = Int64(parts[0]), Self.counts.contains(count) else { return nil }
        let unit =
            ["second": "s", "sec": "s", "minute": "m", "min": "m", "hour": "h", "day": "d"][parts[1]] ?? parts[1]
        guard let period = (DurationArgument(parsing: unit) ?? DurationArgument(parsing: "1" + unit))?.milliseconds,
            (100...31 * 86_400_000).contains(period)
        else { return nil }
        self.init(count: count, period: period)
    }

    package var description: String {
        let span = DurationArgument(milliseconds: period).description
        return "\(count)/\(span.count == 2 ? String(span.trimmingPrefix("1")) : span)"
    }
}
