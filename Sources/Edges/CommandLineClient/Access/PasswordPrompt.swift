import Glibc

/// Reads a new password. It is never an argument, which every local user could see.
enum PasswordPrompt {
    /// What a command's help says about it.
    static let explanation = "The password is asked for, or read as one line from standard input."

    static func read(for username: String) throws(ClientFailure) -> String {
        var modes = termios()
        guard tcgetattr(STDIN_FILENO, &modes) == 0 else { return try Self.line() }
        var silent = modes
        silent.c_lflag = silent.c_lflag & ~tcflag_t(ECHO) | tcflag_t(ECHONL)
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent)
        defer { tcsetattr(STDIN_FILENO, TCSANOW, &modes) }
        Console.progress("New password for \(TerminalText.sanitized(username)): ")
        let password = try Self.line()
        Console.progress("The same again: ")
        guard try Self.line() == password else { throw .usage("Expected the same password twice") }
        return password
    }

    private static func line() throws(ClientFailure) -> String {
        guard let line = readLine(), !line.isEmpty else { throw .usage("Expected a password on standard input") }
        return line
    }
}
