import Foundation

/// A file with one of the mistakes that people make.
struct Mutant {
    /// The file, the mistake, and the text around it. It has no line number, so that it outlasts other edits.
    let name: String
    let text: String

    /// The same in every run, for choosing a sample.
    var number: Int { self.name.utf8.reduce(0) { ($0 * 31 + Int($1)) % 1_000_003 } }

    static func all(of text: String, named path: String) throws -> [Mutant] {
        var mutator = Mutator(path: path, original: text)
        try mutator.run()
        return mutator.mutants
    }
}

private struct Mutator {
    let path: String
    let original: String
    var mutants: [Mutant] = []

    /// Patterns whose first group is an expression, a key or variable, or a plain number.
    private var syntax: (expressions: [String], names: [String], numbers: [String], quote: String) {
        switch self.path.split(separator: ".").last {
        case "bpmn":
            let expressions = [#"="(=[^"]*)""#, #"='(=[^']*)'"#, #">(=[^<]*)<"#, #":rule>([^<\n]+)<"#]
            return (expressions, [#" (?:target|resultVariable|inputElement|outputCollection)="(\w+)"#], [], "&quot;")
        case "dmn": return ([#"<text>([^<]*)</text>"#], [], [], "\"")
        case "form":
            let expressions = [#""(=(?:[^"\\]|\\.)*)""#, #"\{\{(.*?)\}\}"#]
            return (expressions, [#""(\w+)":"#, #""(?:key|path)": "(\w+)""#], [#"": ([\d.]+)"#], "\\\"")
        default:
            let expressions = [
                #": \[?'?(=(?:[^,}\n()]|\((?:[^()\n]|\([^()\n]*\))*\))*)"#, #"\$\{\{(.*?)\}\}"#,
                #"\b(?:if|where|each|collect): ([^{\n]+)"#, #"\bmap: "([^"\n]+)""#,
            ]
            return (expressions, [#"(\w+):(?: |\n)"#], [#": ([\d.]+) *[,}\n#]"#], "\"")
        }
    }

    mutating func run() throws {
        let syntax = self.syntax
        for range in try self.ranges(of: syntax.names) { self.misspell(range) }
        for range in try self.ranges(of: syntax.numbers) {
            self.add("number as text", range, "\"\(self.original[range])\"")
        }
        for range in try self.ranges(of: [#"(?:: \d+|[">= ]PT?\d+)([smhdSMHD])\b"#]) { self.add("no unit", range, "") }
        for expression in try self.ranges(of: syntax.expressions) {
            if self.original[expression].hasPrefix("=") {
                self.add("no =", expression, self.original[expression].dropFirst())
            }
            let tokens = #"(\\?"[^"\\]*\\?"|&(?:quot|#34);.*?&(?:quot|#34);|&#?\w+;|[A-Za-z_]\w*|\d+(?:\.\d+)?)"#
            for range in try self.ranges(of: [tokens], in: expression) {
                let token = String(self.original[range])
                let bare = ["&quot;", "&#34;", "\\\"", "\""].reduce(token) { $0.replacing($1, with: "") }
                if bare != token {
                    self.add("no quotes", range, bare)
                    self.add("text as number", range, "1")
                } else if token.first?.isNumber == true {
                    self.add("number as text", range, syntax.quote + token + syntax.quote)
                } else if token.first != "&" {
                    self.misspell(range)
                }
            }
        }
    }

    private func ranges(of patterns: [String], in part: Range<String.Index>? = nil) throws -> [Range<String.Index>] {
        let searched = NSRange(part ?? self.original.startIndex..<self.original.endIndex, in: self.original)
        return try patterns.flatMap { pattern in
            try NSRegularExpression(pattern: pattern).matches(in: self.original, range: searched).compactMap {
                Range($0.range(at: 1), in: self.original)
            }
        }
    }

    /// Swaps two letters in the middle.
    private mutating func misspell(_ range: Range<String.Index>) {
        var letters = Array(self.original[range])
        guard letters.count >= 4 else { return }
        letters.swapAt(2, letters[1] == letters[2] ? 3 : 1)
        self.add("misspelled", range, String(letters))
    }

    private mutating func add(_ kind: String, _ range: Range<String.Index>, _ replacement: some StringProtocol) {
        let before = self.original[..<range.lowerBound]
        let after = self.original[range.upperBound...]
        let start = String(before.reversed().prefix { $0 != "\n" }.reversed())
        let text = String(before) + String(replacement) + after
        guard !start.contains("# "), text != self.original, !self.mutants.contains(where: { $0.text == text }) else {
            return
        }
        let around = "\(start.suffix(20))«\(replacement)»\(after.prefix { $0 != "\n" }.prefix(12))"
        let name = "\(self.path): \(kind): \(around.trimmingCharacters(in: .whitespaces))"
        self.mutants.append(Mutant(name: name, text: text))
    }
}
