import Glibc
import Synchronization

/// Records SIGINT, SIGTERM and SIGHUP. Every loop checks for them, so that servers are stopped and folders removed on
/// exit.
enum Interruption {
    private static let isRequested = Atomic<Bool>(false)

    /// Installs the handlers. A broken pipe becomes an ordinary error.
    static func install() {
        // The first access initialises the flag, which is not safe in a signal handler.
        Self.isRequested.store(false, ordering: .relaxed)
        var action = sigaction()
        action.__sigaction_handler.sa_handler = { _ in
            Interruption.isRequested.store(true, ordering: .relaxed)
        }
        // Without SA_RESTART a blocking call returns, so the loop around it checks the flag.
        for number in [SIGINT, SIGTERM, SIGHUP] { sigaction(number, &action, nil) }
        var ignore = sigaction()
        ignore.__sigaction_handler.sa_handler = SIG_IGN
        sigaction(SIGPIPE, &ignore, nil)
    }

    /// - Throws: when a signal has come.
    static func check() throws {
        if Self.isRequested.load(ordering: .relaxed) { throw BenchError("Interrupted") }
    }
}
