package import Basics
import Foundation

extension HeaderList {
    /// The wait that `Retry-After` asks for, in seconds or as a date. A date counts from the response's own `Date`,
    /// since the two clocks may differ.
    package var retryAfter: Duration? {
        guard let text = first(name: "Retry-After") else { return nil }
        if let seconds = UInt32(text) { return .seconds(seconds) }
        let now = first(name: "Date").flatMap(Self.date) ?? Date()
        return Self.date(text).map { .seconds(Swift.max(0, $0.timeIntervalSince(now))) }
    }

    /// The three forms of RFC 9110, section 5.6.7.
    private static func date(_ text: String) -> Date? {
        let formatter = DateFormatter()
        (formatter.locale, formatter.timeZone) = (Locale(identifier: "en_US_POSIX"), .gmt)
        let words = text.split(separator: " ").dropFirst().joined(separator: " ")
        for format in ["dd MMM yyyy HH:mm:ss 'GMT'", "dd-MMM-yy HH:mm:ss 'GMT'", "MMM d HH:mm:ss yyyy"]
        where format.contains("-") == words.contains("-") {
            formatter.dateFormat = format
            if let date = formatter.date(from: words) { return date }
        }
        return nil
    }
}
