import Basics
import Glibc
import RaftCore

/// A counting semaphore on which one thread waits.
///
/// `@unchecked Sendable`: this class owns the semaphore's memory, and POSIX semaphores are thread-safe.
final class ThreadSignal: @unchecked Sendable {
    private let semaphore: UnsafeMutablePointer<sem_t>

    init() {
        self.semaphore = UnsafeMutablePointer<sem_t>.allocate(capacity: 1)
        // Fails only for an out-of-range value.
        sem_init(self.semaphore, 0, 0)
    }

    deinit {
        sem_destroy(self.semaphore)
        self.semaphore.deallocate()
    }

    func wait() {
        // A signal can interrupt the wait.
        while sem_wait(self.semaphore) != 0 {}
    }

    func post() { sem_post(self.semaphore) }
}

/// A queued request to the log, with the semaphore on which its caller waits.
///
/// `@unchecked Sendable`: it is handed over under the log's lock. The thread that has the turn writes `outcome` before
/// it posts `signal`, and the caller reads it only after waiting for that.
final class PendingWork: @unchecked Sendable {
    enum Request {
        case append([LogWrite])
        case create(GroupHead)
        case delete(GroupID, IncarnationID)
        case compact(GroupID, IncarnationID, through: LogIndex, ClusterConfiguration)
    }

    let request: Request
    /// Set for non-blocking requests.
    let completion: (@Sendable (Result<Void, RaftLogError>) -> Void)?
    let signal: ThreadSignal?
    /// The approximate memory used by the entries.
    let bytes: Int
    /// Nil when the caller is woken to take the turn and do the work itself.
    var outcome: Result<Void, RaftLogError>?

    init(_ request: Request, completion: (@Sendable (Result<Void, RaftLogError>) -> Void)? = nil) {
        self.request = request
        self.completion = completion
        self.signal = completion == nil ? ThreadSignal() : nil
        var bytes = 64
        if case .append(let writes) = request {
            for write in writes { for entry in write.entries { bytes += entry.payload.count + 64 } }
        }
        self.bytes = bytes
    }
}

/// Tracks which thread has the turn, the exclusive right to write to the log. That thread performs the requests of all
/// waiting threads (flat combining). Used under the log's lock.
struct LogTurns {
    enum Next {
        case nobody
        /// This request's thread performs everything that is queued.
        case writer(PendingWork)
        /// Only non-blocking requests are queued; the background thread performs them.
        case backgroundWriter
        /// A thread that performs a repair step or closes the log. After a close, queued requests are refused.
        case closer(ThreadSignal)
    }

    private(set) var isTaken = false
    private(set) var queue: [PendingWork] = []
    private(set) var queuedBytes = 0
    private var closers: [ThreadSignal] = []
    /// The turn is taken on behalf of the background thread, which has yet to wake.
    private var isForBackground = false

    /// Takes the turn if it is free.
    mutating func take() -> Bool {
        guard !self.isTaken else { return false }
        self.isTaken = true
        return true
    }

    /// Takes the turn for the background thread if it is free.
    mutating func takeForBackground() -> Bool {
        guard self.take() else { return false }
        self.isForBackground = true
        return true
    }

    /// Returns whether the turn was taken for the background thread, and clears that flag.
    mutating func claimForBackground() -> Bool {
        defer { self.isForBackground = false }
        return self.isForBackground
    }

    mutating func enqueue(_ work: PendingWork) {
        self.queue.append(work)
        self.queuedBytes += work.bytes
    }

    mutating func enqueueCloser(_ signal: ThreadSignal) { self.closers.append(signal) }

    /// Dequeues requests up to a total size, but at least one.
    mutating func drain(maxBytes: Int) -> [PendingWork] {
        precondition(self.isTaken, "a thread writes without the turn")
        var bytes = 0
        var count = 0
        while count < self.queue.count, count == 0 || bytes + self.queue[count].bytes <= maxBytes {
            bytes += self.queue[count].bytes
            count += 1
        }
        let batch = Array(self.queue[..<count])
        self.queue.removeFirst(count)
        self.queuedBytes -= bytes
        return batch
    }

    /// Hands the turn to the next waiter, or releases it if there is none.
    mutating func pass() -> Next {
        precondition(self.isTaken, "a turn is passed on that nobody has")
        if !self.closers.isEmpty { return .closer(self.closers.removeFirst()) }
        if let work = self.queue.first(where: { $0.signal != nil }) { return .writer(work) }
        if !self.queue.isEmpty {
            self.isForBackground = true
            return .backgroundWriter
        }
        self.isTaken = false
        return .nobody
    }
}
