import Synchronization
import System

extension Attempt {
    /// Lets blocking work call something asynchronous, which is cancelled if the attempt is stopped. Call it only
    /// within `onOwnThread`.
    package func wait<Value: Sendable>(for work: @escaping @Sendable () async throws -> Value) throws -> Value {
        try check()
        let done = MonotonicSemaphore(value: 0)
        let outcome = Mutex(Result<Value, any Error>.failure(JobFailure.stopped))
        let task = Task.detached {
            let result: Result<Value, any Error>
            do { result = .success(try await work()) } catch { result = .failure(error) }
            if !Task.isCancelled { outcome.withLock { $0 = result } }
            done.signal()
        }
        while !done.wait(seconds: 0.1) {
            do { try check() } catch { task.cancel() }
        }
        return try outcome.withLock { $0 }.get()
    }
}
