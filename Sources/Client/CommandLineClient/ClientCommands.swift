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

    /// The exit code for an error that parsing or running a command threw: the parser's own code for wrong usage
    /// becomes 2, everything else stays.
    package static func exitCode(for error: any Error, of root: any ParsableCommand.Type) -> ExitCode {
        let code = CommandExit(error, of: root).code
        return code == .validationFailure ? ExitCode(ClientFailure.Code.usage.rawValue) : code
    }

    /// Parses the process's arguments with `root`, runs the command and exits with a documented exit code.
    package static func main(_ root: any ParsableCommand.Type) async -> Never {
        let arguments = Array(CommandLine.arguments.dropFirst())
        do {
            var command = try root.parseAsRoot(arguments)
            if var asyncCommand = command as? any AsyncParsableCommand {
                try await asyncCommand.run()
            } else {
                try command.run()
            }
        } catch {
            let ending = CommandExit(error, of: root)
            if ending.code == .success, !ending.message.isEmpty {
                try? Console.line(Overview.replacing(ending.message, of: root))
            } else if !ending.message.isEmpty {
                Console.note(Self.errorText(of: ending, arguments: arguments, root: root))
            }
            Self.exit(Self.exitCode(for: ending, of: root))
        }
        Self.exit(.success)
    }

    /// The text for an error that no command has reported: for a person, or one JSON object under `--json`.
    static func errorText(of ending: CommandExit, arguments: [String], root: any ParsableCommand.Type) -> String {
        let isUsage = ending.code == .validationFailure
        let unknown = isUsage ? Spelling.unknownCommand(in: arguments, of: root) : nil
        // The flag is looked for here, because wrong arguments give no command that could be asked.
        guard arguments.prefix(while: { $0 != "--" }).contains("--json") else {
            return unknown.map { "Error: \($0)" } ?? ending.description
        }
        let failure = ClientFailure(code: isUsage ? .usage : .refused, message: unknown ?? ending.message)
        return CommonOptions.text(of: failure, isJSON: true)
    }
}
