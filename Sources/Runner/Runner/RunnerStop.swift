import CommandLineClient
import Synchronization

/// Decides which jobs a stopping runner still works on. It finishes those whose repetition is not harmless.
final class RunnerStop: Sendable {
    enum Stage: Comparable {
        case working
        /// After the first signal: no job is taken.
        case stopping
        /// After the grace: jobs that are harmless to repeat are given back.
        case finishing
        /// After the second signal: all jobs are given back.
        case ending
    }

    private static let namedJobs = 3

    private let state = Mutex((stage: Stage.working, awaited: [String: String]()))

    var isStopping: Bool { self.state.withLock { $0.stage != .working } }

    func advance(to stage: Stage) { self.state.withLock { $0.stage = max($0.stage, stage) } }

    /// The jobs that the stop waits for, in words; nil if there are none.
    var awaited: String? {
        let jobs = self.state.withLock { $0.awaited.values.sorted() }
        guard !jobs.isEmpty else { return nil }
        let more = jobs.count > Self.namedJobs ? " and \(jobs.count - Self.namedJobs) more" : ""
        return jobs.prefix(Self.namedJobs).joined(separator: ", ") + more
    }

    /// Whether a running job may go on. Call `forget` when it has ended.
    func spares(_ job: ActivatedJob, isHarmless: @autoclosure () -> Bool) -> Bool {
        let (stage, isAwaited) = self.state.withLock { ($0.stage, $0.awaited[job.key] != nil) }
        guard stage != .working, stage != .ending, !isAwaited else { return stage != .ending }
        if isHarmless() { return stage == .stopping }
        let step = TerminalText.sanitized("\(job.processID)/\(job.elementID)").unicodeScalars.prefix(200)
        let name = "\(String(step)) of instance \(job.processInstanceKey)"
        self.state.withLock { $0.awaited[job.key] = name }
        Console.note("stops after \(name) has ended; a second signal interrupts it")
        return true
    }

    func forget(_ job: ActivatedJob) { self.state.withLock { $0.awaited[job.key] = nil } }
}
