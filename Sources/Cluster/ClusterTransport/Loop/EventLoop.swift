import CLibuv
import Foundation
import Glibc
import Synchronization

/// A libuv loop on a thread of its own. What it runs belongs to its thread; others reach it with `post`. While that
/// thread sleeps, another one may stand in for it to write a few bytes (`write`, `docs/internals/cluster.md`).
///
/// `@unchecked Sendable`: the inbox is behind a mutex, `uv_async_send` is allowed from any thread while the inbox is
/// open, and everything else is touched before the thread starts or by whoever has the `turn`.
final class EventLoop: @unchecked Sendable {
    typealias Job = @Sendable (TransportCore) -> Void

    private struct Inbox {
        var jobs: [Job] = []
        var isOpen = true
        var isStarted = false
    }

    /// More are not encrypted on a thread that has other work.
    private static let standInBytes = 32 << 10
    /// Who writes again within so many nanoseconds has several things to send, which had better leave together.
    private static let burstNanoseconds: UInt64 = 20_000

    let handle: UnsafeMutablePointer<uv_loop_t>
    private let wake: UnsafeMutablePointer<uv_async_t>
    private let inbox = Mutex(Inbox())
    private var core: TransportCore?
    /// The loop's thread has it, except while it sleeps. Not a `Mutex`, which must not be tried by its holder.
    private let turn = NSLock()
    /// When the loop's thread wakes by itself, by the loop's clock; nil unless it sleeps.
    private var sleepsUntil: UInt64?
    /// When another thread has last stood in, in nanoseconds.
    private var lastStandIn: UInt64 = 0

    init() throws(TransportError) {
        self.handle = .allocate(capacity: 1)
        self.wake = .allocate(capacity: 1)
        let code = uv_loop_init(self.handle)
        guard code == 0 else {
            self.handle.deallocate()
            self.wake.deallocate()
            throw TransportError(.invalid, "Expected an event loop, but got: \(Self.text(of: code))")
        }
        uv_async_init(self.handle, self.wake) { wake in
            // The data is set below, before the loop runs.
            guard let data = wake?.pointee.data else { return }
            Unmanaged<EventLoop>.fromOpaque(data).takeUnretainedValue().runJobs()
        }
        self.wake.pointee.data = Unmanaged.passUnretained(self).toOpaque()
    }

    static func text(of code: Int32) -> String { uv_strerror(code).map { String(cString: $0) } ?? "error \(code)" }

    /// Has the loop's thread run the job soon, in the order of posting. False when the loop has ended.
    @discardableResult
    func post(_ job: @escaping Job) -> Bool {
        self.inbox.withLock { inbox in
            guard inbox.isOpen else { return false }
            inbox.jobs.append(job)
            // The loop takes all jobs at once, so only the first has to wake it.
            if inbox.jobs.count == 1 { uv_async_send(self.wake) }
            return true
        }
    }

    /// Like `post`, for a job that sends something. If nothing else waits and the loop's thread sleeps, the caller
    /// runs the job itself: that takes less time than to wake the thread.
    ///
    /// - Parameter isPlain: whether the job will only write. It must call nobody then, for the caller may hold locks.
    @discardableResult
    func write(bytes: Int, if isPlain: (TransportCore) -> Bool, _ job: @escaping Job) -> Bool {
        bytes <= Self.standInBytes && self.standIn(if: isPlain, job) || self.post(job)
    }

    /// - Returns: whether the job was run.
    private func standIn(if isPlain: (TransportCore) -> Bool, _ job: Job) -> Bool {
        guard self.turn.try() else { return false }
        defer { self.turn.unlock() }
        guard let sleepsUntil, let core = self.core, uv_hrtime() &- self.lastStandIn >= Self.burstNanoseconds,
            self.inbox.withLock({ $0.isOpen && $0.jobs.isEmpty }), !core.hasTouched, isPlain(core)
        else { return false }
        uv_update_time(self.handle)
        job(core)
        core.flushTouched()
        // The job may have set a timer, or left bytes that the socket did not take.
        if self.wakeTime(after: uv_backend_timeout(self.handle)) < sleepsUntil { uv_async_send(self.wake) }
        self.lastStandIn = uv_hrtime()
        return true
    }

    /// Whether any job was run by its caller, for tests.
    var debugHasStandIn: Bool { self.turn.withLock { self.lastStandIn != 0 } }

    /// - Parameter timeout: in milliseconds; negative for none.
    private func wakeTime(after timeout: Int32) -> UInt64 { timeout < 0 ? .max : uv_now(self.handle) + UInt64(timeout) }

    /// Sets what jobs work on; before anything else happens.
    func attach(_ core: TransportCore) { self.core = core }

    /// Starts the thread; once.
    func start() {
        let isFirst = self.inbox.withLock { inbox in
            defer { inbox.isStarted = true }
            return inbox.isOpen && !inbox.isStarted
        }
        guard isFirst else { return }
        let hasStarted = DispatchSemaphore(value: 0)
        let thread = Thread {
            // The system sees a name only if the thread sets it itself, after `start()` has returned.
            hasStarted.wait()
            Thread.current.name = "cluster"
            self.run()
        }
        thread.start()
        hasStarted.signal()
    }

    var isStarted: Bool { self.inbox.withLock { $0.isStarted } }

    /// Runs the loop until all its handles are closed, and frees it. On the loop's thread, or before it was ever
    /// started.
    func run() {
        self.turn.lock()
        defer { self.turn.unlock() }
        // Before 1.44, libuv does not tell that it has sockets to watch which the system does not know of yet.
        let mode = uv_version() >= 0x01_2C00 ? UV_RUN_NOWAIT : UV_RUN_DEFAULT
        while uv_run(self.handle, mode) != 0 { self.sleep() }
        let code = uv_loop_close(self.handle)
        precondition(code == 0, "Expected a loop without handles, but got \(Self.text(of: code))")
        self.handle.deallocate()
        self.wake.deallocate()
        self.core = nil
    }

    /// Waits outside of libuv until it has something to do, so that others may use it meanwhile.
    private func sleep() {
        uv_update_time(self.handle)
        let timeout = uv_backend_timeout(self.handle)
        guard timeout != 0 else { return }
        var watched = pollfd(fd: uv_backend_fd(self.handle), events: Int16(POLLIN), revents: 0)
        self.sleepsUntil = self.wakeTime(after: timeout)
        self.turn.unlock()
        // Whatever ends the wait, the loop looks for itself.
        _ = poll(&watched, 1, timeout)
        self.turn.lock()
        self.sleepsUntil = nil
    }

    /// Takes no more jobs; those that were taken are run. The loop then ends with its last handle.
    func close() {
        let jobs = self.inbox.withLock { inbox -> [Job]? in
            guard inbox.isOpen else { return nil }
            inbox.isOpen = false
            defer { inbox.jobs = [] }
            return inbox.jobs
        }
        guard let jobs else { return }
        uv_close(UnsafeMutableRawPointer(self.wake).assumingMemoryBound(to: uv_handle_t.self), nil)
        if let core = self.core { for job in jobs { job(core) } }
    }

    private func runJobs() {
        guard let core = self.core else { return }
        let jobs = self.inbox.withLock { inbox in
            defer { inbox.jobs = [] }
            return inbox.jobs
        }
        for job in jobs { job(core) }
        core.flushTouched()
    }
}
