import Glibc

/// Reads passwords and tokens. They are never arguments, which every local user could see.
package enum PasswordPrompt {
    /// What a command's help says about it.
    package static let explanation = "The password is prompted for, or read as one line from standard input."

    /// A new password, which a person types twice.
    package static func read(for username: String) throws(ClientFailure) -> String {
        let password = try Self.secret("New password for \(TerminalText.sanitized(username)): ")
        guard Self.ask("Repeat the password: ") ?? password == password else {
            throw .usage("the passwords do not match; try again")
        }
        return password
    }

    /// From the terminal, or else a line of standard input.
    package static func secret(_ question: String, noun: String = "password") throws(ClientFailure) -> String {
        guard let line = Self.ask(question) ?? readLine(), !line.isEmpty else {
            throw .usage("no \(noun) was given; type it at the prompt, or pass it on standard input")
        }
        return line
    }

    /// Asks without showing the answer; nil if standard input is no terminal.
    static func ask(_ question: String) -> String? {
        var modes = termios()
        guard tcgetattr(STDIN_FILENO, &modes) == 0 else { return nil }
        var silent = modes
        silent.c_lflag = silent.c_lflag & ~tcflag_t(ECHO) | tcflag_t(ECHONL)
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent)
        defer { tcsetattr(STDIN_FILENO, TCSANOW, &modes) }
        Console.progress(question)
        return readLine() ?? ""
    }
}
