/// Guesses what a mistyped word was meant to be.
package enum NearestWord {
    /// A question for the user; nil if no word is near.
    package static func hint(for word: String, among words: [String]) -> String? {
        let nearest = self.all(to: word, among: words)
        return nearest.isEmpty ? nil : "Did you mean " + nearest.map { "'\($0)'" }.joined(separator: " or ") + "?"
    }

    /// The words that are equally near; empty if none is.
    package static func all(to word: String, among words: [String]) -> [String] {
        let typed = Array(word.lowercased().utf8.prefix(64))
        let ranked = words.map { candidate -> (word: String, edits: Int) in
            let edits = Array(candidate.lowercased().utf8).difference(from: typed).count
            return (candidate, typed.count > 2 && candidate.utf8.starts(with: typed) ? min(edits, 2) : edits)
        }
        guard let least = ranked.map(\.edits).min(), least <= max(2, typed.count / 2) else { return [] }
        return ranked.filter { $0.edits == least }.map(\.word)
    }
}
