import Dispatch
import Glibc
import Synchronization
import System

/// Handles SIGTERM and SIGINT from the first moment of `serve`, so that a server that is stopped while it starts still
/// shuts down gracefully: it notifies its cluster and exits with code 0.
final class StopRequest: Sendable {
    /// How long startup may continue after the signal. Then it is abandoned, which is as safe as any crash.
    private static let startPatience = DispatchTimeInterval.seconds(5)

    /// Finishes once the server is listening and a stop was requested.
    let due: AsyncStream<Never>
    private let continuation: AsyncStream<Never>.Continuation
    private let state = Mutex((isRequested: false, isRepeated: false, isListening: false))
    private let sources = Mutex<[any DispatchSourceSignal]>([])

    init(logger: Logger) {
        (due, continuation) = AsyncStream.makeStream()
        // Until the server listens there is nothing to reload.
        signal(SIGHUP) { _ in }
        for number in [SIGTERM, SIGINT] {
            // Covers the moment until the source is registered.
            signal(number) { _ in _exit(0) }
            sources.withLock { sources in
                let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
                source.setEventHandler { self.request(logger) }
                source.resume()
                sources.append(source)
            }
        }
    }

    /// Whether a signal has come.
    var isRequested: Bool { state.withLock { $0.isRequested } }

    /// Whether a second signal has come.
    var isRepeated: Bool { state.withLock { $0.isRepeated } }

    /// Ends `due` without a signal.
    func endServing() { continuation.finish() }

    func serverListens() {
        let isRequested = state.withLock { state in
            state.isListening = true
            return state.isRequested
        }
        if isRequested { continuation.finish() }
    }

    private func request(_ logger: Logger) {
        let isListening = state.withLock { state in
            (state.isRepeated, state.isRequested) = (state.isRequested, true)
            return state.isListening
        }
        if isListening { return continuation.finish() }
        DispatchQueue.global().asyncAfter(deadline: .now() + Self.startPatience) {
            if !self.state.withLock({ $0.isListening }) { _exit(0) }
        }
        logger.notice("received a shutdown signal while starting")
    }
}
