import CLibuv
import Glibc

private final class ThreadBody: Sendable {
    let run: @Sendable () -> Void

    init(_ run: @escaping @Sendable () -> Void) { self.run = run }
}

/// Starts a thread that nobody joins. The system shows the first 15 bytes of the name.
func startThread(named name: String, _ work: @escaping @Sendable () -> Void) {
    let body = ThreadBody {
        clibuv_name_thread(name)
        work()
    }
    var thread = pthread_t()
    let code = pthread_create(
        &thread,
        nil,
        { body in
            if let body { Unmanaged<ThreadBody>.fromOpaque(body).takeRetainedValue().run() }
            return nil
        },
        Unmanaged.passRetained(body).toOpaque()
    )
    precondition(code == 0, "Cannot start the thread '\(name)': \(NetworkError.text(of: code))")
    pthread_detach(thread)
}
