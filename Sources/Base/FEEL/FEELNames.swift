/// The names that a decision model declares. They may contain blanks, operators and keywords: where several fit the
/// source, the longest is meant (DMN 1.5, 10.3.1.4).
package struct FEELNames: Sendable {
    private(set) var table = NameTable()
    private var shared: Set<String> = []
    /// Names added after `init`. Each element of a model adds a few, which must not copy all the others.
    private var added: Set<String> = []

    package init(_ names: some Sequence<String>) {
        for name in names { self.insert(name) }
        swap(&self.shared, &self.added)
    }

    /// Adds a name. One that is not a sequence of tokens, such as `5" disk`, can only be written in backquotes.
    package mutating func insert(_ name: String) {
        guard !self.shared.contains(name), self.added.insert(name).inserted else { return }
        let bytes = Array(name.utf8)
        var lexer = Lexer(bytes, .default)
        guard let tokens = try? lexer.scan().dropLast() else { return }
        let words = tokens.map { String(decoding: bytes[$0.start..<$0.end], as: UTF8.self) }
        self.table.insert(words: words, spelling: name)
    }

    func contains(_ name: String) -> Bool { self.shared.contains(name) || self.added.contains(name) }
}
