import ProcessKit

/// Has a program make the checks of a server's start, in this process's folder and environment, while the server runs.
package enum StartTrial {
    /// The program has not finished its checks, so it is unknown whether it could start.
    package struct Timeout: Error, CustomStringConvertible {
        let seconds: Int

        package var description: String {
            "the trial of its next start did not end within \(seconds) s. Check the machine's load, and whether the "
                + "files in the node's options can be read"
        }
    }

    /// For a trial just before the node stops, while a lease runs.
    package static let briefSeconds = 10
    /// Enough for a busy machine, and less than the check of an installed program may take.
    package static let patientSeconds = 45

    /// Blocks.
    ///
    /// - Parameter command: the server's command line.
    /// - Throws: why the program could not start with it.
    package static func run(_ program: String, as command: [String] = CommandLine.arguments, seconds: Int) throws {
        guard command.dropFirst().first == "serve" else { return }
        let flag = "--check-start"
        let deadline = ContinuousClock.now + .seconds(seconds)
        let result: CommandResult
        do {
            result = try CommandResult.of([program, "serve", flag] + command.dropFirst(2), seconds: Double(seconds))
        } catch {
            throw ContinuousClock.now < deadline ? error : Timeout(seconds: seconds)
        }
        // Release 0.5.0, to which a cluster may be going back, cannot tell.
        guard !result.isSuccess, !result.errors.contains("Unknown option '\(flag)'") else { return }
        // What follows the reason is advice for 'serve', which the command that asks cannot take.
        let lines = result.errors.split(separator: "\n").prefix {
            !$0.hasPrefix("Usage:") && !$0.hasPrefix("These options come from")
        }
        let reason = lines.joined(separator: " ").trimmingPrefix("Error: ").prefix(1_000)
        throw SystemFailure("it could not start again: \(reason.isEmpty ? "\(result.ending)" : String(reason))")
    }
}
