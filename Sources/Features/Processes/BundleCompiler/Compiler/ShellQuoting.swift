/// Follows the quotes of a POSIX shell script, which is read in pieces with a value between them.
struct ShellQuoting {
    enum Context: Equatable {
        case plain
        case singleQuotes
        /// `$'…'`.
        case dollarQuotes
        case doubleQuotes
        case arithmetic
        case comment
        /// A here-document.
        case document(end: String)
        /// A here-document whose delimiter is quoted.
        case literalDocument(end: String)
    }

    /// The open contexts, each with the text that closes it.
    private var stack: [(context: Context, closer: String)] = []
    /// Here-documents that begin on the next line.
    private var documents: [Context] = []
    private var rest: Substring.UnicodeScalarView = ""[...].unicodeScalars
    private var previous: Unicode.Scalar = "\n"

    private var context: Context { self.stack.last?.context ?? .plain }

    /// - Returns: the context at the end of the piece, and whether a backslash there escapes what follows.
    mutating func read(_ piece: String) -> (context: Context, isEscaped: Bool) {
        self.rest = piece[...].unicodeScalars
        defer { self.previous = "x" }
        while !self.rest.isEmpty {
            if self.closes() { continue }
            switch self.context {
            case .singleQuotes, .comment, .literalDocument: self.skip()
            default:
                if self.take("\\") {
                    guard !self.rest.isEmpty else { return (self.context, true) }
                    self.skip()
                } else if !self.opens() {
                    self.skip()
                }
            }
        }
        return (self.context, false)
    }

    private mutating func skip() { self.previous = self.rest.removeFirst() }

    private mutating func take(_ text: String) -> Bool {
        guard !text.isEmpty, self.rest.starts(with: text.unicodeScalars) else { return false }
        for _ in text.unicodeScalars { self.skip() }
        return true
    }

    private mutating func closes() -> Bool {
        guard let top = self.stack.last else { return false }
        switch top.context {
        case .comment: guard self.rest.first == "\n" else { return false }
        case .document(let end), .literalDocument(let end):
            guard self.previous == "\n" else { return false }
            let line = self.rest.prefix { $0 != "\n" }
            guard line.drop(while: { $0 == "\t" }).elementsEqual(end.unicodeScalars) else { return false }
            self.rest = self.rest[line.endIndex...]
        default: guard self.take(top.closer) else { return false }
        }
        self.stack.removeLast()
        return true
    }

    private mutating func opens() -> Bool {
        let context = self.context
        if context == .dollarQuotes { return false }
        var openers: [(String, Context, String)] = [
            ("$((", .arithmetic, "))"), ("$(", .plain, ")"), ("`", .plain, "`"),
        ]
        if context == .arithmetic { openers.append(("(", .arithmetic, ")")) }
        if context == .plain {
            openers += [
                ("$'", .dollarQuotes, "'"), ("'", .singleQuotes, "'"), ("\"", .doubleQuotes, "\""),
                ("((", .arithmetic, "))"), ("(", .plain, ")"),
            ]
            if " \t\n;&|(".unicodeScalars.contains(self.previous) { openers.append(("#", .comment, "")) }
        }
        for (opener, inner, closer) in openers {
            guard self.take(opener) else { continue }
            self.stack.append((inner, closer))
            return true
        }
        return context == .plain && self.opensDocument()
    }

    private mutating func opensDocument() -> Bool {
        if self.take("<<<") { return true }
        if self.take("<<-") || self.take("<<") {
            self.rest = self.rest.drop { $0 == " " || $0 == "\t" }
            let word = self.rest.prefix { !" \t\n;&|<>)".unicodeScalars.contains($0) }
            self.rest = self.rest[word.endIndex...]
            let end = String(word).filter { !"'\"\\".contains($0) }
            self.documents.append(end == String(word) ? .document(end: end) : .literalDocument(end: end))
            return true
        }
        guard !self.documents.isEmpty, self.take("\n") else { return false }
        self.stack.append((self.documents.removeFirst(), ""))
        return true
    }
}
