/// Names of several tokens, such as `date and time`, found by their longest match.
struct NameTable: Sendable {
    struct Name: Sendable {
        let words: [String]
        /// The name as it was declared, if that counts rather than the blanks in the source.
        let spelling: String?
    }

    private struct Edge: Hashable {
        let node: Int
        let word: String
    }

    /// A trie of tokens with the root 0, so that a match costs the same however many names begin alike.
    private var edges: [Edge: Int] = [:]
    /// By the node of their last token.
    private var names: [Int: Name] = [:]

    /// The names of built-in functions and of temporal and range properties.
    static let builtin: NameTable = {
        var table = NameTable()
        for name in BuiltinFunction.all.keys.sorted() where name.contains(" ") {
            table.insert(words: NameTable.words(name))
        }
        for builtin in BuiltinFunction.all.values {
            for signature in builtin.signatures {
                for name in signature.names where name.contains(" ") { table.insert(words: NameTable.words(name)) }
            }
        }
        for name in ["time offset", "start included", "end included"] { table.insert(words: NameTable.words(name)) }
        return table
    }()

    private static func words(_ name: String) -> [String] { name.split(separator: " ").map(String.init) }

    /// Adds a name by its tokens; a single token needs no entry.
    mutating func insert(words: [String], spelling: String? = nil) {
        guard words.count > 1 else { return }
        var node = 0
        for word in words {
            let edge = Edge(node: node, word: word)
            node = self.edges[edge] ?? self.edges.count + 1
            self.edges[edge] = node
        }
        if self.names[node] == nil { self.names[node] = Name(words: words, spelling: spelling) }
    }

    /// The longest name that some tokens begin with.
    ///
    /// - Parameter word: gives a token by its offset, and nil after the last one.
    func longestMatch(_ word: (Int) -> String?) -> Name? {
        var (node, offset, longest) = (0, 0, Name?.none)
        while let text = word(offset), let next = self.edges[Edge(node: node, word: text)] {
            (node, offset, longest) = (next, offset + 1, self.names[next] ?? longest)
        }
        return longest
    }
}
