import CLibuv
import Foundation
import Synchronization

/// A libuv loop on its own thread. Its objects belong to that thread; other threads use `post`.
///
/// `@unchecked Sendable`: the inbox is behind a mutex, `uv_async_send` is allowed from any thread while the inbox is
/// open, and everything else is touched before the thread starts or on it.
final class EventLoop: @unchecked Sendable {
    typealias Job = @Sendable (TransportCore) -> Void

    private struct Inbox {
        var jobs: [Job] = []
        var isOpen = true
        var isStarted = false
    }

    let handle: UnsafeMutablePointer<uv_loop_t>
    private let wake: UnsafeMutablePointer<uv_async_t>
    private let inbox = Mutex(Inbox())
    private var core: TransportCore?

    init() throws(TransportError) {
        self.handle = .allocate(capacity: 1)
        self.wake = .allocate(capacity: 1)
        let code = uv_loop_init(self.handle)
        guard code == 0 else {
            self.handle.deallocate()
            self.wake.deallocate()
            throw TransportError(.invalid, "Cannot create an event loop: \(Self.text(of: code))")
        }
        uv_async_init(self.handle, self.wake) { wake in
            // The data is set below, before the loop runs.
            guard let data = wake?.pointee.data else { return }
            Unmanaged<EventLoop>.fromOpaque(data).takeUnretainedValue().runJobs()
        }
        self.wake.pointee.data = Unmanaged.passUnretained(self).toOpaque()
    }

    static func text(of code: Int32) -> String { uv_strerror(code).map { String(cString: $0) } ?? "error \(code)" }

    /// Runs the job on the loop's thread, in the order of posting. Returns false if the loop has ended.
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

    /// Sets the object that jobs work on. Call it first.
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
        uv_run(self.handle, UV_RUN_DEFAULT)
        let code = uv_loop_close(self.handle)
        precondition(code == 0, "Expected a loop without handles, but got \(Self.text(of: code))")
        self.handle.deallocate()
        self.wake.deallocate()
        self.core = nil
    }

    /// Stops accepting jobs, and runs the queued ones. The loop ends when its last handle is closed.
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
