/// The places where an expression reads `camunda.secrets`.
package struct SecretReferences {
    private let bytes: [UInt8]
    /// The name is nil unless a valid one follows.
    private var found: [(range: Range<Int>, name: String?)] = []

    /// - Parameter source: without a leading `=`. One that is not valid FEEL has no references.
    package init(in source: String) {
        self.bytes = Array(source.utf8)
        guard self.bytes.firstRange(of: "secrets".utf8) != nil, var parser = try? Parser(source, .default),
            (try? parser.parseAll()) != nil, parser.free.contains("camunda")
        else { return }
        let tokens = parser.tokens
        func isDot(_ index: Int) -> Bool { tokens.indices.contains(index) && tokens[index].kind == .symbol(.dot) }
        func word(_ index: Int) -> String {
            index < tokens.count ? parser.text(tokens[index]).filter { $0 != "`" } : ""
        }
        for index in tokens.indices where word(index) == "camunda" && !isDot(index - 1) {
            guard isDot(index + 1), word(index + 2) == "secrets" else { continue }
            let name = isDot(index + 3) ? word(index + 4) : ""
            // Without backticks, `MY-TOKEN` would be a subtraction.
            let isValid = !name.isEmpty && name.allSatisfy(Self.isNamePart) && word(index + 5) != "-"
            let end = tokens[isValid ? index + 4 : index + 2].end
            self.found.append((tokens[index].start..<end, isValid ? name : nil))
        }
    }

    private static func isNamePart(_ character: Character) -> Bool {
        character.isASCII && (character.isLetter || character.isNumber || "._-".contains(character))
    }

    package var isEmpty: Bool { self.found.isEmpty }

    /// The expression with the text `"{{secrets.NAME}}"` for each reference; nil if one does not name a secret.
    package var withPlaceholders: String? {
        var result = self.bytes
        for (range, name) in self.found.reversed() {
            guard let name else { return nil }
            result.replaceSubrange(range, with: "\"{{secrets.\(name)}}\"".utf8)
        }
        return String(decoding: result, as: UTF8.self)
    }
}
