import Basics

/// `IF condition THEN MIGRATE TO "process"`. The target may name a version, as in `"process:3"`.
struct MigrationRule: Hashable, Sendable {
    let condition: String
    let processID: String
    /// Nil for the latest.
    let version: Int32?

    /// - Throws: a rejection that shows the expected form.
    init(_ text: String) throws {
        let malformed = Rejection(
            .invalidArgument,
            "The rule '\(text.prefix(200))' is malformed. Write it as: IF (guests > 100) THEN MIGRATE TO \"process\""
        )
        // From the end, because the condition may contain any of the keywords.
        var rest = text[...].trimmed
        var target: Substring
        if rest.last == "\"", let quote = rest.dropLast().lastIndex(of: "\"") {
            target = rest[quote...].dropFirst().dropLast()
            rest = rest[..<quote]
        } else {
            target = rest.suffix(rest.reversed().prefix { !$0.isWhitespace }.count)
            rest = rest.dropLast(target.count)
        }
        for keyword in ["TO", "MIGRATE", "THEN"] {
            rest = rest.trimmed
            guard rest.suffix(keyword.count).uppercased() == keyword else { throw malformed }
            rest = rest.dropLast(keyword.count)
            guard !Self.isInWord(rest.last) else { throw malformed }
        }
        guard rest.prefix(2).uppercased() == "IF", !Self.isInWord(rest.dropFirst(2).first) else { throw malformed }
        condition = String(rest.dropFirst(2).trimmed)
        if let colon = target.lastIndex(of: ":") {
            guard let number = Int32(target[colon...].dropFirst()), number > 0 else { throw malformed }
            version = number
            target = target[..<colon]
        } else {
            version = nil
        }
        processID = String(target)
        guard !condition.isEmpty, !processID.isEmpty else { throw malformed }
    }

    private static func isInWord(_ character: Character?) -> Bool {
        character.map { $0.isLetter || $0.isNumber || $0 == "_" } ?? false
    }
}
