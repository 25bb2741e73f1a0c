import Glibc
import ProcessKit

extension ChildProcess {
    /// Waits until the process exits or this program is interrupted, and kills it on a timeout.
    /// - Returns: its exit code, or nil if a signal ended it.
    func wait(seconds: Double) throws -> Int32? {
        let deadline = monotonicNanoseconds() + .nanoseconds(seconds: seconds)
        while true {
            if let ending = self.ending {
                if case .exited(let code) = ending { return code }
                return nil
            }
            guard monotonicNanoseconds() < deadline else {
                self.kill()
                throw BenchError("Process \(self.identifier) did not exit within \(seconds) s")
            }
            try pause(seconds: 0.002)
        }
    }
}
