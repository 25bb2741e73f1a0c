import Glibc
import JSON
import JobKit

/// The files that a trigger cannot take because another program has them open. The one that has waited longest is in
/// the cursor, since a failure restarts the watcher.
struct BusyFiles: Sendable {
    /// Its mark, and since when it has been busy, in seconds since 1970.
    private var oldest: (mark: String, since: Int64)?

    init(_ json: JSONValue?) {
        guard let pair = json?.arrayValue, let mark = pair.first?.stringValue, let since = pair.last?.int64Value
        else { return }
        oldest = (mark, since)
    }

    var json: JSONValue? { oldest.map { .array([.string($0.mark), .int($0.since)]) } }

    /// - Parameters:
    ///   - busy: the failures of this poll.
    ///   - untried: the marks of files that this poll has left for a later one.
    /// - Returns: the failure of a file that has been busy and unchanged for longer than `patience`.
    mutating func review(_ busy: [(mark: String, failure: JobFailure)], untried: Set<String>, patience: Duration)
        -> JobFailure?
    {
        let now = Int64(time(nil))
        if let oldest {
            if untried.contains(oldest.mark) { return nil }
            if let same = busy.first(where: { $0.mark == oldest.mark }) {
                return .seconds(now - oldest.since) > patience ? same.failure : nil
            }
        }
        oldest = busy.first.map { ($0.mark, now) }
        return nil
    }
}
