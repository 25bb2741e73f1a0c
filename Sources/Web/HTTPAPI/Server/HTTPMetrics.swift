import Basics
import Synchronization

/// Counts requests by route and class of status. Labels come from the route table alone, so their number is bounded.
final class HTTPMetrics: Sendable {
    /// Upper bounds of the duration buckets in microseconds.
    static let bounds: [UInt64] = [
        500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000, 10_000_000,
        60_000_000,
    ]

    /// 501 to 504 (unsupported, refused or timed out) are not server faults, so they are counted separately from 5xx.
    private static let statusLabels = ["", "1xx", "2xx", "3xx", "4xx", "5xx", "501", "502", "503", "504"]

    private struct Series: Sendable {
        /// By the position in `statusLabels`.
        var classes: [UInt64] = Array(repeating: 0, count: HTTPMetrics.statusLabels.count)
        /// By the position in `bounds`; the last one has none.
        var buckets: [UInt64] = Array(repeating: 0, count: HTTPMetrics.bounds.count + 1)
        var microseconds: UInt64 = 0
    }

    private let labels: [String]
    private let series: Mutex<[Series]>

    /// - Parameter routes: in the order of their counters. An extra counter takes requests that match no route.
    init(routes: [Route]) {
        self.labels =
            routes.map { "method=\"\($0.method.rawValue)\",route=\"\($0.pattern)\"" } + ["method=\"other\",route=\"\""]
        self.series = Mutex(Array(repeating: Series(), count: routes.count + 1))
    }

    /// - Parameter route: the route's position, nil if none was found.
    func count(route: Int?, status: Int, duration: Duration) {
        let (seconds, attoseconds) = duration.components
        let microseconds = UInt64(clamping: seconds) * 1_000_000 + UInt64(clamping: attoseconds / 1_000_000_000_000)
        let bucket = Self.bounds.firstIndex { microseconds <= $0 } ?? Self.bounds.count
        let statusClass = (501...504).contains(status) ? 5 + status % 100 : max(1, min(status / 100, 5))
        let position = route ?? self.labels.count - 1
        self.series.withLock { series in
            series[position].classes[statusClass] &+= 1
            series[position].buckets[bucket] &+= 1
            series[position].microseconds &+= microseconds
        }
    }

    /// The requests of these routes, by the position of their duration in `bounds`.
    func buckets(of routes: [Int]) -> [UInt64] {
        let series = self.series.withLock { $0 }
        return (0...Self.bounds.count).map { bucket in routes.reduce(UInt64(0)) { $0 &+ series[$1].buckets[bucket] } }
    }

    /// The counters in the Prometheus text format; routes that were never requested are left out.
    func text() -> String {
        let series = self.series.withLock { $0 }
        var requests = "# HELP thalweg_http_requests_total Answered requests.\n"
        requests += "# TYPE thalweg_http_requests_total counter\n"
        var durations = "# HELP thalweg_http_request_duration_seconds Time from a request to its answer.\n"
        durations += "# TYPE thalweg_http_request_duration_seconds histogram\n"
        for (label, series) in zip(self.labels, series) {
            let total = series.buckets.reduce(0, &+)
            guard total > 0 else { continue }
            for (statusClass, count) in series.classes.enumerated() where count > 0 {
                requests +=
                    "thalweg_http_requests_total{\(label),status=\"\(Self.statusLabels[statusClass])\"} \(count)\n"
            }
            let name = "thalweg_http_request_duration_seconds"
            var sum: UInt64 = 0
            for (bound, count) in zip(Self.bounds, series.buckets) {
                sum &+= count
                durations += "\(name)_bucket{\(label),le=\"\(Double(bound) / 1_000_000)\"} \(sum)\n"
            }
            durations += "\(name)_bucket{\(label),le=\"+Inf\"} \(total)\n"
            durations += "\(name)_sum{\(label)} \(Double(series.microseconds) / 1_000_000)\n"
            durations += "\(name)_count{\(label)} \(total)\n"
        }
        return requests + durations
    }
}
