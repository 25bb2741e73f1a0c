import Glibc
import ProcessKit
import Synchronization

/// A small process that outlives a killed drill, kills the processes that the drill started, and continues those
/// that it has paused.
package final class ProcessGuard: Sendable {
    private let process: ChildProcess

    /// - Parameter executable: this program, which has the guard as a hidden command.
    init(executable: String, folder: String) throws {
        self.process = try ChildProcess(
            [executable, "drill-probe", "guard"],
            input: .pipe,
            output: .file("\(folder)/guard-output"),
            errors: "\(folder)/guard-errors"
        )
    }

    func watch(_ identifier: Int32) { self.process.writeLine(String(identifier)) }

    func watchPause(of identifier: Int32) { self.process.writeLine("paused \(identifier)") }

    /// The drill has cleaned up by itself.
    func dismiss() {
        self.process.writeLine("done")
        self.process.closeInput()
        _ = self.process.waitForEnd(seconds: 5)
    }

    /// The guard's main loop. Reads process ids, one a line, and kills them if the input ends without `done`.
    package static func run() {
        var identifiers: [Int32] = []
        var paused: [Int32] = []
        while let line = readLine() {
            if line == "done" { return }
            if line.hasPrefix("paused "), let identifier = Int32(line.dropFirst(7)) { paused.append(identifier) }
            if let identifier = Int32(line) { identifiers.append(identifier) }
        }
        for identifier in paused { kill(identifier, SIGCONT) }
        for identifier in identifiers {
            // The process id may have been reused.
            let command = Files.text("/proc/\(identifier)/cmdline") ?? ""
            if command.contains("serve"), command.contains("--data") { kill(identifier, SIGKILL) }
        }
    }
}
