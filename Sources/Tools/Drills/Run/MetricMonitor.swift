import ProcessKit
import Synchronization

/// Notes which metrics are above zero on which node at any time during a drill. Alarms clear and counters restart with
/// their node, so one look at the end is not enough.
///
/// A metric is selected by its name, optionally with labels: `thalweg_alarm{kind="site-lost"}`.
final class MetricMonitor: Sendable {
    private let selectors: [String]
    private let addresses: AddressBook
    private let seen = Mutex<[String: Set<Int>]>([:])

    init(_ scenario: Scenario, _ addresses: AddressBook) {
        let expected = scenario.expectations.alarms.compactMap { sign in
            if case .metric(let selector) = sign { selector } else { nil }
        }
        self.selectors =
            expected + scenario.expectations.noAlarms.map(Self.alarm(ofKind:))
            + ForbiddenMetric.allCases.map(\.rawValue)
        self.addresses = addresses
    }

    static func alarm(ofKind kind: String) -> String { "thalweg_alarm{kind=\"\(kind)\"}" }

    /// The nodes, counted from 0, on which the metric was seen above zero.
    func nodes(showing selector: String) -> [Int] { self.seen.withLock { $0[selector] ?? [] }.sorted() }

    func run(isOver: Latch) {
        while !isOver.value {
            self.sample()
            MonotonicClock.sleep(seconds: 0.5)
        }
    }

    /// Samples every node that responds.
    func sample() {
        for (node, address) in self.addresses.all.enumerated() {
            guard let reply = try? HTTPConnection.send(.get("/metrics"), to: address, timeoutSeconds: 1) else {
                continue
            }
            let lines = Self.lines(of: String(decoding: reply.body, as: UTF8.self))
            for selector in self.selectors where Self.values(of: selector, in: lines).contains(where: { $0 > 0 }) {
                self.seen.withLock { _ = $0[selector, default: []].insert(node) }
            }
        }
    }

    /// Whether any selected series is above zero, in the Prometheus text format.
    static func isAboveZero(_ selector: String, in text: String) -> Bool {
        self.values(of: selector, in: self.lines(of: text)).contains { $0 > 0 }
    }

    /// The sum of the selected series.
    static func sum(of selector: String, in text: String) -> Double {
        self.values(of: selector, in: self.lines(of: text)).reduce(0, +)
    }

    private static func lines(of text: String) -> [Substring] { text.split(separator: "\n") }

    private static func values(of selector: String, in lines: [Substring]) -> [Double] {
        let parts = selector.split { "{,}".contains($0) }
        guard let name = parts.first else { return [] }
        return lines.compactMap { line in
            guard line.hasPrefix(name), let space = line.lastIndex(of: " ") else { return nil }
            let series = line[..<space].split { "{,}".contains($0) }
            guard series.first == name, parts.dropFirst().allSatisfy(series.contains) else { return nil }
            return Double(line[space...].dropFirst())
        }
    }
}
