import NIOCore
import Synchronization

/// Runs the parts of a task on the event loop of its connection, so that its response is written without another change
/// of thread.
final class LoopExecutor: TaskExecutor {
    private let loop: any EventLoop
    /// Jobs that the loop has and has not begun. Below zero for a moment if it begins one before that is counted.
    private let waitingJobs = Atomic<Int>(0)

    init(_ loop: any EventLoop) { self.loop = loop }

    /// Whether the loop will find a job of this executor when it looks next.
    var hasJob: Bool { self.waitingJobs.load(ordering: .acquiring) > 0 }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        self.loop.execute {
            self.waitingJobs.subtract(1, ordering: .relaxed)
            job.runSynchronously(on: self.asUnownedTaskExecutor())
        }
        // Afterwards, or a loop that polls would find nothing yet and go to sleep.
        self.waitingJobs.add(1, ordering: .releasing)
    }
}
