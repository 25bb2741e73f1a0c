import Glibc
import ProcessKit

extension ChildProcess {
    /// Stops the process. Its threads run on for a while after the signal, so this waits for the last of them.
    func freeze() async throws {
        self.signal(SIGSTOP)
        let tasks = "/proc/\(self.identifier)/task"
        let stopped: [Character?] = [nil, "T", "Z", "X"]
        _ = try await eventually("a stopped process") { () -> Bool? in
            let threads: [pid_t] = Files.names(in: tasks).compactMap { pid_t($0) }
            let isStopped = threads.allSatisfy { stopped.contains(ChildProcess.stateLetter($0)) }
            return isStopped ? true : nil
        }
    }
}
