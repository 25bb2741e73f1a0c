import BPMNModel
import CommandParsing

/// A length of time as a user types it: `500ms`, `30s`, `5m`, `1h`, `2d`, sums like `1h30m`, or ISO 8601 (`PT30S`).
///
/// Years and months are refused because their length depends on the calendar.
package struct DurationArgument: Equatable, Sendable {
    /// The length in milliseconds, never negative.
    package let milliseconds: Int64

    /// What was expected, in one sentence, for usage errors.
    package static let expectation = "Use a duration like 500ms, 30s, 5m, 1h or PT30S"

    package init(milliseconds: Int64) {
        self.milliseconds = min(max(milliseconds, 0), DurationText.longestLifetime)
    }

    /// The length as a standard library duration.
    package var duration: Duration { .milliseconds(self.milliseconds) }

    /// Reads `text`, or returns nil if it is not a duration or longer than 365 days.
    package init?(parsing text: String) {
        guard let parsed = DurationText.milliseconds(text) else { return nil }
        self.milliseconds = parsed
    }
}

extension DurationArgument {
    /// Reads an argument; the error says what was expected.
    package static func argument(_ text: String) throws -> DurationArgument {
        guard let duration = DurationArgument(parsing: text) else { throw ValidationError(Self.expectation) }
        return duration
    }

    /// Reads how long something is kept, which may be many years.
    package static func lifetime(_ text: String) throws -> DurationArgument {
        guard let milliseconds = DurationText.lifetime(text) else {
            throw ValidationError("Use a duration like 12h, 30d or P30D, up to 36500d. Write years in days")
        }
        return DurationArgument(milliseconds: milliseconds)
    }
}

extension DurationArgument: CustomStringConvertible {
    /// The shortest exact text in the units a user types: `1h30m`, `45s`, `250ms`.
    package var description: String {
        guard self.milliseconds > 0 else { return "0s" }
        let units: [(name: String, milliseconds: Int64)] = [
            ("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000), ("ms", 1),
        ]
        var rest = self.milliseconds
        var text = ""
        for unit in units where rest >= unit.milliseconds {
            text += "\(rest / unit.milliseconds)\(unit.name)"
            rest %= unit.milliseconds
        }
        return text
    }
}
