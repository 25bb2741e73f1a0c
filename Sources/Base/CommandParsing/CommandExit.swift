import Glibc

/// Ends a command with this code, and prints nothing.
package struct ExitCode: Error, Hashable {
    package let rawValue: Int32

    package init(_ code: Int32) { self.rawValue = code }

    package static let success = ExitCode(0)
    package static let failure = ExitCode(1)
    package static let validationFailure = ExitCode(EX_USAGE)
}

/// Says what is wrong with the arguments. The command's usage is added to the message.
package struct ValidationError: Error, CustomStringConvertible {
    package let description: String

    package init(_ message: String) { self.description = message }
}

/// Asks for a command's help. Only the root knows the path that the page shows.
struct HelpRequest: Error {
    let command: any ParsableCommand.Type
}

/// How a command line ends, other than by its command returning: with a text that it asked for, or with an error.
package struct CommandExit: Error, CustomStringConvertible {
    package let code: ExitCode
    /// The text that was asked for, or what is wrong.
    package let message: String
    /// Lines for a person that follow an error's message, such as the usage.
    var advice: [String] = []

    /// The whole text for a person. It is empty if there is nothing to say.
    package var description: String {
        code == .success || message.isEmpty ? message : (["Error: " + message] + advice).joined(separator: "\n")
    }
}

extension CommandExit {
    /// The end that follows from an error of parsing or running a command of `root`.
    package init(_ error: any Error, of root: any ParsableCommand.Type) {
        switch error {
        case let exit as CommandExit: self = exit
        case let request as HelpRequest:
            let command = CommandPath(root: root).descendant(request.command) ?? CommandPath(root: request.command)
            self.init(code: .success, message: HelpPage(command: command).text)
        case let code as ExitCode: self.init(code: code, message: "")
        case let error as ValidationError: self.init(wrongUsage: error.description, of: CommandPath(root: root))
        default: self.init(code: .failure, message: "\(error)")
        }
    }

    /// - Parameter help: A line about the parameter that is wrong.
    init(wrongUsage message: String, help: String? = nil, of command: CommandPath) {
        let pointer = command.isHelp ? nil : "  See '\(command.title) --help' for more information."
        let advice = [help.map { "Help:  \($0)" }, "Usage: \(command.usage())", pointer]
        self.init(code: .validationFailure, message: message, advice: advice.compactMap { $0 })
    }

    func endProcess() -> Never {
        let descriptor = code == .success ? STDOUT_FILENO : STDERR_FILENO
        var bytes = Array(description.isEmpty ? "".utf8 : (description + "\n").utf8)[...]
        while !bytes.isEmpty {
            let count = bytes.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
            guard count > 0 || errno == EINTR else { break }
            bytes = bytes.dropFirst(max(count, 0))
        }
        exit(code.rawValue)
    }
}
