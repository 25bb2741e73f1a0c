package import CommandParsing

/// Runs a command line, and turns its errors into messages and exit codes.
///
/// Exit codes: 0 done; 1 the server refused, or `status` found the cluster unhealthy or unreachable; 2 wrong arguments,
/// files or JSON; 3 the server cannot be reached or serve, certainly nothing was done; 4 the outcome is unknown; 130
/// ended by a second interrupt; 141 the reader of the output is gone.
package enum ClientCommands {

    /// Runs a command that reads files of this machine: a failure becomes a message on standard error, as of all
    /// commands, and an exit code.
    package static func readingFiles(isJSON: Bool, _ body: () throws -> Void) throws {
        Interrupts.ignoreBrokenPipes()
        let failure: ClientFailure
        do {
            return try body()
        } catch let error as ClientFailure {
            failure = error
        } catch {
            failure = .usage("\(error)")
        }
        CommonOptions.report(failure, isJSON: isJSON)
        throw ExitCode(failure.code.rawValue)
    }

    /// The exit code for an error that parsing or running a command threw: argument-parser's own code for wrong usage
    /// becomes 2, everything else stays.
    package static func exitCode(for error: any Error, of root: any ParsableCommand.Type) -> ExitCode {
        documented(root.exitCode(for: error))
    }

    private static func documented(_ code: ExitCode) -> ExitCode {
        code == .validationFailure ? ExitCode(ClientFailure.Code.usage.rawValue) : code
    }

    /// Parses the process's arguments with `root`, runs the command and exits with a documented exit code.
    package static func main(_ root: any ParsableCommand.Type) async -> Never {
        do {
            var command = try root.parseAsRoot()
            if var asyncCommand = command as? any AsyncParsableCommand {
                try await asyncCommand.run()
            } else {
                try command.run()
            }
        } catch {
            // Each such call renders the help text.
            let parserCode = root.exitCode(for: error)
            let (code, isUsage) = (documented(parserCode), parserCode == .validationFailure)
            let unknown =
                isUsage ? Spelling.unknownCommand(in: Array(CommandLine.arguments.dropFirst()), of: root) : nil
            let text = unknown.map { "Error: \($0)" } ?? root.fullMessage(for: error)
            if !text.isEmpty {
                if code == .success {
                    try? Console.line(Overview.replacing(text, of: root))
                } else {
                    Console.note(text)
                }
            }
            Self.exit(code)
        }
        Self.exit(.success)
    }
}
