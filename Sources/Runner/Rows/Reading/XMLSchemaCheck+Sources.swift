package import JobKit

extension XMLSchemaCheck {
    package func check(text: String) throws { try check(TextInput(Array(text.utf8)), named: "the text") }

    /// Reads a whole source.
    package func check(_ input: TextInput, named name: String) throws {
        var isLast = false
        while !isLast {
            let piece = try input.next()
            isLast = piece == nil
            try (piece ?? []).withUnsafeBytes { try check($0, isLast: isLast) { "line \($0) of \(name)" } }
        }
    }
}
