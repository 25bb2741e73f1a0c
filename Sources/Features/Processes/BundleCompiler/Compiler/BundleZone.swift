import FEEL

/// A bundle's `timeZone`. It is written into the expressions that need it, so the engine and the runners need not know
/// about it.
struct BundleZone {
    /// An open bracket. For the arguments of `format date`, it counts what has been given.
    private struct Bracket {
        var isFormat = false
        var commas = 0
        var names: [String] = []
    }

    /// The zone's name as a FEEL string.
    private let literal: String
    let name: String

    init(_ name: String) {
        self.name = name
        self.literal = Formula(text: name).source
    }

    private var now: String { "date and time(now(), \(self.literal))" }

    /// With the zone's offset but not its name, so that other systems get RFC 3339. It uses only functions that the
    /// nodes and runners of earlier releases have.
    private var nowWithOffset: String {
        "date and time(substring before(from json(to json(\(self.now))) + \"[\", \"[\"))"
    }

    /// Fails unless the zone exists. The compiler cannot tell, because it reads no files.
    var check: Formula {
        let cause = Formula(text: "the time zone '\(self.name)' is unknown. Use one like Europe/Berlin").source
        return Formula(source: "assert(\(self.literal), \(self.now) != null, \(cause))")
    }

    /// The same expression with `now()`, `today()` and `format date(…)` in this zone.
    func applied(to source: String) -> String {
        var result = ""
        var rest = source[...]
        var brackets: [Bracket] = []
        // The last words, or a dot and the name of an entry.
        var words: [Substring] = []
        while !rest.isEmpty {
            var token = Self.token(of: rest)
            rest = rest[token.endIndex...]
            if token == "now" || token == "today", words.last != ".",
                rest.lazy.filter({ !$0.isWhitespace }).starts(with: "()")
            {
                rest = rest.drop { $0 != ")" }.dropFirst()
                token = token == "now" ? self.nowWithOffset[...] : "date(\(self.now))"
            } else if ["(", "[", "{"].contains(token) {
                let isFormat = words.suffix(2) == ["format", "date"] && words.dropLast(2).last != "."
                brackets.append(Bracket(isFormat: token == "(" && isFormat))
            } else if [")", "]", "}"].contains(token), let closed = brackets.popLast(), closed.isFormat {
                result += self.missingArguments(after: closed)
            } else if token == ",", !brackets.isEmpty {
                brackets[brackets.count - 1].commas += 1
            } else if token == ":", !brackets.isEmpty, let name = words.last {
                brackets[brackets.count - 1].names.append(String(name))
            }
            result += token
            if token.first?.isWhitespace == false { words = words.suffix(2) + [token] }
        }
        return result
    }

    private func missingArguments(after given: Bracket) -> String {
        let locale = Formula(text: FormatLocale.defaultName).source
        guard given.names.isEmpty else {
            guard !given.names.contains("zone") else { return "" }
            return (given.names.contains("locale") ? "" : ", locale: \(locale)") + ", zone: \(self.literal)"
        }
        return given.commas == 1 ? ", \(locale), \(self.literal)" : given.commas == 2 ? ", \(self.literal)" : ""
    }

    /// A word, a string, a quoted name, a comment, `..` or one character.
    private static func token(of text: Substring) -> Substring {
        if text.hasPrefix("..") { return text.prefix(2) }
        if text.hasPrefix("//") { return text.prefix { !$0.isNewline } }
        if text.hasPrefix("/*") {
            return text[..<(text.dropFirst(2).firstRange(of: "*/")?.upperBound ?? text.endIndex)]
        }
        guard let quote = text.first, quote == "\"" || quote == "`" else {
            let word = text.prefix { $0.isLetter || $0.isNumber || $0 == "_" }
            return word.isEmpty ? text.prefix(1) : word
        }
        var rest = text.dropFirst()
        while let character = rest.popFirst(), character != quote {
            if character == "\\", quote == "\"" { rest = rest.dropFirst() }
        }
        return text[..<rest.startIndex]
    }
}
