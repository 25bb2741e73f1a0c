extension Console {
    /// Prints a file. Control characters are removed only for a terminal.
    package static func file(_ bytes: [UInt8]) throws(ClientFailure) {
        let text = String(decoding: bytes.last == UInt8(ascii: "\n") ? bytes.dropLast() : bytes[...], as: UTF8.self)
        try Console.line(Terminal.current().isOutputTerminal ? TerminalText.sanitizedLines(text) : text)
    }
}
