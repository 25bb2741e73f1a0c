import ProcessKit

/// Has a program make the checks of a server's start, in this process's folder and environment, while the server runs.
package enum StartTrial {
    package static let seconds = 10

    /// Blocks.
    ///
    /// - Parameter command: the server's command line.
    /// - Throws: why the program could not start with it.
    package static func run(_ program: String, as command: [String] = CommandLine.arguments) throws {
        guard command.dropFirst().first == "serve" else { return }
        let flag = "--check-start"
        let result = try CommandResult.of([program, "serve", flag] + command.dropFirst(2), seconds: Double(seconds))
        // Release 0.5.0, to which a cluster may be going back, cannot tell.
        guard !result.isSuccess, !result.errors.contains("Unknown option '\(flag)'") else { return }
        let lines = result.errors.split(separator: "\n").prefix { !$0.hasPrefix("Usage:") }
        let reason = lines.joined(separator: " ").trimmingPrefix("Error: ").prefix(1_000)
        throw SystemFailure("it could not start again: \(reason.isEmpty ? "\(result.ending)" : String(reason))")
    }
}
