package import Foundation
import Synchronization
import System

/// Access to a path that may be on a network share, where any call can wait for ever.
package enum Share {
    /// The paths whose last call has not returned in time, and still waits.
    private static let overdue = Mutex<Set<String>>([])

    /// Makes a short call on a thread of its own. A path that hangs costs one thread and one wait, however often it is
    /// asked.
    ///
    /// - Returns: nil if the path does not respond.
    package static func ask<Value: Sendable>(
        _ path: String,
        seconds: Double = 2,
        _ call: @escaping @Sendable () -> Value
    ) -> Value? {
        guard !overdue.withLock({ $0.contains(path) }) else { return nil }
        let result = Mutex<Value?>(nil)
        let returned = MonotonicSemaphore(value: 0)
        Thread.detachNewThread {
            let value = call()
            overdue.withLock { paths in
                result.withLock { $0 = value }
                paths.remove(path)
            }
            returned.signal()
        }
        _ = returned.wait(seconds: seconds)
        return overdue.withLock { paths in
            let value = result.withLock { $0 }
            if value == nil { paths.insert(path) }
            return value
        }
    }

    /// The absolute path with its links resolved, or as it is written if it does not respond.
    package static func resolved(_ path: String) -> URL {
        let written = URL(filePath: path).absoluteURL
        return ask(path) { written.resolvingSymlinksInPath() } ?? written.standardized
    }
}
