import Glibc
import Synchronization
import System

/// The capabilities of the output terminal.
package struct Terminal: Equatable, Sendable {
    /// Columns to fit tables into; nil: do not shorten anything (a file, a pipe).
    package var width: Int?
    package let style: TextStyle
    /// Whether progress may be shown on standard error.
    package let showsProgress: Bool
    /// Whether standard output is a terminal, where printed lines are progress enough.
    package let isOutputTerminal: Bool

    /// Decides from the facts: a terminal's own size wins over `COLUMNS`; `NO_COLOR` and `TERM=dumb` switch colour off.
    package init(isOutputTerminal: Bool, isErrorTerminal: Bool, reportedWidth: Int, environment: (String) -> String?) {
        self.isOutputTerminal = isOutputTerminal
        let columns = environment("COLUMNS").flatMap { Int($0) } ?? 0
        let width = isOutputTerminal && reportedWidth > 0 ? reportedWidth : columns
        self.width = width >= 20 ? width : nil
        let wantsColour = environment("NO_COLOR") == nil && environment("TERM") != "dumb"
        self.style = TextStyle(isColoured: isOutputTerminal && wantsColour)
        self.showsProgress = isErrorTerminal && environment("TERM") != "dumb"
    }

    /// Asks the operating system.
    package static func current() -> Terminal {
        var size = winsize()
        let isKnown = ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0
        return Terminal(
            isOutputTerminal: isatty(STDOUT_FILENO) == 1,
            isErrorTerminal: isatty(STDERR_FILENO) == 1,
            reportedWidth: isKnown ? Int(size.ws_col) : 0,
            environment: SystemInfo.environment
        )
    }
}

/// Writes to standard output and standard error without buffering, so that lines of a running command appear at once.
package enum Console {
    /// Writes `text` and a line feed to standard output; throws when its reader is gone or the disk is full.
    package static func line(_ text: String) throws(ClientFailure) {
        try Self.lines([text])
    }

    /// Writes all lines with one call.
    package static func lines(_ lines: [String]) throws(ClientFailure) {
        guard !lines.isEmpty else { return }
        if let captured = CapturedOutput.current { return captured.page.withLock { $0.lines += lines } }
        try Self.output(lines.joined(separator: "\n") + "\n")
    }

    /// Draws over the last page, which does not flicker and leaves the terminal nothing to restore. Lines that would
    /// scroll the first ones away are left out.
    package static func redraw(_ lines: [String], footer: [String] = []) throws(ClientFailure) {
        var size = winsize()
        let height = ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0 && size.ws_row > 0 ? Int(size.ws_row) : .max
        let room = max(2, height - footer.count - 2)
        let shown = lines.count > room ? lines.prefix(room - 1) + ["… \(lines.count - room + 1) more lines"] : lines
        try Self.output("\u{1B}[H" + (shown + footer).map { "\u{1B}[K\($0)\n" }.joined() + "\u{1B}[J")
    }

    /// Writes a note for the user to standard error; write errors are ignored.
    package static func note(_ text: String) {
        if let captured = CapturedOutput.current { return captured.page.withLock { $0.notes.append(text) } }
        _ = Self.write(text + "\n", to: STDERR_FILENO)
    }

    /// Prompts on standard error; nil if standard input is not a terminal.
    package static func answer(to question: String) -> String? {
        guard isatty(STDIN_FILENO) == 1 else { return nil }
        Self.progress(question)
        return readLine().map { String($0.drop { $0 == " " }.prefix { $0 != " " }) }
    }

    /// Writes to standard error without a line feed.
    package static func progress(_ text: String) {
        _ = Self.write(text, to: STDERR_FILENO)
    }

    /// Writes to standard output as it is.
    package static func output(_ text: String) throws(ClientFailure) {
        let number = Self.write(text, to: STDOUT_FILENO)
        if number == EPIPE { throw ClientFailure(code: .outputClosed, message: "") }
        if number != 0 {
            throw .refused("cannot write to standard output: \(SystemInfo.description(of: number))")
        }
    }

    /// Zero, or the error number.
    private static func write(_ text: String, to descriptor: Int32) -> Int32 {
        do { try FileCalls.write(Array(text.utf8), to: descriptor) } catch { return error.number }
        return 0
    }
}
