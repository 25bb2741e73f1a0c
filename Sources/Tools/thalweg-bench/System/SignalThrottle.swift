import Foundation
import Glibc
import Synchronization

/// Stops each of some processes with SIGSTOP while it has used more than its share of a processor.
final class SignalThrottle: Sendable {
    /// The processor time that one process may still use, in nanoseconds.
    struct Allowance {
        let share: Double
        var credit = 0.0

        /// Accounts for an interval. Debt is kept in full, and credit is capped at one period's worth.
        /// - Returns: whether the process may run.
        mutating func account(elapsed: UInt64, used: UInt64) -> Bool {
            let most = self.share * Double(ProcessorLimit.periodMicroseconds) * 1_000
            self.credit = min(most, self.credit + self.share * Double(elapsed) - Double(used))
            return self.credit >= 0
        }
    }

    private struct Throttled: Sendable {
        let process: pid_t
        let clock: clockid_t
        var used: UInt64
        var allowance: Allowance
        var isRunning = true
    }

    private static let stepMicroseconds: UInt32 = 2_000

    private let isOver = Atomic<Bool>(false)
    private let finished = DispatchSemaphore(value: 0)

    init(_ processIDs: [pid_t], share: Double) throws {
        let processes = try processIDs.map { process -> Throttled in
            var clock: clockid_t = 0
            let code = clock_getcpuclockid(process, &clock)
            guard code == 0 else { throw BenchError.system("read the processor time of process \(process)", code) }
            let used = processorNanoseconds(clock: clock)
            return Throttled(process: process, clock: clock, used: used, allowance: Allowance(share: share))
        }
        Thread { [self] in
            self.run(processes)
            self.finished.signal()
        }.start()
    }

    /// Lets all processes run freely again.
    func stop() {
        guard !self.isOver.exchange(true, ordering: .relaxed) else { return }
        self.finished.wait()
    }

    private func run(_ initial: [Throttled]) {
        var processes = initial
        var last = monotonicNanoseconds()
        while !self.isOver.load(ordering: .relaxed) {
            usleep(Self.stepMicroseconds)
            let now = monotonicNanoseconds()
            for index in processes.indices {
                var entry = processes[index]
                // The clock of a process that has ended reads 0.
                let used = max(entry.used, processorNanoseconds(clock: entry.clock))
                let mayRun = entry.allowance.account(elapsed: now - last, used: used - entry.used)
                if mayRun != entry.isRunning { _ = kill(entry.process, mayRun ? SIGCONT : SIGSTOP) }
                entry.used = used
                entry.isRunning = mayRun
                processes[index] = entry
            }
            last = now
        }
        for entry in processes { _ = kill(entry.process, SIGCONT) }
    }
}
