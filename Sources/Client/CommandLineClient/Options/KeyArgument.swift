import CommandParsing

/// A key as the API writes it: a decimal integer of at most 25 characters, handled as text.
package struct KeyArgument: Equatable, Hashable, Sendable, CustomStringConvertible {
    package let text: String

    /// Nil where `text` is no key.
    package init?(_ text: String) {
        let digits = text.hasPrefix("-") ? text.dropFirst() : text[...]
        let isNumeric = !digits.isEmpty && digits.utf8.allSatisfy { $0 >= 48 && $0 <= 57 }
        guard isNumeric, text.utf8.count <= 25 else { return nil }
        self.text = text
    }

    /// Reads an argument; the error says what was expected.
    package static func argument(_ text: String) throws -> KeyArgument {
        guard let key = KeyArgument(text) else {
            throw ValidationError("A key is a number like 2251799813685252")
        }
        return key
    }

    package var description: String { self.text }
}
