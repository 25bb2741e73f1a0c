import CommandLineClient
import Synchronization
import System

/// What a runner has done since it started, by kind of job.
final class RunnerStatistics: Sendable {
    private struct Figures {
        var running = 0
        var seconds = 0.0
        var attempts: [String: Int] = [:]
    }

    private static let outcomes = ["completed", "failed", "released"]

    private let kinds: [String]
    private let figures = Mutex<[String: Figures]>([:])

    init(_ kinds: [String]) { self.kinds = kinds }

    /// Counts one attempt.
    func counting(_ kind: String, _ attempt: () async -> JobOutcome) async -> JobOutcome {
        self.figures.withLock { $0[kind, default: Figures()].running += 1 }
        let start = ContinuousClock.now
        let outcome = await attempt()
        let word =
            switch outcome {
            case .completed: "completed"
            case .failed, .threw: "failed"
            case .released, .forwarded: "released"
            }
        self.figures.withLock { all in
            all[kind]?.running -= 1
            all[kind]?.seconds += (ContinuousClock.now - start) / .seconds(1)
            all[kind]?.attempts[word, default: 0] += 1
        }
        return outcome
    }

    /// Until its task is cancelled.
    func publish(to reader: @Sendable (String) -> Void) async {
        await every(.seconds(2)) { reader(self.text) }
    }

    /// In the text format of Prometheus.
    private var text: String {
        let all = self.figures.withLock { all in
            (self.kinds + all.keys.filter { !self.kinds.contains($0) }.sorted()).map {
                ("kind=\"\($0)\"", all[$0] ?? Figures())
            }
        }
        let attempts = all.flatMap { kind, own in
            Self.outcomes.map { "{\(kind),outcome=\"\($0)\"} \(own.attempts[$0] ?? 0)" }
        }
        return Self.metric("jobs_running", "Jobs that the runner works on.", all.map { "{\($0)} \($1.running)" })
            + Self.metric("attempts_total", "Attempts that have ended.", attempts)
            + Self.metric("attempt_seconds_total", "The time that they took.", all.map { "{\($0)} \($1.seconds)" })
    }

    /// - Parameter samples: what follows the name in each line.
    static func metric(_ name: String, _ help: String, _ samples: [String]) -> String {
        let (name, type) = ("thalweg_runner_\(name)", name.hasSuffix("_total") ? "counter" : "gauge")
        return "# HELP \(name) \(help)\n# TYPE \(name) \(type)\n" + samples.map { "\(name)\($0)\n" }.joined()
    }
}
