/// The exit status and output of a finished command.
package struct CommandResult: Sendable, CustomStringConvertible {
    package let ending: ChildProcess.Ending
    /// What it wrote to standard output.
    package let output: String
    /// What it wrote to standard error.
    package let errors: String

    package var isSuccess: Bool { self.ending == .exited(0) }
    package var lines: [String] { self.output.split(separator: "\n").map { String($0) } }
    package var description: String { "\(self.ending)\n\(self.output)\n\(self.errors)" }

    /// Runs a command to completion, and kills it on a timeout.
    /// - Parameter input: its standard input; empty by default.
    package static func of(
        _ arguments: [String],
        input: String? = nil,
        directory: String? = nil,
        environment: [String: String] = [:],
        seconds: Double = 60
    ) throws -> CommandResult {
        let folder = try Files.makeTemporaryFolder()
        defer { Files.removeTree(folder) }
        let (output, errors, inputFile) = ("\(folder)/output", "\(folder)/errors", "\(folder)/input")
        if let input { try Files.write(input.utf8, to: inputFile) }
        let process = try ChildProcess(
            arguments,
            input: input == nil ? .nothing : .file(inputFile),
            output: .file(output),
            errors: errors,
            directory: directory,
            environment: environment
        )
        guard let ending = process.waitForEnd(seconds: seconds) else {
            throw SystemFailure(
                "'\(arguments.joined(separator: " "))' did not exit within \(seconds) s: "
                    + (Files.text(errors) ?? "").suffix(1_000)
            )
        }
        return CommandResult(ending: ending, output: Files.text(output) ?? "", errors: Files.text(errors) ?? "")
    }

    /// Runs a command that has to succeed.
    /// - Throws: unless its exit code is 0, with its output.
    @discardableResult
    package static func require(
        _ arguments: [String],
        environment: [String: String] = [:],
        seconds: Double = 60
    ) throws -> CommandResult {
        let result = try Self.of(arguments, environment: environment, seconds: seconds)
        guard result.isSuccess else {
            let text = (result.errors.isEmpty ? result.output : result.errors).prefix(1_000)
            throw SystemFailure("'\(arguments.joined(separator: " "))' failed with \(result.ending): \(text)")
        }
        return result
    }
}
