import Foundation

/// Points in time as certificates have them: whole seconds since 1970.
package enum UTCTime {
    /// The machine's clock.
    package static func now() -> Int64 { Int64(Date().timeIntervalSince1970) }

    /// Reads a time like `2027-11-22T03:39:24Z` or `2027-11-22T04:39:24+01:00`.
    package static func seconds(_ text: String) -> Int64? {
        (try? Date(text, strategy: .iso8601)).map { Int64($0.timeIntervalSince1970) }
    }

    /// Like `2027-11-22T03:39:24Z`.
    package static func text(_ seconds: Int64) -> String {
        // Uses Foundation rather than `struct tm`, which several C modules declare.
        Date(timeIntervalSince1970: TimeInterval(seconds)).formatted(.iso8601)
    }
}
