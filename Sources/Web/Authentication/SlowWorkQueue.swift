import Dispatch
import Synchronization

/// Runs slow jobs one at a time, on a thread that serves no connection. It uses at most one core and has a bounded
/// queue.
package final class SlowWorkQueue: Sendable {
    private struct Job {
        let rank: Int
        /// Called with false if the job is rejected.
        let finish: @Sendable (Bool) -> Void
    }

    private let limit: Int
    private let queue: DispatchQueue
    /// Ordered by rank, then by arrival.
    private let jobs = Mutex<[Job]>([])

    package init(_ name: String, limit: Int) {
        self.limit = limit
        queue = DispatchQueue(label: name)
    }

    /// - Parameter rank: lower ones go first, and the highest is rejected when the queue is full.
    /// - Returns: nil if the job was rejected.
    package func run<Value: Sendable>(rank: Int = 0, _ work: @escaping @Sendable () -> Value) async -> Value? {
        await withCheckedContinuation { waiter in
            let job = Job(rank: rank) { waiter.resume(returning: $0 ? work() : nil) }
            let surplus = jobs.withLock { jobs -> Job? in
                jobs.insert(job, at: jobs.firstIndex { $0.rank > rank } ?? jobs.count)
                return jobs.count > limit ? jobs.removeLast() : nil
            }
            if let surplus { return surplus.finish(false) }
            queue.async { [self] in jobs.withLock { $0.removeFirst() }.finish(true) }
        }
    }
}
